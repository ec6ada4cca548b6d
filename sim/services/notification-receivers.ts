/** Simulated Discord, ntfy, Gotify and Telegram services, which validate requests as strictly as the real ones. */
import { z } from 'zod';
import type { HttpResponse, HttpRequest } from '../../src/ports/http.ts';
import type { SimHttpService } from '../runtime/http.ts';

/** One message as the service has stored it. */
export interface ReceivedNotification {
  readonly title: string;
  readonly text: string;
  readonly body: unknown;
}

export interface SimNotificationReceiver {
  readonly answer: SimHttpService;
  readonly kept: ReceivedNotification[];
}

/** Discord rejects links whose host name has no dot. */
const publicLink = z.url({ protocol: /^https?$/, hostname: /\.|^\[/ }).max(512);
const linkButton = z.strictObject({ type: z.literal(2), style: z.literal(5), label: z.string().min(1).max(80), url: publicLink });

const embed = z.strictObject({
  title: z.string().min(1).max(256).optional(),
  description: z.string().min(1).max(4096).optional(),
  color: z.number().int().min(0).max(0xffffff).optional(),
  timestamp: z.iso.datetime().optional(),
  fields: z
    .array(
      z.strictObject({
        name: z.string().trim().min(1).max(256),
        value: z.string().trim().min(1).max(1024),
        inline: z.boolean().optional(),
      }),
    )
    .max(25)
    .optional(),
  footer: z.strictObject({ text: z.string().min(1).max(2048) }).optional(),
});
const discordBody = z.strictObject({
  username: z.string().min(1).max(80).optional(),
  content: z.string().max(2000).optional(),
  flags: z.literal(1 << 12).optional(),
  embeds: z.array(embed).min(1).max(10),
  allowed_mentions: z.strictObject({ parse: z.array(z.string()) }),
  components: z
    .array(z.strictObject({ type: z.literal(1), components: z.array(linkButton).min(1).max(5) }))
    .min(1)
    .max(5)
    .optional(),
});

/**
 * Creates a simulated Discord webhook.
 *
 * @param path The webhook's path: `/api/webhooks/ID/TOKEN`.
 */
export function createSimDiscord(path: string): SimNotificationReceiver {
  const kept: ReceivedNotification[] = [];
  let recent: readonly number[] = [];
  return {
    kept,
    answer: (request, nowMs) => {
      const url = new URL(request.url);
      if (url.pathname !== path) return jsonResponse(404, { message: 'Unknown Webhook', code: 10015 });
      if (request.method === 'GET') return jsonResponse(200, { id: '1', type: 1, name: 'proxroll' });
      recent = recent.filter((index) => nowMs - index < 2000);
      if (recent.length >= 5)
        return jsonResponse(429, { message: 'You are being rate limited.', retry_after: 1.337, global: false }, { 'retry-after': '2' });
      recent = [...recent, nowMs];
      const parsed = discordBody.safeParse(parseJsonBody(request));
      if (!parsed.success) return jsonResponse(400, { message: 'Invalid Form Body', code: 50035, errors: parsed.error.issues });
      const { embeds, components, ...rest } = parsed.data;
      const shown = url.searchParams.get('with_components') === 'true' && components !== undefined ? { components } : {};
      const size = embeds.reduce((sum, item) => sum + getEmbedLength(item), 0);
      if (size > 6000) return jsonResponse(400, { message: 'Invalid Form Body', code: 50035, errors: { embeds: `${size} characters` } });
      kept.push({ title: embeds[0]?.title ?? '', text: embeds[0]?.description ?? '', body: { embeds, ...rest, ...shown } });
      // Without `wait=true`, Discord does not confirm that the message was stored.
      return url.searchParams.get('wait') === 'true' ? jsonResponse(200, { id: '2', type: 0 }) : { status: 204, headers: {}, body: '' };
    },
  };
}

function getEmbedLength({ title = '', description = '', fields = [], footer }: z.infer<typeof embed>): number {
  const fieldsLength = fields.reduce((sum, field) => sum + field.name.length + field.value.length, 0);
  return title.length + description.length + fieldsLength + (footer?.text.length ?? 0);
}

const ntfyBody = z.strictObject({
  topic: z.string().regex(/^[-_A-Za-z0-9]{1,64}$/),
  title: z.string().optional(),
  message: z.string().optional(),
  priority: z.number().int().min(1).max(5).optional(),
  tags: z.array(z.string()).optional(),
  click: z.url().optional(),
  actions: z
    .array(z.strictObject({ action: z.literal('view'), label: z.string().min(1), url: z.string().min(1) }))
    .max(3)
    .optional(),
});

/**
 * Creates a simulated ntfy server.
 *
 * @param token The required access token. Without one, anybody may publish.
 */
export function createSimNtfy(token?: string): SimNotificationReceiver {
  const kept: ReceivedNotification[] = [];
  return {
    kept,
    answer: (request) => {
      const { pathname } = new URL(request.url);
      const login = request.headers?.['authorization'];
      // ntfy rejects a wrong token on every path, but a missing token only on protected topics.
      if (token !== undefined && login !== undefined && login !== `Bearer ${token}`)
        return jsonResponse(401, { code: 40101, http: 401, error: 'unauthorized', link: 'https://ntfy.sh/docs/publish/#authentication' });
      if (pathname === '/v1/health') return jsonResponse(200, { healthy: true });
      if (token !== undefined && login === undefined)
        return jsonResponse(403, { code: 40301, http: 403, error: 'forbidden', link: 'https://ntfy.sh/docs/publish/#authentication' });
      if (Buffer.byteLength(request.body ?? '') > 8192)
        return jsonResponse(413, { code: 41303, http: 413, error: 'JSON body too large', link: 'https://ntfy.sh/docs/publish/#as-json' });
      // A JSON body that is posted to a topic's URL becomes the literal message text.
      if (pathname !== '/') return jsonResponse(200, { event: 'message', message: request.body });
      const parsed = ntfyBody.safeParse(parseJsonBody(request));
      if (!parsed.success) return jsonResponse(400, { code: 40017, http: 400, error: 'invalid request: body must be message JSON' });
      if (Buffer.byteLength(parsed.data.message ?? '') >= 4096)
        return jsonResponse(400, { code: 40014, http: 400, error: 'invalid request: attachments not allowed' });
      kept.push({ title: parsed.data.title ?? '', text: parsed.data.message ?? '', body: parsed.data });
      return jsonResponse(200, { id: 'sPs71M8A2T28', time: 1, event: 'message', ...parsed.data });
    },
  };
}

const gotifyBody = z.strictObject({
  title: z.string(),
  message: z.string().min(1),
  priority: z.number().int(),
  extras: z.record(z.string(), z.unknown()).optional(),
});

/**
 * Creates a simulated Gotify server.
 *
 * @param token The application token.
 */
export function createSimGotify(token: string): SimNotificationReceiver {
  const kept: ReceivedNotification[] = [];
  return {
    kept,
    answer: (request) => {
      const { pathname } = new URL(request.url);
      if (pathname === '/version') return jsonResponse(200, { version: '2.6.1' });
      const refusal = {
        error: 'Unauthorized',
        errorCode: 401,
        errorDescription: 'you need to provide a valid access token or user credentials',
      };
      if (request.headers?.['x-gotify-key'] !== token) return jsonResponse(401, refusal);
      if (pathname !== '/message') return jsonResponse(404, { error: 'Not Found', errorCode: 404, errorDescription: 'page not found' });
      const parsed = gotifyBody.safeParse(parseJsonBody(request));
      if (!parsed.success)
        return jsonResponse(400, { error: 'Bad Request', errorCode: 400, errorDescription: 'Field message is required' });
      kept.push({ title: parsed.data.title, text: parsed.data.message, body: parsed.data });
      return jsonResponse(200, { id: kept.length, appid: 1, ...parsed.data });
    },
  };
}

const telegramBody = z.strictObject({
  chat_id: z.string(),
  text: z.string().min(1).max(4096),
  disable_notification: z.boolean(),
  link_preview_options: z.strictObject({ is_disabled: z.boolean() }),
});

/** Creates a simulated Telegram Bot API server with one bot, which is a member of one chat. */
export function createSimTelegram(token: string, chatId: string): SimNotificationReceiver {
  const kept: ReceivedNotification[] = [];
  const refuse = (status: number, description: string) => jsonResponse(status, { ok: false, error_code: status, description });
  return {
    kept,
    answer: (request) => {
      const { pathname, searchParams } = new URL(request.url);
      const [, bot, method] = pathname.split('/');
      if (bot !== `bot${token}`) return refuse(401, 'Unauthorized');
      if (method === 'getChat')
        return searchParams.get('chat_id') === chatId ? jsonResponse(200, { ok: true }) : refuse(400, 'Bad Request: chat not found');
      if (method !== 'sendMessage') return refuse(404, 'Not Found');
      const parsed = telegramBody.safeParse(parseJsonBody(request));
      if (!parsed.success) return refuse(400, 'Bad Request');
      if (parsed.data.chat_id !== chatId) return refuse(400, 'Bad Request: chat not found');
      kept.push({ title: parsed.data.text.split('\n')[0] ?? '', text: parsed.data.text, body: parsed.data });
      return jsonResponse(200, { ok: true, result: { message_id: kept.length } });
    },
  };
}

function jsonResponse(status: number, body: object, headers: Readonly<Record<string, string>> = {}): HttpResponse {
  return { status, headers: { 'content-type': 'application/json', ...headers }, body: JSON.stringify(body) };
}

function parseJsonBody({ body }: HttpRequest): unknown {
  try {
    return JSON.parse(body ?? '');
  } catch {
    return undefined;
  }
}

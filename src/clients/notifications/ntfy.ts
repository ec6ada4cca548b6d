/** Sends notifications to ntfy. The JSON is posted to the server's root URL, because a topic URL would treat it as the message text. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  getShownSeverity,
  getPushPriority,
  type PushPriority,
  formatPlainTextBody,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationSeverity,
} from '../../model/notifications/message.ts';
import type { DeliveryResult, NtfyReceiver } from '../../model/notifications/receiver.ts';
import type { HttpResponse, HttpRequest } from '../../ports/http.ts';
import {
  parseJsonResponse,
  truncateWithEllipsis,
  classifyNotificationResponse,
  buildJsonPostRequest,
  buildNotificationProbeRequest,
} from '../core/web-service.ts';

/** ntfy treats a message of 4096 bytes or more as an attachment, which a default server rejects. */
const maxMessageBytes = 4095;
const maxTitleLength = 250;
/** ntfy allows at most three action buttons (server/actions.go). */
const maxActions = 3;

/** In ntfy, priority 2 is silent, 3 is the default, and 5 keeps the phone ringing. */
const priorities: Readonly<Record<PushPriority, number>> = { silent: 2, normal: 3, top: 5 };
/** ntfy shows these tags as emojis before the title. */
const tags: Readonly<Record<NotificationSeverity, string>> = { info: 'information_source', warning: 'warning', error: 'rotating_light' };

export function buildNtfyRequest({ server, topic, token, click, trusts }: NtfyReceiver, message: NotificationMessage): HttpRequest {
  const { links = [] } = message;
  const body = {
    topic,
    title: truncateWithEllipsis(toSingleLine(formatNotificationSubject(message)), maxTitleLength),
    message: truncateToBytes(formatPlainTextBody(message), maxMessageBytes),
    priority: priorities[getPushPriority(message)],
    tags: [message.kind === 'finished' && message.severity === 'info' ? 'white_check_mark' : tags[getShownSeverity(message)], 'proxroll'],
    ...omitUndefined({ click: click ?? links[0]?.url }),
    ...(links.length === 0 ? {} : { actions: links.slice(0, maxActions).map((link) => ({ action: 'view', ...link })) }),
  };
  return buildJsonPostRequest(`${server}/`, body, token === undefined ? {} : { authorization: `Bearer ${token}` }, trusts);
}

/**
 * Checks the server and the token without sending a message, because ntfy authenticates every request (`maybeAuthenticate` in server.go).
 * Write access to the topic can only be verified by sending a message.
 */
export function buildNtfyProbeRequest({ server, token, trusts }: NtfyReceiver): HttpRequest {
  return buildNotificationProbeRequest(
    `${server}/v1/health`,
    trusts,
    token === undefined ? undefined : { authorization: `Bearer ${token}` },
  );
}

const errorSchema = z.object({ error: z.string().optional(), code: z.number().optional() });

export function parseNtfyResponse(response: HttpResponse): DeliveryResult {
  const { error, code } = parseJsonResponse(response, errorSchema) ?? {};
  return classifyNotificationResponse(response, [error, code === undefined ? undefined : `code ${code}`]);
}

function truncateToBytes(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  // Three bytes are reserved for the ellipsis. A character that is cut in half decodes to U+FFFD, which is then removed.
  const cut = Buffer.from(text)
    .subarray(0, bytes - 3)
    .toString()
    .replace(/(?<!\ufffd)\ufffd+$/, '');
  return `${cut.trimEnd()}…`;
}

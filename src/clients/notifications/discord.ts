/** Discord rejects a message over one of its limits completely. Source: its API, "Execute Webhook". */
import { z } from 'zod';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  toShortNotification,
  isSilentNotification,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationLink,
  type NotificationSeverity,
} from '../../model/notifications/message.ts';
import type { DeliveryResult, DiscordReceiver } from '../../model/notifications/receiver.ts';
import type { HttpResponse, HttpRequest } from '../../ports/http.ts';
import {
  parseJsonResponse,
  describeHttpResponse,
  truncateWithEllipsis,
  buildJsonPostRequest,
  buildRetryLaterDelivery,
  buildProbeRequest,
} from '../core/web-service.ts';

const limits = {
  title: 256,
  description: 4096,
  fields: 25,
  name: 256,
  value: 1024,
  footer: 2048,
  total: 6000,
  buttons: 5,
  label: 80,
} as const;

/** The colour beside the message, as an integer. */
const colours: Readonly<Record<NotificationSeverity, number>> = { info: 0x2e86de, warning: 0xe67e22, error: 0xe74c3c };

/** The flag of a message that arrives without a sound. */
const suppressNotifications = 1 << 12;

/** `wait=true`: otherwise an error in saving is not reported. `allowed_mentions`: names of machines mention nobody. */
export function buildDiscordRequest({ url }: DiscordReceiver, message: NotificationMessage): HttpRequest {
  const { links = [] } = message;
  const body = {
    username: 'proxroll',
    allowed_mentions: { parse: [] },
    embeds: [buildEmbed(message)],
    ...(links.length === 0 ? {} : { components: [{ type: actionRow, components: links.slice(0, limits.buttons).map(buildButton) }] }),
    ...(isSilentNotification(message) ? { flags: suppressNotifications } : {}),
  };
  const address = new URL(url);
  address.searchParams.set('wait', 'true');
  // Without it a webhook that no bot has made loses its buttons. It may have links only.
  if (links.length > 0) address.searchParams.set('with_components', 'true');
  return buildJsonPostRequest(address.href, body);
}

export function buildDiscordProbe({ url }: DiscordReceiver): HttpRequest {
  return buildProbeRequest(url);
}

/** Source: its API, "Component Reference". */
const [actionRow, button, linkStyle] = [1, 2, 5] as const;

function buildButton({ label, url }: NotificationLink): object {
  return { type: button, style: linkStyle, label: truncateWithEllipsis(label, limits.label), url };
}

/** Leaves out whole facts before it truncates the title, the text or the first facts. */
function buildEmbed(message: NotificationMessage): object {
  const title = truncateWithEllipsis(escapeMarkdown(toSingleLine(formatNotificationSubject(message))), limits.title);
  const description = truncateWithEllipsis(escapeMarkdown(message.text), limits.description);
  const footer = truncateWithEllipsis(
    [message.run === undefined ? '' : `run ${message.run}`, 'proxroll'].filter((part) => part !== '').join(' · '),
    limits.footer,
  );
  let left = limits.total - title.length - description.length - footer.length;
  const fields: { readonly name: string; readonly value: string }[] = [];
  for (const fact of toShortNotification(message).facts.slice(0, limits.fields)) {
    const field = {
      name: truncateWithEllipsis(escapeMarkdown(fact.name), limits.name),
      value: truncateWithEllipsis(escapeMarkdown(fact.value), limits.value),
    };
    left -= field.name.length + field.value.length;
    if (left < 0) break;
    fields.push(field);
  }
  return {
    title,
    // Discord refuses an empty one.
    ...(description === '' ? {} : { description }),
    color: colours[message.severity],
    timestamp: new Date(message.atMs).toISOString(),
    fields,
    footer: { text: footer },
  };
}

/** Discord reads Markdown everywhere except in the footer. Addresses stay as they are. */
function escapeMarkdown(text: string): string {
  return text.replace(/https?:\/\/[^\s<>()[\]]+|[\\*_~`|[\]<]|^[#>]/gm, (found) => (found.length === 1 ? `\\${found}` : found));
}

const errorSchema = z.object({ message: z.string().optional(), code: z.number().optional(), retry_after: z.number().optional() });

/** @returns `later` for its rate limit, with the seconds it asks for, and for errors of the server */
export function parseDiscordResponse(answer: HttpResponse): DeliveryResult {
  if (answer.status >= 200 && answer.status < 300) return { kind: 'delivered' };
  const { message, code, retry_after } = parseJsonResponse(answer, errorSchema) ?? {};
  const why = describeHttpResponse(answer, [message, code === undefined ? undefined : `code ${code}`]);
  if (answer.status === 429) return buildRetryLaterDelivery(why, answer, retry_after);
  return answer.status >= 500 ? { kind: 'later', why } : { kind: 'refused', why };
}

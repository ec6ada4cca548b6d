/**
 * Sends notifications to Discord, which rejects the whole message if any part exceeds a limit. Source: Discord's API documentation,
 * "Execute Webhook".
 */
import { z } from 'zod';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  getShownSeverity,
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
  buildRetryableDeliveryFailure,
  buildNotificationProbeRequest,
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

/** Discord shows this colour next to the message, and expects it as an RGB integer. */
const colours: Readonly<Record<NotificationSeverity, number>> = { info: 0x2e86de, warning: 0xe67e22, error: 0xe74c3c };

/** This flag suppresses the push and desktop notifications altogether, and not only their sound, so a warning never has it. */
const suppressNotifications = 1 << 12;

/**
 * Builds the request for a Discord webhook. `wait=true` makes Discord report a failure to save the message. `allowed_mentions` prevents
 * machine names from being treated as mentions.
 */
export function buildDiscordRequest({ url }: DiscordReceiver, message: NotificationMessage): HttpRequest {
  const { links = [] } = message;
  const body = {
    username: 'proxroll',
    allowed_mentions: { parse: [] },
    embeds: [buildEmbed(message)],
    ...(links.length === 0 ? {} : { components: [{ type: actionRow, components: links.slice(0, limits.buttons).map(buildButton) }] }),
    ...(message.severity === 'info' && isSilentNotification(message) ? { flags: suppressNotifications } : {}),
  };
  const address = new URL(url);
  address.searchParams.set('wait', 'true');
  // Without `with_components`, Discord drops the message's buttons unless a bot created the webhook. Only link buttons are allowed.
  if (links.length > 0) address.searchParams.set('with_components', 'true');
  return buildJsonPostRequest(address.href, body);
}

export function buildDiscordProbeRequest({ url }: DiscordReceiver): HttpRequest {
  return buildNotificationProbeRequest(url);
}

/** These numbers come from Discord's API documentation, "Component Reference". */
const [actionRow, button, linkStyle] = [1, 2, 5] as const;

function buildButton({ label, url }: NotificationLink): object {
  return { type: button, style: linkStyle, label: truncateWithEllipsis(label, limits.label), url };
}

/**
 * Builds the Discord embed for a notification. If the embed exceeds Discord's total size limit, its last fields are dropped. The title and
 * the text are only truncated to their individual limits.
 */
function buildEmbed(message: NotificationMessage): object {
  const title = truncateWithEllipsis(escapeMarkdown(toSingleLine(formatNotificationSubject(message))), limits.title);
  const description = truncateWithEllipsis(escapeMarkdown(String(message.text)), limits.description);
  const footer = truncateWithEllipsis(
    [message.run === undefined ? '' : `run ${message.run}`, 'proxroll'].filter((part) => part !== '').join(' · '),
    limits.footer,
  );
  let remainingLength = limits.total - title.length - description.length - footer.length;
  const fields: { readonly name: string; readonly value: string }[] = [];
  for (const fact of message.facts.slice(0, limits.fields)) {
    const field = {
      name: truncateWithEllipsis(escapeMarkdown(fact.name), limits.name),
      value: truncateWithEllipsis(escapeMarkdown(String(fact.value)), limits.value),
    };
    remainingLength -= field.name.length + field.value.length;
    if (remainingLength < 0) break;
    fields.push(field);
  }
  return {
    title,
    // Discord rejects an empty description.
    ...(description === '' ? {} : { description }),
    color: colours[getShownSeverity(message)],
    timestamp: new Date(message.atMs).toISOString(),
    fields,
    footer: { text: footer },
  };
}

/** Escapes Markdown characters, except inside URLs. Discord renders Markdown in every part of a message except the footer. */
function escapeMarkdown(text: string): string {
  return text.replace(/https?:\/\/[^\s<>()[\]]+|[\\*_~`|[\]<]|^[#>]/gm, (found) => (found.length === 1 ? `\\${found}` : found));
}

const errorSchema = z.object({ message: z.string().optional(), code: z.number().optional(), retry_after: z.number().optional() });

/**
 * Converts Discord's response to a delivery result. After a server error or a rate limit, the result is `later`, with the retry delay that
 * Discord requests.
 */
export function parseDiscordResponse(response: HttpResponse): DeliveryResult {
  if (response.status >= 200 && response.status < 300) return { kind: 'delivered' };
  const { message, code, retry_after } = parseJsonResponse(response, errorSchema) ?? {};
  const why = describeHttpResponse(response, [message, code === undefined ? undefined : `code ${code}`]);
  if (response.status === 429) return buildRetryableDeliveryFailure(why, response, retry_after);
  return response.status >= 500 ? { kind: 'later', why } : { kind: 'refused', why };
}

/** ntfy. JSON goes to the server's root; sent to a topic's address, it would be the text of the message. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  toShortNotification,
  isSilentNotification,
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
  classifyDeliveryResponse,
  buildJsonPostRequest,
  buildProbeRequest,
} from '../core/web-service.ts';

/** In bytes. ntfy takes a message of 4096 bytes or more for an attachment, which a default server refuses. */
const maxMessageBytes = 4095;
const maxTitleLength = 250;
/** Source: ntfy's server/actions.go. */
const maxActions = 3;

/** 2 makes no sound, 3 is normal, 5 keeps ringing. */
const priorities: Readonly<Record<NotificationSeverity, number>> = { info: 3, warning: 4, error: 5 };
/** ntfy shows them as emojis before the title. */
const tags: Readonly<Record<NotificationSeverity, string>> = { info: 'information_source', warning: 'warning', error: 'rotating_light' };

export function buildNtfyRequest({ server, topic, token, click, trusts }: NtfyReceiver, message: NotificationMessage): HttpRequest {
  const { links = [] } = message;
  const body = {
    topic,
    title: truncateWithEllipsis(toSingleLine(formatNotificationSubject(message)), maxTitleLength),
    message: truncateToBytes(formatPlainTextBody(toShortNotification(message)), maxMessageBytes),
    priority: isSilentNotification(message) ? 2 : priorities[message.severity],
    tags: [message.kind === 'finished' && message.severity === 'info' ? 'white_check_mark' : tags[message.severity], 'proxroll'],
    ...omitUndefined({ click: click ?? links[0]?.url }),
    ...(links.length === 0 ? {} : { actions: links.slice(0, maxActions).map((link) => ({ action: 'view', ...link })) }),
  };
  return buildJsonPostRequest(`${server}/`, body, token === undefined ? {} : { authorization: `Bearer ${token}` }, trusts);
}

/**
 * Checks the server and the token without a message: ntfy checks the token of every request first (ntfy's server.go, `maybeAuthenticate`). Whether
 * the token may write to the topic, only a message shows.
 */
export function buildNtfyProbe({ server, token, trusts }: NtfyReceiver): HttpRequest {
  return buildProbeRequest(`${server}/v1/health`, trusts, token === undefined ? undefined : { authorization: `Bearer ${token}` });
}

const errorSchema = z.object({ error: z.string().optional(), code: z.number().optional() });

export function parseNtfyResponse(answer: HttpResponse): DeliveryResult {
  const { error, code } = parseJsonResponse(answer, errorSchema) ?? {};
  return classifyDeliveryResponse(answer, [error, code === undefined ? undefined : `code ${code}`]);
}

function truncateToBytes(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  // The mark takes three bytes. Half a character decodes to a replacement mark, which is removed.
  const cut = Buffer.from(text)
    .subarray(0, bytes - 3)
    .toString()
    .replace(/(?<!\ufffd)\ufffd+$/, '');
  return `${cut.trimEnd()}…`;
}

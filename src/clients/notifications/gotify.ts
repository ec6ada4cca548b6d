/** Gotify. Source: its API, `POST /message`, with the token in a header and not in the address. */
import { z } from 'zod';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  toShortNotification,
  isSilentNotification,
  formatPlainTextBody,
  formatNotificationSubject,
  type NotificationMessage,
  type NotificationSeverity,
} from '../../model/notifications/message.ts';
import type { DeliveryResult, GotifyReceiver } from '../../model/notifications/receiver.ts';
import type { HttpResponse, HttpRequest } from '../../ports/http.ts';
import {
  parseJsonResponse,
  truncateWithEllipsis,
  classifyDeliveryResponse,
  buildJsonPostRequest,
  buildProbeRequest,
} from '../core/web-service.ts';

/** From 4 on the phone makes a sound, from 8 on it keeps ringing. */
const priorities: Readonly<Record<NotificationSeverity, number>> = { info: 4, warning: 5, error: 8 };

export function buildGotifyRequest({ server, token, trusts }: GotifyReceiver, message: NotificationMessage): HttpRequest {
  const text = formatPlainTextBody(toShortNotification(message));
  // Gotify refuses an empty message.
  const body = {
    title: truncateWithEllipsis(toSingleLine(formatNotificationSubject(message)), 250),
    message: text === '' ? message.outcome : text,
    priority: isSilentNotification(message) ? 2 : priorities[message.severity],
  };
  return buildJsonPostRequest(`${server}/message`, body, { 'x-gotify-key': token }, trusts);
}

/** Checks the server. Only a message shows whether the token is right. */
export function buildGotifyProbe({ server, trusts }: GotifyReceiver): HttpRequest {
  return buildProbeRequest(`${server}/version`, trusts);
}

const errorSchema = z.object({ error: z.string().optional(), errorDescription: z.string().optional() });

export function parseGotifyResponse(answer: HttpResponse): DeliveryResult {
  const { error, errorDescription } = parseJsonResponse(answer, errorSchema) ?? {};
  return classifyDeliveryResponse(answer, [error, errorDescription]);
}

/** Sends notifications to Gotify with `POST /message`. The token is passed in a header, so that it does not appear in the URL. */
import { z } from 'zod';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  getPushPriority,
  type PushPriority,
  formatPlainTextBody,
  formatNotificationSubject,
  type NotificationMessage,
} from '../../model/notifications/message.ts';
import type { DeliveryResult, GotifyReceiver } from '../../model/notifications/receiver.ts';
import type { HttpResponse, HttpRequest } from '../../ports/http.ts';
import {
  parseJsonResponse,
  truncateWithEllipsis,
  classifyNotificationResponse,
  buildJsonPostRequest,
  buildNotificationProbeRequest,
} from '../core/web-service.ts';

/** The phone plays a sound at priority 4 or higher, and keeps ringing at 8 or higher. */
const priorities: Readonly<Record<PushPriority, number>> = { silent: 2, normal: 5, top: 8 };

export function buildGotifyRequest({ server, token, trusts }: GotifyReceiver, message: NotificationMessage): HttpRequest {
  const text = formatPlainTextBody(message);
  // Gotify rejects an empty message, so the outcome is sent instead if there is no text.
  const body = {
    title: truncateWithEllipsis(toSingleLine(formatNotificationSubject(message)), 250),
    message: text === '' ? message.outcome : text,
    priority: priorities[getPushPriority(message)],
  };
  return buildJsonPostRequest(`${server}/message`, body, { 'x-gotify-key': token }, trusts);
}

/** Checks that the server responds. The token can only be verified by sending a message. */
export function buildGotifyProbeRequest({ server, trusts }: GotifyReceiver): HttpRequest {
  return buildNotificationProbeRequest(`${server}/version`, trusts);
}

const errorSchema = z.object({ error: z.string().optional(), errorDescription: z.string().optional() });

export function parseGotifyResponse(response: HttpResponse): DeliveryResult {
  const { error, errorDescription } = parseJsonResponse(response, errorSchema) ?? {};
  return classifyNotificationResponse(response, [error, errorDescription]);
}

/** Sends notifications through a Telegram bot. Source: the Telegram Bot API, `sendMessage` and `getChat`. */
import { z } from 'zod';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import {
  isSilentNotification,
  formatPlainTextBody,
  formatNotificationSubject,
  type NotificationMessage,
} from '../../model/notifications/message.ts';
import type { DeliveryResult, TelegramReceiver } from '../../model/notifications/receiver.ts';
import type { HttpResponse, HttpRequest } from '../../ports/http.ts';
import {
  parseJsonResponse,
  truncateWithEllipsis,
  classifyNotificationResponse,
  buildJsonPostRequest,
  buildNotificationProbeRequest,
  buildRetryableDeliveryFailure,
} from '../core/web-service.ts';

/** Telegram rejects a longer text. */
const maxTextLength = 4096;

/** The text is sent without `parse_mode`, so that nothing in a machine's name or output is interpreted as markup. */
export function buildTelegramRequest(receiver: TelegramReceiver, message: NotificationMessage): HttpRequest {
  const text = `${toSingleLine(formatNotificationSubject(message))}\n\n${formatPlainTextBody(message)}`;
  return buildJsonPostRequest(buildMethodUrl(receiver, 'sendMessage'), {
    chat_id: receiver.chatId,
    text: truncateWithEllipsis(text, maxTextLength),
    disable_notification: isSilentNotification(message),
    // For a preview, Telegram's servers would request the links in the text, which lead to the administrator's own network.
    link_preview_options: { is_disabled: true },
  });
}

/** Checks the token, and that the bot knows the chat. */
export function buildTelegramProbeRequest(receiver: TelegramReceiver): HttpRequest {
  return buildNotificationProbeRequest(`${buildMethodUrl(receiver, 'getChat')}?chat_id=${encodeURIComponent(receiver.chatId)}`);
}

/** The API takes the token as part of the path. The colon in a token must stay unescaped. */
function buildMethodUrl({ server, token }: TelegramReceiver, method: string): string {
  return `${server}/bot${token.split(':').map(encodeURIComponent).join(':')}/${method}`;
}

const errorSchema = z.object({
  description: z.string().optional(),
  parameters: z.object({ retry_after: z.number().optional() }).optional(),
});

export function parseTelegramResponse(response: HttpResponse): DeliveryResult {
  const { description, parameters } = parseJsonResponse(response, errorSchema) ?? {};
  const result = classifyNotificationResponse(response, [description]);
  return result.kind === 'later' ? buildRetryableDeliveryFailure(result.why, response, parameters?.retry_after) : result;
}

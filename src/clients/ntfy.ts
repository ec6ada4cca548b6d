/** ntfy. JSON goes to the server's root; sent to a topic's address, it would be the text of the message. */
import { z } from 'zod';
import { defined } from '../model/defined.ts';
import { oneLine } from '../model/foreign.ts';
import { briefly, isQuiet, plainText, subjectOf, type Message, type Severity } from '../model/message.ts';
import type { Delivery, NtfyReceiver } from '../model/receiver.ts';
import type { HttpAnswer, HttpRequest } from '../ports/http.ts';
import { answeredJson, cutTo, deliveryOf, jsonPost, probe } from './web-service.ts';

/** In bytes. ntfy takes a message of 4096 bytes or more for an attachment, which a default server refuses. */
const longestMessage = 4095;
const longestTitle = 250;
/** Source: ntfy's server/actions.go. */
const mostActions = 3;

/** 2 makes no sound, 3 is normal, 5 keeps ringing. */
const priorities: Readonly<Record<Severity, number>> = { info: 3, warning: 4, error: 5 };
/** ntfy shows them as emojis before the title. */
const tags: Readonly<Record<Severity, string>> = { info: 'information_source', warning: 'warning', error: 'rotating_light' };

export function ntfyRequest({ server, topic, token, click, trusts }: NtfyReceiver, message: Message): HttpRequest {
  const { links = [] } = message;
  const body = {
    topic,
    title: cutTo(oneLine(subjectOf(message)), longestTitle),
    message: withinBytes(plainText(briefly(message)), longestMessage),
    priority: isQuiet(message) ? 2 : priorities[message.severity],
    tags: [message.kind === 'finished' && message.severity === 'info' ? 'white_check_mark' : tags[message.severity], 'proxroll'],
    ...defined({ click: click ?? links[0]?.url }),
    ...(links.length === 0 ? {} : { actions: links.slice(0, mostActions).map((link) => ({ action: 'view', ...link })) }),
  };
  return jsonPost(`${server}/`, body, token === undefined ? {} : { authorization: `Bearer ${token}` }, trusts);
}

/**
 * Checks the server and the token without a message: ntfy checks the token of every request first (ntfy's server.go, `maybeAuthenticate`). Whether
 * the token may write to the topic, only a message shows.
 */
export function ntfyProbe({ server, token, trusts }: NtfyReceiver): HttpRequest {
  return probe(`${server}/v1/health`, trusts, token === undefined ? undefined : { authorization: `Bearer ${token}` });
}

const refusal = z.object({ error: z.string().optional(), code: z.number().optional() });

export function ntfyDelivery(answer: HttpAnswer): Delivery {
  const { error, code } = answeredJson(answer, refusal) ?? {};
  return deliveryOf(answer, [error, code === undefined ? undefined : `code ${code}`]);
}

function withinBytes(text: string, bytes: number): string {
  if (Buffer.byteLength(text) <= bytes) return text;
  // The mark takes three bytes. Half a character decodes to a replacement mark, which is removed.
  const cut = Buffer.from(text)
    .subarray(0, bytes - 3)
    .toString()
    .replace(/(?<!\ufffd)\ufffd+$/, '');
  return `${cut.trimEnd()}…`;
}

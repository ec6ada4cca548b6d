/** Turns the answer to "Where do messages go?" into a receiver. A topic or a webhook's address is a secret, and goes into a file of its own. */
import { receiverSchema } from '../../config/sections/receivers.ts';
import type { Paragraph } from '../config-suggest/addition.ts';
import { formatEntry, formatSection } from '../config-suggest/yaml-text.ts';

export interface MessageTarget {
  /** It is empty for the mail to root, which needs no setting. */
  readonly lines: Paragraph;
  readonly secret?: { readonly file: string; readonly text: string };
}

export const messageTargetForms = 'root, a mail address, an ntfy topic such as https://ntfy.sh/TOPIC, or the address of a Discord webhook';

/** Returns `undefined` if the answer has none of the forms. */
export function parseMessageTarget(answer: string): MessageTarget | undefined {
  const text = answer.trim();
  if (text === '' || text === 'root') return { lines: [] };
  const build = (name: string, settings: readonly string[]): Paragraph => formatSection('receivers', [formatEntry(name, settings)]);
  if (/^[\w.+'-]{1,64}@[a-z\d.-]{1,190}$/i.test(text)) return { lines: build('mail', ['kind: mail', `to: [${JSON.stringify(text)}]`]) };
  if (/^https:\/\/(\w+\.)?discord(app)?\.com\/api\/webhooks\/\d+\/[\w-]+$/.test(text)) {
    const file = '/etc/proxroll/discord.secret';
    return { lines: build('chat', ['kind: discord', `url: { file: ${file} }`]), secret: { file, text } };
  }
  const [, server, topic] =
    /^(https?:\/\/[a-z\d.-]{1,190}(?::\d{1,5})?)\/([\w-]{1,64})$/i.exec(text.replace(/^ntfy\./, 'https://$&')) ?? [];
  if (topic === undefined || !receiverSchema.safeParse({ kind: 'ntfy', server, topic }).success) return undefined;
  const file = '/etc/proxroll/ntfy.secret';
  return {
    lines: build('phone', ['kind: ntfy', `server: ${JSON.stringify(server)}`, `topic: { file: ${file} }`]),
    secret: { file, text: topic },
  };
}

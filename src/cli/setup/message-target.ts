/** Turns the answer to "Where do messages go?" into a receiver. A topic or a webhook's address is a secret, and goes into a file of its own. */
import { parseConfigText } from '../../config/load.ts';
import { listPlaceholderUses } from '../../config/placeholders.ts';
import type { Config } from '../../config/schema.ts';
import { receiverSchema, type ReceiverConfig } from '../../config/sections/receivers.ts';
import type { Paragraph } from '../config-suggest/addition.ts';
import { formatEntry, formatSection } from '../config-suggest/yaml-text.ts';
import type { CliEnvironment } from '../interfaces.ts';

export interface MessageTarget {
  /** It has no secret. */
  readonly description: string;
  /** It is empty for the mail to root, which needs no setting. */
  readonly lines: Paragraph;
  readonly secret?: { readonly file: string; readonly text: string };
}

export const messageTargetForms =
  'root, an email address, an ntfy topic such as https://ntfy.sh/TOPIC, or the address of a Discord webhook';

/** Returns `undefined` if the answer has none of the forms, or is our example, whose topic anybody can read. */
export function parseMessageTarget(answer: string): MessageTarget | undefined {
  const text = answer.trim();
  if (text === '' || text === 'root') return { description: 'root', lines: [] };
  const build = (name: string, settings: readonly string[]): Paragraph => formatSection('receivers', [formatEntry(name, settings)]);
  if (/^[\w.+'-]{1,64}@[a-z\d.-]{1,190}$/i.test(text))
    return { description: text, lines: build('mail', ['kind: mail', `to: [${JSON.stringify(text)}]`]) };
  if (/^https:\/\/(\w+\.)?discord(app)?\.com\/api\/webhooks\/\d+\/[\w-]+$/.test(text)) {
    const file = '/etc/proxroll/discord.secret';
    return { description: 'Discord', lines: build('chat', ['kind: discord', `url: { file: ${file} }`]), secret: { file, text } };
  }
  const [, server, topic] =
    /^(https?:\/\/[a-z\d.-]{1,190}(?::\d{1,5})?)\/([\w-]{1,64})$/i.exec(text.replace(/^ntfy\./, 'https://$&')) ?? [];
  if (topic === undefined || !receiverSchema.safeParse({ kind: 'ntfy', server, topic }).success) return undefined;
  if (listPlaceholderUses({ topic }).length > 0) return undefined;
  const file = '/etc/proxroll/ntfy.secret';
  return {
    description: `your ntfy topic at ${server}`,
    lines: build('phone', ['kind: ntfy', `server: ${JSON.stringify(server)}`, `topic: { file: ${file} }`]),
    secret: { file, text: topic },
  };
}

/** Returns whether one of the configured receivers already sends to the target. */
export async function isTargetConfigured(
  { lines, secret }: MessageTarget,
  { receivers }: Config,
  { readText }: Pick<CliEnvironment, 'readText'>,
): Promise<boolean> {
  const loaded = parseConfigText(lines.join('\n'), '');
  const [wanted] = 'config' in loaded ? Object.values(loaded.config.receivers) : [];
  const hasSecret = async (source: string | { readonly file?: string | undefined }): Promise<boolean> => {
    if (typeof source === 'string') return source === secret?.text;
    return source.file !== undefined && (await readText(source.file)).trim() === secret?.text;
  };
  const matches = async (receiver: ReceiverConfig): Promise<boolean> => {
    if (receiver.kind === 'mail' && wanted?.kind === 'mail') return wanted.to.every((address) => receiver.to.includes(address));
    if (receiver.kind === 'ntfy' && wanted?.kind === 'ntfy') return receiver.server === wanted.server && hasSecret(receiver.topic);
    return receiver.kind === 'discord' && wanted?.kind === 'discord' && hasSecret(receiver.url);
  };
  return (await Promise.all(Object.values(receivers).map(matches))).includes(true);
}

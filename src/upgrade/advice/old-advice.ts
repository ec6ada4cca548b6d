/** Releases up to 0.8.0 stored advice as plain text. This marks its commands by their syntax, unless the advice quotes a machine. */
import { markCommands } from '../../model/text/command-ranges.ts';
import { findCommandSpans } from './find-commands.ts';
import { isRichText, type RichText } from '../../model/text/rich-text.ts';

/** Each of these wordings is next to a machine's own text. No release adds to them, because later ones store their commands. */
const quotingAdvice: readonly RegExp[] = [
  /ZFS advises: /,
  /\bcheck that the server of /,
  /\bif you still trust | requires a subscription that /,
  /; running containers: /,
];

const adviceFields: ReadonlySet<string> = new Set(['advice', 'remedy', 'how', 'byHand', 'precondition']);

export function markOldAdvice(advice: string): RichText {
  if (quotingAdvice.some((pattern) => pattern.test(advice))) return advice;
  return markCommands(
    advice,
    findCommandSpans(advice).flatMap(({ start, end, isMention }) => (isMention ? [] : [[start, end] as const])),
  );
}

/** Marks the fields that have only ever held advice. A cause or its evidence stays plain. */
export function markOldAdviceFields<T>(document: T): T;
export function markOldAdviceFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map((item: unknown) => markOldAdviceFields(item));
  if (typeof value !== 'object' || value === null || isRichText(value)) return value;
  // The advice of these warnings ends with the server's answer.
  if ('subject' in value && value.subject === 'Alertmanager') return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]: [string, unknown]) => [
      name,
      typeof item === 'string' && adviceFields.has(name) ? markOldAdvice(item) : markOldAdviceFields(item),
    ]),
  );
}

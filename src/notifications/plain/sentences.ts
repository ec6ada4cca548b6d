/** Builds paragraphs from causes, whose texts are clauses in lower case. */
import type { NotificationMessage } from '../../model/notifications/message.ts';
import type { Paragraph, ParagraphLevel } from '../../model/notifications/paragraph.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { formatList } from '../../model/text/format.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import { punctuate, toInstructions, toSentence } from '../../model/text/sentences.ts';
import { isDestructiveCommand } from '../../model/text/destructive-commands.ts';
import { type MachineRef, getShortName } from '../../model/guests/guest-identities.ts';

/** A subject or a push names this many machines of a group. */
const maxNames = 3;

/** @param headline - It keeps its case, because it often begins with a name. */
export function buildParagraph(level: ParagraphLevel, headline: string, details: readonly string[] = [], advice: RichText = ''): Paragraph {
  return {
    level,
    headline: punctuate(headline),
    details: details.filter((text) => text !== '').map(toSentence),
    advice: toInstructions(toAdviceSteps(advice)),
  };
}

/** A last resort, such as removing a node from the cluster, is left to `check`, which looks at the present state. */
export function omitDestructiveAlternatives(paragraph: Paragraph): Paragraph {
  const end = paragraph.advice?.findIndex(({ command = '' }) => isDestructiveCommand(command)) ?? -1;
  return end > 0 ? { ...paragraph, advice: paragraph.advice?.slice(0, end) } : paragraph;
}

/** Says the same of several machines, or nothing if there are none. */
export function describeMachines(level: ParagraphLevel, machines: readonly MachineRef[], singular: string, plural = singular): Paragraph[] {
  return describeAlike(level, [...new Map(machines.map((one) => [one.machine, getShortName(one)])).values()], singular, plural);
}

export function describeAlike(level: ParagraphLevel, names: readonly string[], singular: string, plural = singular): Paragraph[] {
  if (names.length === 0) return [];
  const predicate = names.length === 1 ? singular : plural;
  const fullHeadline = `${formatList(names)} ${predicate}`;
  if (names.length <= maxNames) return [{ level, headline: fullHeadline }];
  return [
    { level, headline: `${names.slice(0, maxNames - 1).join(', ')} and ${names.length - maxNames + 1} others ${predicate}`, fullHeadline },
  ];
}

export function groupBy<T>(items: readonly T[], getKey: (item: T) => string): readonly (readonly [T, ...T[]])[] {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const group = groups.get(getKey(item));
    if (group === undefined) groups.set(getKey(item), [item]);
    else group.push(item);
  }
  return [...groups.values()];
}

export function addParagraphs(message: NotificationMessage, ...paragraphs: readonly Paragraph[]): NotificationMessage {
  return message.plain === undefined ? message : { ...message, plain: [...message.plain, ...paragraphs] };
}

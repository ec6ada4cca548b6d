/**
 * Stores the commands of marked texts. Each text remains a string. The document's field `commandRanges`
 * says where its commands begin and end: `{ "findings.0.advice": [[9, 22]] }`.
 */
import { z } from 'zod';
import { fromTextParts, isRichText, MarkedText, type RichText, type TextPart } from './rich-text.ts';

export type CommandRange = readonly [start: number, end: number];

/** Validates a text in a document that has passed `restoreCommands`. */
export const richTextSchema = z.custom<RichText>(isRichText);

const rangesSchema = z.record(z.string(), z.array(z.tuple([z.int().nonnegative(), z.int().nonnegative()])));

/** Prepares a document for `JSON.stringify`. One without commands stays as it is. */
export function addCommandRanges(document: object): object {
  const commandRanges: Record<string, readonly CommandRange[]> = {};
  const collect = (value: object, prefix: string): void => {
    for (const [key, item] of Object.entries(value) as [string, unknown][])
      if (item instanceof MarkedText) commandRanges[`${prefix}${key}`] = listRanges(item);
      else if (isContainer(item)) collect(item, `${prefix}${key}.`);
  };
  collect(document, '');
  return Object.keys(commandRanges).length === 0 ? document : { ...document, commandRanges };
}

/** Marks the commands in parsed JSON. If the ranges are damaged, the texts stay plain. */
export function restoreCommands(stored: unknown): unknown {
  if (!isContainer(stored) || !('commandRanges' in stored)) return stored;
  const { commandRanges, ...document } = stored;
  const ranges = new Map(Object.entries(rangesSchema.safeParse(commandRanges).data ?? {}));
  const parents = new Set([...ranges.keys()].flatMap((path) => [...path.matchAll(/\./g)].map(({ index }) => path.slice(0, index))));
  const restoreFields = (value: object, prefix: string): object =>
    Array.isArray(value)
      ? value.map((item: unknown, index) => restore(item, `${prefix}${index}`))
      : Object.fromEntries(Object.entries(value).map(([key, item]) => [key, restore(item, `${prefix}${key}`)]));
  const restore = (value: unknown, path: string): unknown => {
    if (typeof value === 'string') return markCommands(value, ranges.get(path) ?? []);
    return isContainer(value) && parents.has(path) ? restoreFields(value, `${path}.`) : value;
  };
  return restoreFields(document, '');
}

/** Ranges that overlap or exceed the text mark nothing. */
export function markCommands(text: string, ranges: readonly CommandRange[]): RichText {
  const parts: TextPart[] = [];
  let position = 0;
  for (const [start, end] of ranges) {
    if (start < position || end < start || end > text.length) return text;
    parts.push({ kind: 'prose', text: text.slice(position, start) }, { kind: 'command', text: text.slice(start, end) });
    position = end;
  }
  return fromTextParts([...parts, { kind: 'prose', text: text.slice(position) }]);
}

function listRanges({ parts }: MarkedText): readonly CommandRange[] {
  const ranges: CommandRange[] = [];
  let position = 0;
  for (const { kind, text } of parts) {
    if (kind === 'command') ranges.push([position, position + text.length]);
    position += text.length;
  }
  return ranges;
}

function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Converts between the entries that `proxroll setup` owns and their lines in the configuration file. Each entry takes one line. */
import { isMap, isNode, parseDocument } from 'yaml';
import { z } from 'zod';
import { setupEnding, setupHeading } from './suggested-lines.ts';

export const setupEntrySchema = z.object({
  /** The answer that the entry belongs to. The schedules depend on two answers. */
  topic: z.enum(['guests', 'only-tell', 'applications', 'nodes', 'schedules', 'messages', 'problems-only']),
  /** The keys of the sections around it, such as `guests` and `patch`. */
  section: z.array(z.string()).readonly(),
  key: z.string(),
  /** A list holds the settings of a mapping, such as `snapshot: keep`. */
  value: z.union([z.string(), z.array(z.string()).readonly()]),
  /** The comment at the end of the line. */
  note: z.string().optional(),
  /** The comment lines above it. */
  comments: z.array(z.string()).readonly(),
});

export type SetupEntry = z.infer<typeof setupEntrySchema>;
export type SetupTopic = SetupEntry['topic'];

export interface ScannedLine {
  /** It has no indentation. */
  readonly text: string;
  readonly section: readonly string[];
  readonly kind: 'blank' | 'comment' | 'section' | 'entry';
  /** The indexes of the lines that open its sections. */
  readonly parents: readonly number[];
}

/** Follows the indentation only, which is enough for the lines that setup writes. */
export function scanLines(lines: readonly string[]): readonly ScannedLine[] {
  const open: { readonly indent: number; readonly key: string; readonly index: number }[] = [];
  return lines.map((line, index) => {
    const [text, indent] = [line.trim(), line.search(/\S/)];
    if (text === '' || text.startsWith('#')) return { text, section: [], parents: [], kind: text === '' ? 'blank' : 'comment' };
    while ((open.at(-1)?.indent ?? -1) >= indent) open.pop();
    const place = { text, section: open.map(({ key }) => key), parents: open.map((parent) => parent.index) };
    const key = /^(\S+):(?:\s+#.*)?$/.exec(text)?.[1];
    if (key !== undefined) open.push({ indent, key, index });
    return { ...place, kind: key === undefined ? 'entry' : 'section' };
  });
}

/** Returns `undefined` unless the line is one key with a word or a mapping, laid out as setup does it. */
export function parseEntryLine(
  { text, section }: ScannedLine,
  topic: SetupTopic,
  comments: readonly string[] = [],
): SetupEntry | undefined {
  const { contents, errors } = parseDocument(text, { schema: 'failsafe', logLevel: 'silent' });
  const [pair] = isMap(contents) && errors.length === 0 ? contents.items : [];
  if (pair === undefined) return undefined;
  const slice = (first: unknown, last = first): string =>
    isNode(first) && isNode(last) ? text.slice(first.range?.[0], last.range?.[1]) : '';
  const value = isMap(pair.value) ? pair.value.items.map((setting) => slice(setting.key, setting.value)) : slice(pair.value);
  const note = /^ # (.*)$/.exec(text.slice(pair.value?.range[1]))?.[1];
  const entry = { topic, section, key: slice(pair.key), value, comments, ...(note === undefined ? {} : { note }) };
  return formatEntryLine([entry]) === text ? entry : undefined;
}

/** Reads lines that proxroll has just generated. Each comment goes to the entry below it. */
export function toEntries(lines: readonly string[], topic: SetupTopic): readonly SetupEntry[] {
  let comments: string[] = [];
  return scanLines(lines).flatMap((line) => {
    if (line.kind === 'comment') comments.push(line.text);
    if (line.kind !== 'entry') return [];
    const entry = parseEntryLine(line, topic, comments);
    if (entry === undefined) throw new Error(`setup cannot read its own line: ${line.text}`);
    comments = [];
    return entry;
  });
}

/** Entries with the same key share a line, so that a guest has one entry whichever answers have settings for it. */
export function groupEntriesByLine(entries: readonly SetupEntry[]): readonly (readonly [SetupEntry, ...SetupEntry[]])[] {
  const groups = new Map<string, [SetupEntry, ...SetupEntry[]]>();
  for (const entry of entries) {
    const path = [...entry.section, entry.key].join('\n');
    groups.set(path, [...(groups.get(path) ?? []), entry] as [SetupEntry, ...SetupEntry[]]);
  }
  return [...groups.values()];
}

export function formatEntryLine(parts: readonly [SetupEntry, ...SetupEntry[]]): string {
  const [{ key, value }] = parts;
  const settings = typeof value === 'string' ? value : `{ ${[...new Set(parts.flatMap((part) => part.value))].join(', ')} }`;
  const notes = parts.flatMap(({ note }) => note ?? []);
  return `${key}: ${settings}${notes.length === 0 ? '' : ` # ${notes.join(', ')}`}`;
}

const sectionOrder = ['', 'guests', 'guests.patch', 'machines', 'schedules', 'receivers'];

/** Returns the lines from setup's heading to its ending, or none if there is no entry. */
export function formatSetupBlock(entries: readonly SetupEntry[]): readonly string[] {
  if (entries.length === 0) return [];
  const rank = ([{ section }]: readonly [SetupEntry, ...SetupEntry[]]): number => sectionOrder.indexOf(section.join('.'));
  const lines = [setupHeading];
  let open: readonly string[] = [];
  for (const parts of [...groupEntriesByLine(entries)].sort((a, b) => rank(a) - rank(b))) {
    const [{ section }] = parts;
    if (section.length === 0 || section[0] !== open[0]) lines.push('');
    lines.push(...section.flatMap((key, depth) => (open[depth] === key ? [] : `${'  '.repeat(depth)}${key}:`)));
    const own = [...parts.flatMap(({ comments }) => comments), formatEntryLine(parts)];
    lines.push(...own.map((line) => `${'  '.repeat(section.length)}${line}`));
    open = section;
  }
  return [...lines, '', setupEnding];
}

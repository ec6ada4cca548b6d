/**
 * Finds the values that a user chose, in the configuration and in a run's files, and removes them wherever they appear. A new field that
 * quotes such a value therefore cannot leak it.
 */
import { listSchemaWords } from '../../config/schema-keys.ts';
import type { Config } from '../../config/schema.ts';

export type PrivateValueCategory = 'cluster name' | 'guest name' | 'configuration value' | 'program output';

type Files = Readonly<Record<string, string>>;

interface PrivateValues {
  /** Names, and the words of longer values, in lower case. */
  readonly words: ReadonlyMap<string, PrivateValueCategory>;
  /** Commands and lines of output. */
  readonly phrases: ReadonlyMap<string, PrivateValueCategory>;
}

const wordPattern = /[\p{L}\p{N}]+(?:[._-]+[\p{L}\p{N}]+){0,30}/gu;

/** These words of paths and commands reveal nothing, and the bundle would be hard to read without them. */
const commonWords = 'and bin etc for http https lib local not opt pve proxroll root run sbin share the true usr var'.split(' ');

/** The fixed words of guest selectors. */
const selectorWords = ['all', 'name', 'tag', 'pool', 'type'];

/** The values of these settings are not private, and explain a run's timing. */
const publicSettings = new Set(['windows', 'time_zone', 'schedule']);

/** These fields of a run's files quote the configuration as it was during the run. */
const configurationFields = new Set(['settings', 'summary', 'command']);

export function collectPrivateValues(files: Files, config: Config): PrivateValues {
  const documents = Object.entries(files).flatMap(([name, text]) => parseDocuments(name, text));
  const nodes = [
    ...Object.values(files)
      .join('\n')
      .matchAll(/"pve\/([\w.-]+)\//g),
  ].map(([, node = '']) => node);
  const kept = new Set(
    [...listSchemaWords(), ...commonWords, ...selectorWords, ...nodes].flatMap((text) => text.toLowerCase().match(wordPattern) ?? []),
  );
  const words = new Map<string, PrivateValueCategory>();
  const phrases = new Map<string, PrivateValueCategory>();
  const addWords = (text: string, category: PrivateValueCategory, minLength: number): void => {
    for (const word of text.toLowerCase().match(wordPattern) ?? [])
      if (word.length >= minLength && !/^\d{1,5}$/.test(word) && !kept.has(word) && !words.has(word)) words.set(word, category);
  };
  const addPhrase = (text: string, category: PrivateValueCategory): void => {
    if (/[\p{L}\p{N}]/u.test(text) && !kept.has(text.trim().toLowerCase())) phrases.set(text.trim(), category);
  };
  for (const text of Object.values(files))
    for (const [, name = ''] of text.matchAll(/\b(?:vm|ct) \d{3,9} \(([^()"\\]+)\)/g)) addWords(name, 'guest name', 2);
  visitStrings(documents, (text, key, parent) => {
    if (key === 'cluster') addWords(text, 'cluster name', 2);
    if (['tags', 'pool', 'configuredName', 'protectedGuests'].includes(key) || (key === 'name' && 'vmid' in parent))
      addWords(text, 'guest name', 2);
    if (key === 'source' && 'mountPoint' in parent) addWords(text, 'configuration value', 2);
    if (key === 'to' && 'hop' in parent) addWords(text, 'configuration value', 2);
    if (key === 'output') addPhrase(text, 'program output');
    if (configurationFields.has(key) && !publicSettings.has(text.split(':')[0] ?? '')) addWords(text, 'configuration value', 3);
  });
  const settings = Object.entries(config).filter(([key]) => !publicSettings.has(key));
  const addSetting = (text: string): void => {
    addWords(text, 'configuration value', 3);
    if (/\s/.test(text.trim())) for (const line of text.split('\n')) addPhrase(line, 'configuration value');
  };
  visitStrings(Object.fromEntries(settings), addSetting, addSetting);
  // Messages quote only the last three lines.
  for (const [name, text] of Object.entries(files))
    if (isUpdateCommandLog(name)) for (const line of text.trimEnd().split('\n').slice(-3)) addPhrase(line, 'program output');
  return { words, phrases };
}

/** An application's updater can print anything, so its output is left out of the bundle. */
export function isUpdateCommandLog(fileName: string): boolean {
  return /^update-.*\.log$/.test(fileName);
}

/** A line that is not JSON, such as a torn last line of the journal, has no fields to collect. */
function parseDocuments(name: string, text: string): readonly unknown[] {
  const sources = name.endsWith('.jsonl') ? text.split('\n') : name.endsWith('.json') ? [text] : [];
  return sources.flatMap((source): readonly unknown[] => {
    try {
      return [JSON.parse(source)];
    } catch (error) {
      if (error instanceof SyntaxError) return [];
      throw error;
    }
  });
}

function visitStrings(root: unknown, onValue: (text: string, key: string, parent: object) => void, onKey?: (key: string) => void): void {
  const visit = (value: unknown, key: string, parent: object): void => {
    if (typeof value === 'string') onValue(value, key, parent);
    else if (Array.isArray(value)) for (const item of value) visit(item, key, parent);
    else if (typeof value === 'object' && value !== null)
      for (const [name, item] of Object.entries(value)) {
        onKey?.(name);
        visit(item, name, value);
      }
  };
  visit(root, '', {});
}

type Replace = (category: PrivateValueCategory, value: string) => string;

/** A placeholder that an earlier step has inserted. */
const placeholderPattern = /(\[[a-z -]{5,20} \d{1,9}\])/;

/** Creates a function that removes whole commands and lines of output, also if they were wrapped or cut short. */
export function createPhraseRemover({ phrases }: PrivateValues, replace: Replace): (text: string) => string {
  const sorted = [...phrases].sort(([a], [b]) => b.length - a.length);
  if (sorted.length === 0) return (text) => text;
  const pattern = new RegExp(sorted.map(([phrase]) => `(${toPhrasePattern(phrase)})`).join('|'), 'gu');
  return (text) =>
    text.replaceAll(pattern, (found: string, ...groups: readonly unknown[]) => {
      const [phrase, category] = sorted[groups.findIndex((group) => group !== undefined)] ?? [found, 'program output'];
      return replace(category, phrase);
    });
}

/** Messages keep at least this many characters of a text that they cut short. */
const minQuotedLength = 40;

function toPhrasePattern(phrase: string): string {
  const characters = [...phrase.replaceAll(/\s+/g, ' ')];
  const escape = (part: readonly string[]): string => escapeRegExp(part.join('')).replaceAll(' ', '\\s+');
  const [head, tail] = [characters.slice(0, minQuotedLength), characters.slice(minQuotedLength)];
  const rest = tail.length === 0 ? '(?![\\p{L}\\p{N}])' : `(?:${escape(tail.slice(0, 2000))}|[^…]{0,1000}…|[^"\\n]*)`;
  return `(?<![\\p{L}\\p{N}])${escape(head)}${rest}`;
}

export function escapeRegExp(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
}

/** Creates a function that removes names and words, also as a part of a longer name such as `upgrade-nas.log`, or cut short by `…`. */
export function createWordRemover({ words }: PrivateValues, replace: Replace): (text: string) => string {
  const replaceParts = (compound: string): string => {
    const parts = compound.split(/([._-]+)/);
    for (let start = 0; start < parts.length; start += 2)
      for (let end = parts.length; end > start; end -= 2) {
        const word = parts.slice(start, end).join('').toLowerCase();
        const category = words.get(word);
        if (category === undefined) continue;
        return `${parts.slice(0, start).join('')}${replace(category, word)}${parts[end] ?? ''}${replaceParts(parts.slice(end + 1).join(''))}`;
      }
    return compound;
  };
  const clean = (text: string): string =>
    text.replaceAll(wordPattern, (found: string, offset: number) => {
      const isCutShort = /^[._-]*\u2026/.test(text.slice(offset + found.length, offset + found.length + 3));
      const whole = isCutShort ? [...words].find(([word]) => word.startsWith(found.toLowerCase())) : undefined;
      return whole === undefined ? replaceParts(found) : replace(whole[1], whole[0]);
    });
  return (text) =>
    text
      .split(placeholderPattern)
      .map((part, index) => (index % 2 === 0 ? clean(part) : part))
      .join('');
}

/**
 * Removes private data from the files of a run. Node names, VMIDs, versions and times stay, because they are harmless and needed to find a bug.
 * Each removed value gets a placeholder that is the same wherever the value stood.
 */
import type { Config } from '../../config/schema.ts';
import { secretPatterns } from '../../model/text/redact.ts';
import {
  proxmoxAccountPattern,
  dottedNamePattern,
  hostInUrlOrErrorPattern,
  isCommonLogin,
  isPublicHost,
  looksLikeHost,
} from './private-names.ts';

/** What is taken out, in words for the list. */
export type RedactionCategory =
  | 'secret of the configuration'
  | 'password or token'
  | 'address'
  | 'e-mail address'
  | 'login'
  | 'name of a guest'
  | 'text of a person'
  | 'value of the configuration';

export interface RedactionCount {
  readonly what: RedactionCategory;
  readonly times: number;
  readonly different: number;
}

export interface Anonymiser {
  anonymiseFileName(name: string): string;
  anonymiseFile(name: string, text: string): string;
  /** The configuration without the words that a person chose. */
  getAnonymisedConfig(): unknown;
  /** What has been removed so far. */
  getRedactionCounts(): readonly RedactionCount[];
}

type Files = Readonly<Record<string, string>>;

/**
 * @param files all files by name, because a value that one of them identifies is removed from the others too.
 * @param redact replaces the secrets of the configuration with `[secret]`.
 */
export function createAnonymiser(files: Files, config: Config, redact: (text: string) => string): Anonymiser {
  const marks = new Placeholders();
  const steps: readonly ((text: string) => string)[] = [
    createHoldTextRemover(files, config.hold_paths, marks),
    (text) => redact(text).replaceAll('[secret]', () => marks.replace('secret of the configuration', '')),
    (text) => removeGuestNames(text, marks),
    (text) => removePrivatePatterns(text, marks),
    createHostRemover(files, config, marks),
    createLoginRemover(files, marks),
  ];
  const clean = (text: string) => steps.reduce((left, step) => step(left), text);
  return {
    anonymiseFileName: (name) => removeGuestNames(name, marks),
    anonymiseFile: (name, text) => (/\.jsonl?$/.test(name) ? cleanJson(text, clean, marks, name.endsWith('l')) : clean(text)),
    getAnonymisedConfig: () => anonymiseConfig(config, marks),
    getRedactionCounts: () => marks.taken,
  };
}

/** Its own mark for each of them, the same wherever it stood, so that a story can still be followed. */
class Placeholders {
  readonly #marks = new Map<string, string>();
  readonly #times = new Map<RedactionCategory, number>();
  readonly #different = new Map<RedactionCategory, number>();

  replace(what: RedactionCategory, value: string): string {
    this.#times.set(what, (this.#times.get(what) ?? 0) + 1);
    const key = `${what} ${value}`;
    const known = this.#marks.get(key);
    if (known !== undefined) return known;
    const number = (this.#different.get(what) ?? 0) + 1;
    this.#different.set(what, number);
    const mark = `[${what} ${number}]`;
    this.#marks.set(key, mark);
    return mark;
  }

  get taken(): readonly RedactionCount[] {
    return [...this.#times].map(([what, times]) => ({ what, times, different: this.#different.get(what) ?? 0 }));
  }
}

/** Takes out what people wrote into hold files, as the JSON among the files quotes it: behind the path, up to the end of the value. */
function createHoldTextRemover(
  files: Readonly<Record<string, string>>,
  paths: readonly string[],
  marks: Placeholders,
): (text: string) => string {
  const behind = `(?:${paths.map(escapeRegExp).join('|')})(?:\\s+says)?:`;
  const values = new RegExp(`${behind} ((?:[^"\\\\]|\\\\.)+)"`, 'g');
  const quoted = Object.entries(files).flatMap(([name, text]) =>
    /\.jsonl?$/.test(name) ? [...text.matchAll(values)].map(([, value]) => JSON.parse(`"${value ?? ''}"`) as string) : [],
  );
  const texts = [...new Set(quoted.map(collapseWhitespace))].filter((text) => text !== '').sort((a, b) => b.length - a.length);
  if (texts.length === 0) return (text) => text;
  // Texts for people are broken into lines.
  const any = new RegExp(`(${behind}\\s+)(${texts.map((text) => escapeRegExp(text).replaceAll(' ', '\\s+')).join('|')})`, 'g');
  return (text) =>
    text.replaceAll(any, (_, head: string, words: string) => head + marks.replace('text of a person', collapseWhitespace(words)));
}

function collapseWhitespace(text: string): string {
  return text.trim().replace(/\s+/g, ' ');
}

/** Names of guests say what a site does; a vmid says nothing. They stand in titles, and in the names of logs: `upgrade-ct-110-dns1.log`. */
function removeGuestNames(text: string, marks: Placeholders): string {
  return text
    .replaceAll(
      /\b((?:vm|ct)\s+\d{3,9}\s+\()([^()"\\]+)(?=\))/g,
      (_, head: string, name: string) => head + marks.replace('name of a guest', name),
    )
    .replaceAll(/\b([a-z]{1,20}-(?:vm|ct)-\d{3,9})-([A-Za-z0-9.-]{1,255})\.log\b/g, (_, head: string, name: string) => {
      marks.replace('name of a guest', name);
      return `${head}.log`;
    });
}

/** Removes the hosts of the configuration, those that a URL or a network error names, and whatever else ends like a domain. */
function createHostRemover(files: Files, config: Config, marks: Placeholders): (text: string) => string {
  const configured = new Set(JSON.stringify(config).toLowerCase().match(dottedNamePattern));
  const named = new Set(Object.values(files).flatMap((text) => text.toLowerCase().match(hostInUrlOrErrorPattern) ?? []));
  const replace = (text: string, pattern: RegExp, isHost: (name: string) => boolean) =>
    text.replaceAll(pattern, (found) => {
      const name = found.toLowerCase();
      return configured.has(name) || (isHost(name) && !isPublicHost(name)) ? marks.replace('address', name) : found;
    });
  return (text) =>
    replace(
      replace(text, hostInUrlOrErrorPattern, () => true),
      dottedNamePattern,
      (name) => named.has(name) || looksLikeHost(name),
    );
}

/** Removes accounts of Proxmox VE, and the people who started, paused or resumed the run. */
function createLoginRemover(files: Files, marks: Placeholders): (text: string) => string {
  const callers = [...(files['journal.jsonl'] ?? '').matchAll(/"type":"run\.[a-z]+".*?"by":("(?:[^"\\]|\\.){1,1000}")/g)];
  const logins = callers.map(([, quoted = '""']) =>
    quoted
      .slice(1, -1)
      .replace(/ from \S+$/, '')
      .replaceAll(/\\(.)/g, '$1'),
  );
  const known = [...new Set(logins)].filter((login) => !isCommonLogin(login)).map(escapeRegExp);
  // A login may be an ordinary word, so it is only removed where it says who did something.
  const caller = new RegExp(`(?<=\\bby:?\\s{1,40})(?:${known.join('|')})(?![\\w@])`, 'g');
  const mark = (login: string) => marks.replace('login', login);
  return (text) => (known.length === 0 ? text : text.replaceAll(caller, mark)).replaceAll(proxmoxAccountPattern, mark);
}

function escapeRegExp(text: string): string {
  return text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');
}

/** Shapes of secrets and of people and places, wherever they stand in a text. */
const privatePatterns: readonly (readonly [what: RedactionCategory, shape: RegExp])[] = [
  ...secretPatterns.map((shape): readonly [RedactionCategory, RegExp] => ['password or token', shape]),
  // Long mixes of letters and figures that are neither a version nor a hash, an id or a time of ours.
  [
    'password or token',
    /(?<![\w.+~-])(?=[A-Za-z0-9_+/=-]{0,200}[A-Z])(?=[A-Za-z0-9_+/=-]{0,200}[a-z])(?=[A-Za-z0-9_+/=-]{0,200}\d)[A-Za-z0-9_+/=]{20,}(?![\w.])/g,
  ],
  // What somebody wrote into a hold file is quoted in findings.
  ['text of a person', /(?<=\/hold(?: says)?: )(?!\[)[^"\\\n]+/g],
  ['e-mail address', /(?<![\w.+-])[\w.+-]+@[\w-]+(?:\.[\w-]+)+/g],
  ['address', /\b(?:\d{1,3}\.){3}\d{1,3}\b/g],
  ['address', /\b(?:[0-9a-f]{1,4}:){4,7}[0-9a-f]{1,4}\b|\b(?:[0-9a-f]{1,4}:){1,6}:(?:[0-9a-f]{1,4}:?){0,6}[0-9a-f]{1,4}\b/gi],
];

function removePrivatePatterns(text: string, marks: Placeholders): string {
  return privatePatterns.reduce((left, [what, shape]) => left.replaceAll(shape, (found) => marks.replace(what, found)), text);
}

/** Fields whose text was written by a person, or is a name. */
const freeTextKeys = new Set(['text', 'comment', 'description', 'notes']);
const guestNameKeys = new Set(['tags']);

/** A document, or one a line. What does not parse is a text like any other. */
function cleanJson(text: string, clean: (text: string) => string, marks: Placeholders, perLine: boolean): string {
  if (perLine)
    return text
      .split('\n')
      .map((line) => (line === '' ? line : cleanJson(line, clean, marks, false)))
      .join('\n');
  try {
    return JSON.stringify(cleanValue(JSON.parse(text), clean, marks));
  } catch (error) {
    if (error instanceof SyntaxError) return clean(text);
    throw error;
  }
}

function cleanValue(value: unknown, clean: (text: string) => string, marks: Placeholders, key = ''): unknown {
  if (typeof value === 'string') {
    if (value === '') return value;
    if (freeTextKeys.has(key)) return marks.replace('text of a person', value);
    return guestNameKeys.has(key) ? marks.replace('name of a guest', value) : clean(value);
  }
  if (Array.isArray(value)) return value.map((one) => cleanValue(one, clean, marks, key));
  if (typeof value !== 'object' || value === null) return value;
  const isGuest = 'vmid' in value && 'kind' in value;
  const isRunEvent = 'type' in value && String(value.type).startsWith('run.');
  const cleanField = (name: string, one: unknown): unknown => {
    if (typeof one !== 'string') return cleanValue(one, clean, marks, name);
    if (isGuest && name === 'name') return marks.replace('name of a guest', one);
    if (name !== 'user' && !(isRunEvent && name === 'by')) return cleanValue(one, clean, marks, name);
    const [login = '', ...origin] = one.split(' from ');
    return [login === '' || isCommonLogin(login) ? login : marks.replace('login', login), ...origin.map(clean)].join(' from ');
  };
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [clean(name), cleanField(name, one)]));
}

/** Keys of the configuration whose words are harmless; of everything else only figures and switches are kept. */
const harmlessKeys = new Set([
  'drain',
  'reboot',
  'reboot_by',
  'reboot_by_node',
  'kernel_errors',
  'guests',
  'windows',
  'time_zone',
  'excluded_nodes',
  'limits',
  'deadlines',
  'attempts',
]);

function anonymiseConfig(config: Config, marks: Placeholders): unknown {
  const kept = Object.fromEntries(
    Object.entries(config).map(([key, value]) => [key, harmlessKeys.has(key) ? value : replaceStrings(value, marks)]),
  );
  // The policies of guests are harmless, but `patch` has their names, ssh logins and check commands.
  return { ...kept, guests: { ...config.guests, patch: replaceStrings(config.guests.patch, marks) } };
}

function replaceStrings(value: unknown, marks: Placeholders): unknown {
  if (typeof value === 'string') return value === '' ? value : marks.replace('value of the configuration', value);
  if (Array.isArray(value)) return value.map((one) => replaceStrings(one, marks));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, replaceStrings(one, marks)]));
}

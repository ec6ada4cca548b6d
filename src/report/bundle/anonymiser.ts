/**
 * Removes private data from the files of a run. Node names, VMIDs, versions and times stay, because they are harmless and needed to find
 * a bug. Each removed value is replaced by the same placeholder wherever it appears.
 */
import type { Config } from '../../config/schema.ts';
import { clusterHoldPath, nodeHoldPath } from '../../model/cluster/hold.ts';
import { secretPatterns } from '../../model/text/redact.ts';
import {
  proxmoxAccountPattern,
  domainLikeNamePattern,
  hostInUrlOrErrorPattern,
  isBuiltInLoginName,
  isWellKnownPublicHost,
  looksLikeHostname,
} from './private-names.ts';
import {
  collectPrivateValues,
  createPhraseRemover,
  createWordRemover,
  escapeRegExp,
  isUpdateCommandLog,
  type PrivateValueCategory,
} from './private-values.ts';
import { listRejectionReasons } from './rejection-reasons.ts';

/** The categories of private data. They appear in the placeholders and in the summary of what was removed. */
export type RedactionCategory =
  | 'configured secret'
  | 'password or token'
  | 'address'
  | 'e-mail address'
  | 'login'
  | 'user-written text'
  | PrivateValueCategory;

export interface RedactionCount {
  readonly what: RedactionCategory;
  readonly times: number;
  readonly different: number;
}

export interface Anonymiser {
  anonymiseFileName(name: string): string;
  anonymiseFile(name: string, text: string): string;
  /** Returns the configuration with all user-chosen strings replaced. */
  getAnonymisedConfig(): unknown;
  /** Counts the values that have been removed so far. */
  getRedactionCounts(): readonly RedactionCount[];
}

type Files = Readonly<Record<string, string>>;

/**
 * Creates an anonymiser for the files of one run.
 *
 * @param files - All files by name, because a value that is recognised in one file is removed from the others too.
 * @param redact - Replaces the secrets of the configuration with `[secret]`.
 */
export function createAnonymiser(files: Files, config: Config, redact: (text: string) => string): Anonymiser {
  const placeholders = new Placeholders();
  const values = collectPrivateValues(files, config);
  const removeWords = createWordRemover(values, (category, value) => placeholders.replace(category, value));
  const steps: readonly ((text: string) => string)[] = [
    createRunReasonRemover(files, redact, placeholders),
    createPhraseRemover(values, (category, value) => placeholders.replace(category, value)),
    // Names and addresses are escaped in the regular expressions of silences.
    (text) => text.replaceAll(/\\{1,8}(?=[.-])/g, ''),
    createHoldTextRemover(files, listHoldPaths(config), placeholders),
    createRejectionReasonRemover(files, placeholders),
    (text) => redact(text).replaceAll('[secret]', () => placeholders.replace('configured secret', '')),
    (text) => removeGuestNames(text, placeholders),
    (text) => removePrivatePatterns(text, placeholders),
    createHostRemover(files, config, placeholders),
    createLoginRemover(files, placeholders),
    removeWords,
  ];
  const clean = (text: string) => steps.reduce((result, step) => step(result), text);
  return {
    anonymiseFileName: (name) => (name.endsWith('.log') ? removeWords(removeGuestNames(name, placeholders)) : name),
    anonymiseFile: (name, text) => {
      if (isUpdateCommandLog(name)) return `${placeholders.replace('program output', text)}\n`;
      return /\.jsonl?$/.test(name) ? cleanJson(text, clean, placeholders, name.endsWith('l')) : clean(text);
    },
    getAnonymisedConfig: () =>
      cleanKeysAndValues(anonymiseConfig(config, placeholders), (text) => removeWords(removePrivatePatterns(text, placeholders))),
    getRedactionCounts: () => placeholders.taken,
  };
}

/** Gives each distinct value its own numbered placeholder, so that a reader can still follow one guest or host through the files. */
class Placeholders {
  readonly #marks = new Map<string, string>();
  readonly #times = new Map<RedactionCategory, number>();
  readonly #different = new Map<RedactionCategory, number>();

  replace(category: RedactionCategory, value: string): string {
    this.#times.set(category, (this.#times.get(category) ?? 0) + 1);
    const key = `${category} ${value}`;
    const known = this.#marks.get(key);
    if (known !== undefined) return known;
    const number = (this.#different.get(category) ?? 0) + 1;
    this.#different.set(category, number);
    const placeholder = `[${category} ${number}]`;
    this.#marks.set(key, placeholder);
    return placeholder;
  }

  get taken(): readonly RedactionCount[] {
    return [...this.#times].map(([category, times]) => ({ what: category, times, different: this.#different.get(category) ?? 0 }));
  }
}

/** Lists the paths of all hold files, which block patching while they exist. Guests and other machines may configure their own paths. */
function listHoldPaths({ hold_paths, guests, machines }: Config): readonly string[] {
  const settings = [...Object.values(guests.patch), ...Object.values(machines)];
  const ownPaths = settings.flatMap((entry) => (typeof entry === 'object' && 'hold_paths' in entry ? (entry.hold_paths ?? []) : []));
  return [nodeHoldPath, clusterHoldPath, ...hold_paths, ...ownPaths];
}

/**
 * Creates a function that removes the quoted contents of hold files, which administrators write to block patching. The contents are found
 * in the run's JSON files, where they extend from the hold file's path to the end of the JSON string.
 */
function createHoldTextRemover(
  files: Readonly<Record<string, string>>,
  paths: readonly string[],
  placeholders: Placeholders,
): (text: string) => string {
  // The pattern accepts "in it" after the path, because runs stored by proxroll 0.3.0 use that wording.
  const pathPrefix = `(?:${paths.map(escapeRegExp).join('|')})(?:\\s+(?:says|exists|in\\s+it))?:`;
  const values = new RegExp(`${pathPrefix} ((?:[^"\\\\]|\\\\.)+)"`, 'g');
  const quoted = Object.entries(files).flatMap(([name, text]) =>
    /\.jsonl?$/.test(name) ? [...text.matchAll(values)].map(([, value]) => JSON.parse(`"${value ?? ''}"`) as string) : [],
  );
  const texts = [...new Set(quoted.map(collapseWhitespace))].filter((text) => text !== '').sort((a, b) => b.length - a.length);
  if (texts.length === 0) return (text) => text;
  // Text reports wrap long lines, so a space may have become any white space.
  const holdText = new RegExp(`(${pathPrefix}\\s+)(${texts.map((text) => escapeRegExp(text).replaceAll(' ', '\\s+')).join('|')})`, 'g');
  return (text) =>
    text.replaceAll(
      holdText,
      (_, head: string, words: string) => head + placeholders.replace('user-written text', collapseWhitespace(words)),
    );
}

/** A reason may be an ordinary word, so it is removed only as a whole field, in parentheses, or after a colon. */
function createRejectionReasonRemover(files: Files, placeholders: Placeholders): (text: string) => string {
  const reasons = listRejectionReasons(files)
    .map(collapseWhitespace)
    .filter((text) => text !== '')
    .sort((a, b) => b.length - a.length);
  if (reasons.length === 0) return (text) => text;
  const anyReason = reasons.map((text) => escapeRegExp(text).replaceAll(' ', '\\s+')).join('|');
  const pattern = new RegExp(`(?<=^|\\(|:\\s{1,40})(?:${anyReason})(?!\\w)`, 'g');
  return (text) => text.replaceAll(pattern, (words) => placeholders.replace('user-written text', collapseWhitespace(words)));
}

/** Removes the reasons for the run and its approval from the text report, which may have wrapped them anywhere and has masked their secrets. */
function createRunReasonRemover(files: Files, redact: (text: string) => string, placeholders: Placeholders): (text: string) => string {
  const reasons = Array.from(
    (files['journal.jsonl'] ?? '').matchAll(/"reason":("(?:[^"\\]|\\.){1,1200}")/g),
    ([, quoted = '""']) => JSON.parse(quoted) as string,
  );
  const spellings = [...new Set(reasons.flatMap((reason) => [reason, redact(reason)]))].sort((a, b) => b.length - a.length);
  const patterns = spellings.map((reason) => [reason, Array.from(reason.replaceAll(/\s/g, ''), escapeRegExp).join('\\s*')] as const);
  return (text) =>
    text.includes('reason:')
      ? patterns.reduce(
          (result, [reason, pattern]) =>
            result.replaceAll(new RegExp(`(?<=\\breason:\\s+)${pattern}`, 'g'), () => placeholders.replace('user-written text', reason)),
          text,
        )
      : text;
}

function collapseWhitespace(text: string): string {
  return text.trim().replace(/\s+/g, ' ');
}

/**
 * Removes guest names, which reveal what a cluster is used for. VMIDs are harmless and are kept. Guest names appear in titles, in the
 * command lines of hooks, and in log file names such as `upgrade-ct-110-dns1.log`.
 */
function removeGuestNames(text: string, placeholders: Placeholders): string {
  return text
    .replaceAll(
      /\b((?:vm|ct)\s+\d{3,9}\s+\()([^()"\\]+)(?=\))/g,
      (_, head: string, name: string) => head + placeholders.replace('guest name', name),
    )
    .replaceAll(/(?<=\bPROXROLL_NAME=)\S+(?=\s+PROXROLL_VMID=)/g, (name) => placeholders.replace('guest name', name))
    .replaceAll(/\b([a-z]{1,20}-(?:vm|ct)-\d{3,9})-([A-Za-z0-9.-]{1,255})\.log\b/g, (_, head: string, name: string) => {
      placeholders.replace('guest name', name);
      return `${head}.log`;
    });
}

/** Removes the hosts in the configuration, the hosts named by URLs and network errors, and anything else that ends like a domain. */
function createHostRemover(files: Files, config: Config, placeholders: Placeholders): (text: string) => string {
  const configured = new Set(JSON.stringify(config).toLowerCase().match(domainLikeNamePattern));
  const named = new Set(Object.values(files).flatMap((text) => text.toLowerCase().match(hostInUrlOrErrorPattern) ?? []));
  const replace = (text: string, pattern: RegExp, isHost: (name: string) => boolean) =>
    text.replaceAll(pattern, (found) => {
      const name = found.toLowerCase();
      return configured.has(name) || (isHost(name) && !isWellKnownPublicHost(name)) ? placeholders.replace('address', name) : found;
    });
  return (text) =>
    replace(
      replace(text, hostInUrlOrErrorPattern, () => true),
      domainLikeNamePattern,
      (name) => named.has(name) || looksLikeHostname(name),
    );
}

/** Removes Proxmox VE accounts and the names of the people who approved, started, paused or resumed the run. */
function createLoginRemover(files: Files, placeholders: Placeholders): (text: string) => string {
  const callers = [...(files['journal.jsonl'] ?? '').matchAll(/(?:"type":"run\.[a-z]+"|"approval":\{).*?"by":("(?:[^"\\]|\\.){1,1000}")/g)];
  const logins = callers.map(([, quoted = '""']) =>
    quoted
      .slice(1, -1)
      .replace(/ from \S+$/, '')
      .replaceAll(/\\(.)/g, '$1'),
  );
  const known = [...new Set(logins)].filter((login) => !isBuiltInLoginName(login)).map(escapeRegExp);
  // A login name may be an ordinary word, so it is only removed after the word "by".
  const caller = new RegExp(`(?<=\\bby:?\\s{1,40})(?:${known.join('|')})(?![\\w@])`, 'g');
  const placeholder = (login: string) => placeholders.replace('login', login);
  return (text) => (known.length === 0 ? text : text.replaceAll(caller, placeholder)).replaceAll(proxmoxAccountPattern, placeholder);
}

/** These patterns match secrets, e-mail addresses and IP addresses anywhere in a text. */
const privatePatterns: readonly (readonly [what: RedactionCategory, shape: RegExp])[] = [
  ...secretPatterns.map((pattern): readonly [RedactionCategory, RegExp] => ['password or token', pattern]),
  // A long mix of upper case, lower case and digits is probably a token. Our versions, hashes, ids and times do not match.
  [
    'password or token',
    /(?<![\w.+~-])(?=[A-Za-z0-9_+/=-]{0,200}[A-Z])(?=[A-Za-z0-9_+/=-]{0,200}[a-z])(?=[A-Za-z0-9_+/=-]{0,200}\d)[A-Za-z0-9_+/=]{20,}(?![\w.])/g,
  ],
  // Check results quote the text that a user wrote into a hold file, so that text has to be removed too.
  ['user-written text', /(?<=\/hold(?: says| exists| in it)?: )(?!\[)[^"\\\n]+/g],
  ['e-mail address', /(?<![\w.+-])[\w.+-]+@[\w-]+(?:\.[\w-]+)+/g],
  ['address', /\b(?:\d{1,3}\.){3}\d{1,3}\b/g],
  ['address', /\b(?:[0-9a-f]{1,4}:){4,7}[0-9a-f]{1,4}\b|\b(?:[0-9a-f]{1,4}:){1,6}:(?:[0-9a-f]{1,4}:?){0,6}[0-9a-f]{1,4}\b/gi],
];

function removePrivatePatterns(text: string, placeholders: Placeholders): string {
  return privatePatterns.reduce(
    (result, [category, pattern]) => result.replaceAll(pattern, (found) => placeholders.replace(category, found)),
    text,
  );
}

/** JSON fields with these names contain text that a user wrote. */
const freeTextKeys = new Set(['text', 'comment', 'description', 'notes']);
const guestNameKeys = new Set(['tags', 'configuredName']);

/** Anonymises a JSON or JSON Lines file. Anything that does not parse is treated as plain text. */
function cleanJson(text: string, clean: (text: string) => string, placeholders: Placeholders, perLine: boolean): string {
  if (perLine)
    return text
      .split('\n')
      .map((line) => (line === '' ? line : cleanJson(line, clean, placeholders, false)))
      .join('\n');
  try {
    return JSON.stringify(cleanValue(JSON.parse(text), clean, placeholders));
  } catch (error) {
    if (error instanceof SyntaxError) return clean(text);
    throw error;
  }
}

function cleanValue(value: unknown, clean: (text: string) => string, placeholders: Placeholders, key = ''): unknown {
  if (typeof value === 'string') {
    if (value === '' || key === 'type' || key === 'kind') return value;
    if (key === 'output') return placeholders.replace('program output', value);
    // A short password could be guessed from the hash of its command.
    if (/sha256$/i.test(key)) return placeholders.replace('configuration value', value);
    if (freeTextKeys.has(key)) return placeholders.replace('user-written text', value);
    return guestNameKeys.has(key) ? placeholders.replace('guest name', value) : clean(value);
  }
  if (Array.isArray(value)) return value.map((item) => cleanValue(item, clean, placeholders, key));
  if (typeof value !== 'object' || value === null) return value;
  const isGuest = 'kind' in value && ('vmid' in value || value.kind === 'guest');
  const isDecision = ('type' in value && String(value.type).startsWith('run.')) || key === 'approval' || key === 'handover';
  const isAcceptance = key === 'accepted';
  const isRejection = 'package' in value && 'reason' in value;
  const cleanField = (name: string, item: unknown): unknown => {
    if (typeof item !== 'string') return cleanValue(item, clean, placeholders, name);
    if (isGuest && name === 'name') return placeholders.replace('guest name', item);
    if (isDecision && name === 'reason') return placeholders.replace('user-written text', item);
    if (name !== 'user' && !((isDecision || isAcceptance || isRejection) && name === 'by'))
      return cleanValue(item, clean, placeholders, name);
    const [login = '', ...origin] = item.split(' from ');
    return [login === '' || isBuiltInLoginName(login) ? login : placeholders.replace('login', login), ...origin.map(clean)].join(' from ');
  };
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [clean(name), cleanField(name, item)]));
}

/** The values of these configuration keys are not private. Under all other keys, only numbers and booleans are kept. */
const harmlessKeys = new Set([
  'drain',
  'reboot',
  'reboot_by',
  'kernel_errors',
  'guests',
  'windows',
  'time_zone',
  'nodes',
  'limits',
  'deadlines',
  'attempts',
]);

function anonymiseConfig(config: Config, placeholders: Placeholders): unknown {
  const anonymised = Object.fromEntries(
    Object.entries(config).map(([key, value]) => [key, harmlessKeys.has(key) ? value : replaceStrings(value, placeholders)]),
  );
  // The guest policies are not private, but `patch` and `canaries` contain guest names, SSH logins and check commands.
  const named = {
    patch: replaceStrings(config.guests.patch, placeholders),
    canaries: replaceStrings(config.guests.canaries, placeholders),
  };
  return { ...anonymised, guests: { ...config.guests, ...named } };
}

function replaceStrings(value: unknown, placeholders: Placeholders): unknown {
  if (typeof value === 'string') return value === '' ? value : placeholders.replace('configuration value', value);
  if (Array.isArray(value)) return value.map((item) => replaceStrings(item, placeholders));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, replaceStrings(item, placeholders)]));
}

/** Cleans the keys too, because they include the names of machines, hooks and tags, and the MAC addresses of devices. */
function cleanKeysAndValues(value: unknown, clean: (text: string) => string): unknown {
  if (typeof value === 'string') return clean(value);
  if (Array.isArray(value)) return value.map((item) => cleanKeysAndValues(item, clean));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [clean(key), cleanKeysAndValues(item, clean)]));
}

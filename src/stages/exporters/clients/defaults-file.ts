/**
 * Reads and writes ARGS in files such as `/etc/default/prometheus-node-exporter`, and changes only the given flags. The rules are systemd's: `man
 * systemd.exec` (EnvironmentFile), `man systemd.service` (command lines), env-file.c and extract-word.c.
 */

/** By name without dashes. */
export type ExporterFlags = Readonly<Record<string, string>>;

/** An exporter may listen on several addresses. Other flags may occur once. */
const repeatableFlags: readonly string[] = ['web.listen-address'];

/** A value, a flag or a word. */
interface Token {
  /** Without its quotes. */
  readonly value: string;
  /** With them. */
  readonly from: number;
  readonly to: number;
}

/** @returns the same text if nothing is to change */
export function setFlagsInDefaultsFile(text: string, flags: ExporterFlags): string {
  const found = findArgsAssignment(text);
  const before = found?.value ?? '';
  const after = Object.entries(flags).reduce((value, [name, wanted]) => setFlag(value, name, wanted), before);
  if (after === before) return text;
  if (found !== undefined) return `${text.slice(0, found.from)}${quoteValue(after)}${text.slice(found.to)}`;
  return `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}ARGS=${quoteValue(after)}\n`;
}

/** @returns the value that counts */
export function getFlagFromDefaultsFile(text: string, name: string): string | undefined {
  return findFlags(getArgsFromDefaultsFile(text), name).at(-1)?.value;
}

/** Without its quotes. */
export function getArgsFromDefaultsFile(text: string): string {
  return findArgsAssignment(text)?.value ?? '';
}

function setFlag(args: string, name: string, wanted: string): string {
  const there = findFlags(args, name);
  if ((there.length === 1 || repeatableFlags.includes(name)) && there.some(({ value }) => value === wanted)) return args;
  const [first, ...others] = there;
  const word = `--${name}=${/^[\w./:[\]-]+$/.test(wanted) ? wanted : `"${wanted.replace(/["\\]/g, '\\$&')}"`}`;
  if (first === undefined) return args.trim() === '' ? word : `${trimTrailingBlanks(args)} ${word}`;
  // From the end, so that earlier positions stay valid. Programs refuse some flags that occur twice.
  const once = [...others].reverse().reduce((rest, { from, to }) => `${trimTrailingBlanks(rest.slice(0, from))}${rest.slice(to)}`, args);
  return `${once.slice(0, first.from)}${word}${once.slice(first.to)}`;
}

/** An escaped blank belongs to the last word. */
function trimTrailingBlanks(args: string): string {
  return args.slice(0, splitWords(args).at(-1)?.to ?? 0);
}

/** `--name=value`, `--name value`, or with one dash. */
function findFlags(args: string, name: string): readonly Token[] {
  const words = splitWords(args);
  return words.flatMap(({ value, from, to }, at) => {
    const bare = value.replace(/^--?/, '');
    if (bare === value) return [];
    if (bare.startsWith(`${name}=`)) return [{ value: bare.slice(name.length + 1), from, to }];
    const next = words[at + 1];
    return bare === name ? [{ value: next?.value ?? '', from, to: next?.to ?? to }] : [];
  });
}

const wordPattern = /(?:\\[^]|"(?:\\[^]|[^"\\])*(?:"|$)|'(?:\\[^]|[^'\\])*(?:'|$)|[^\s"'\\]|\\$)+/g;

function splitWords(args: string): readonly Token[] {
  return [...args.matchAll(wordPattern)].map(({ 0: raw, index }) => {
    const value = raw.replace(/\\([^])|["']/g, (_whole, escaped: string | undefined) => escaped ?? '');
    return { value, from: index, to: index + raw.length };
  });
}

/** These four characters have a meaning in double quotes. */
function quoteValue(value: string): string {
  return `"${value.replace(/["\\$`]/g, '\\$&')}"`;
}

/** The last assignment of ARGS counts. */
function findArgsAssignment(text: string): Token | undefined {
  let found: Token | undefined;
  for (let at = 0; at < text.length;) {
    const [line = ''] = /^[^\n]*/.exec(text.slice(at)) ?? [];
    const equals = /^\s*[#;]/.test(line) ? -1 : line.indexOf('=');
    if (equals === -1) {
      at += line.length + 1;
      continue;
    }
    const one = parseValue(text, at + equals + 1);
    if (line.slice(0, equals).trim() === 'ARGS') found = one;
    at = one.to + 1;
  }
  return found;
}

/** A value may span several lines, in quotes or with a backslash. A quote opens only at the beginning or after another quoted part. */
function parseValue(text: string, start: number): Token {
  let value = '';
  /** The open quote. */
  let within: 'nothing' | 'word' | '"' | "'" = 'nothing';
  /** Blanks at the end count only if they are quoted or escaped. */
  let kept = 0;
  let at = start;
  for (; at < text.length; at++) {
    const one = text.charAt(at);
    const isOpen = within === '"' || within === "'";
    if (!isOpen && one === '\n') break;
    if (one === within) {
      within = 'nothing';
      kept = value.length;
    } else if (within === 'nothing' && (one === '"' || one === "'")) within = one;
    else if (one === '\\' && within !== "'") {
      const next = text.charAt(++at);
      if (next !== '\n') value += isOpen && !/["\\$`]/.test(next) ? one + next : next;
      if (!isOpen) within = 'word';
      kept = value.length;
    } else if (within !== 'nothing' || !/\s/.test(one)) {
      value += one;
      if (!isOpen) within = 'word';
    }
  }
  return { value: value.slice(0, kept) + value.slice(kept).trimEnd(), from: start, to: at };
}

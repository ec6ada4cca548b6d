/**
 * Reads and edits `ARGS` in files such as `/etc/default/prometheus-node-exporter`, changing only the given flags. The syntax is systemd's:
 * see `man systemd.exec` (EnvironmentFile), `man systemd.service` (command lines), env-file.c and extract-word.c.
 */

/** Maps an exporter's command-line flags, named without the leading dashes, to their values. */
export type ExporterFlags = Readonly<Record<string, string>>;

/** These flags may be given more than once, because an exporter can listen on several addresses. Any other flag may occur only once. */
const repeatableFlags: readonly string[] = ['web.listen-address'];

/** A token is a variable's value, a flag or a single word, together with its position in the text. */
interface Token {
  /** The token's text without its quotes. */
  readonly value: string;
  /** `from` and `to` are the token's start and end offsets in the parsed text, including its quotes. */
  readonly from: number;
  readonly to: number;
}

/**
 * Sets the given flags in the `ARGS` variable of a defaults file. The text is returned unchanged if the flags already have these values.
 */
export function setFlagsInDefaultsFile(text: string, flags: ExporterFlags): string {
  const assignment = findArgsAssignment(text);
  const before = assignment?.value ?? '';
  const after = Object.entries(flags).reduce((value, [name, wanted]) => setFlag(value, name, wanted), before);
  if (after === before) return text;
  if (assignment !== undefined) return `${text.slice(0, assignment.from)}${quoteValue(after)}${text.slice(assignment.to)}`;
  return `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}ARGS=${quoteValue(after)}\n`;
}

/** If the flag occurs several times, the last value is returned. */
export function getFlagFromDefaultsFile(text: string, name: string): string | undefined {
  return findFlags(getArgsFromDefaultsFile(text), name).at(-1)?.value;
}

/** Returns the value of `ARGS` without its quotes. */
export function getArgsFromDefaultsFile(text: string): string {
  return findArgsAssignment(text)?.value ?? '';
}

function setFlag(args: string, name: string, wanted: string): string {
  const existing = findFlags(args, name);
  if ((existing.length === 1 || repeatableFlags.includes(name)) && existing.some(({ value }) => value === wanted)) return args;
  const [first, ...others] = existing;
  const argument = `--${name}=${/^[\w./:[\]-]+$/.test(wanted) ? wanted : `"${wanted.replace(/["\\]/g, '\\$&')}"`}`;
  if (first === undefined) return args.trim() === '' ? argument : `${trimTrailingBlanks(args)} ${argument}`;
  // Repeated occurrences of the flag are removed, because exporters reject most repeated flags. They are removed from last to first, so
  // that the offsets of the earlier ones stay valid.
  const deduplicated = [...others]
    .reverse()
    .reduce((rest, { from, to }) => `${trimTrailingBlanks(rest.slice(0, from))}${rest.slice(to)}`, args);
  return `${deduplicated.slice(0, first.from)}${argument}${deduplicated.slice(first.to)}`;
}

/** Removes the whitespace after the last word. `trimEnd` would also remove an escaped space, which belongs to that word. */
function trimTrailingBlanks(args: string): string {
  return args.slice(0, splitWords(args).at(-1)?.to ?? 0);
}

/** Recognizes `--name=value` and `--name value`, with one or two dashes. */
function findFlags(args: string, name: string): readonly Token[] {
  const words = splitWords(args);
  return words.flatMap(({ value, from, to }, index) => {
    const bare = value.replace(/^--?/, '');
    if (bare === value) return [];
    if (bare.startsWith(`${name}=`)) return [{ value: bare.slice(name.length + 1), from, to }];
    const next = words[index + 1];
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

/** Wraps a value in double quotes and escapes the four characters that are special there. */
function quoteValue(value: string): string {
  return `"${value.replace(/["\\$`]/g, '\\$&')}"`;
}

/** If `ARGS` is assigned several times, the last assignment wins. */
function findArgsAssignment(text: string): Token | undefined {
  let assignment: Token | undefined;
  for (let position = 0; position < text.length;) {
    const [line = ''] = /^[^\n]*/.exec(text.slice(position)) ?? [];
    const equals = /^\s*[#;]/.test(line) ? -1 : line.indexOf('=');
    if (equals === -1) {
      position += line.length + 1;
      continue;
    }
    const token = parseValue(text, position + equals + 1);
    if (line.slice(0, equals).trim() === 'ARGS') assignment = token;
    position = token.to + 1;
  }
  return assignment;
}

/**
 * Parses the value of a variable assignment. The value may span several lines, either inside quotes or after a backslash. A quote character
 * starts a quoted part only at the beginning of the value or directly after another quoted part.
 */
function parseValue(text: string, start: number): Token {
  let value = '';
  /** Whether the parser is inside quotes, inside an unquoted word, or neither. */
  let within: 'nothing' | 'word' | '"' | "'" = 'nothing';
  /** The length of `value` up to its last quoted or escaped character. Trailing whitespace is trimmed only after this point. */
  let kept = 0;
  let position = start;
  for (; position < text.length; position++) {
    const char = text.charAt(position);
    const isOpen = within === '"' || within === "'";
    if (!isOpen && char === '\n') break;
    if (char === within) {
      within = 'nothing';
      kept = value.length;
    } else if (within === 'nothing' && (char === '"' || char === "'")) within = char;
    else if (char === '\\' && within !== "'") {
      const next = text.charAt(++position);
      if (next !== '\n') value += isOpen && !/["\\$`]/.test(next) ? char + next : next;
      if (!isOpen) within = 'word';
      kept = value.length;
    } else if (within !== 'nothing' || !/\s/.test(char)) {
      value += char;
      if (!isOpen) within = 'word';
    }
  }
  return { value: value.slice(0, kept) + value.slice(kept).trimEnd(), from: start, to: position };
}

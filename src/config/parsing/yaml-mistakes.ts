/** Finds YAML syntax errors, and text that YAML reads differently than its author intended. Follow-on errors are left out. */
import { isMap, isPair, isScalar, Scalar, visit, type Document, type LineCounter, type YAMLError } from 'yaml';
import { normalizeExporterName } from '../sections/exporters.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';

interface SyntaxProblem {
  readonly line: number;
  readonly column: number;
  readonly what: string;
}

export interface YamlProblemAtOffset {
  /** The character offset in the text. */
  readonly at: number;
  readonly what: string;
}

/** These parser errors are usually caused by an earlier mistake. */
const followOnErrorCodes: ReadonlySet<string> = new Set(['UNEXPECTED_TOKEN', 'MULTILINE_IMPLICIT_KEY', 'MISSING_CHAR']);

/** Finds a Markdown code fence, which users copy along with an example from a web page or a chat. */
export function findMarkdownFence(text: string): SyntaxProblem | undefined {
  const line = text.split('\n').findIndex((candidate) => /^ {0,3}```/.test(candidate));
  const what = 'a Markdown fence (```) is not part of the file: remove both the opening and the closing fence';
  return line < 0 ? undefined : { line: line + 1, column: 1, what };
}

export function listYamlSyntaxProblems(text: string, document: Document, lines: LineCounter): readonly SyntaxProblem[] {
  const errors = [...document.errors, ...document.warnings];
  const rows = text.split('\n');
  const found = errors.map(({ code, message, pos: [offset] }) => {
    const opened = message.startsWith('Missing closing') ? findLastQuoteOffset(document) : undefined;
    const { line, col: column } = lines.linePos(opened ?? offset);
    const row = rows[line - 1] ?? '';
    const isTab = /^ *\t/.test(row);
    const what = isTab ? 'YAML cannot be indented with tabs: use spaces' : describeParserError(code, message, row, text.slice(0, offset));
    return { line, column: isTab ? 1 : column, code, isTab, what };
  });
  const tab = found.find(({ isTab }) => isTab);
  const indentationProblem = tab === undefined ? findIndentationProblem(errors[0], rows, lines) : undefined;
  if (indentationProblem !== undefined) return [indentationProblem];
  const firstByLine = new Map([...found].reverse().map((mistake) => [mistake.line, mistake]));
  return found.filter((mistake, index) =>
    tab !== undefined && mistake.line >= tab.line
      ? mistake.isTab && firstByLine.get(mistake.line) === mistake
      : index === 0 || !followOnErrorCodes.has(mistake.code),
  );
}

function findIndentationProblem(error: YAMLError | undefined, rows: readonly string[], lines: LineCounter): SyntaxProblem | undefined {
  if (error === undefined) return undefined;
  const { line, col: column } = lines.linePos(error.pos[0]);
  const indentOf = (row = '') => row.search(/\S|$/);
  const [row, below] = [rows[line - 1], rows[line]];
  if (/^Nested mappings/.test(error.message) && indentOf(below) > indentOf(row))
    return { line, column, what: 'the next line is indented too far: align it with this line' };
  return column <= indentOf(row) + 1 && /^(All mapping items|A block sequence|Unexpected scalar at node end)/.test(error.message)
    ? { line, column, what: 'this line is not indented like the other lines of its block' }
    : undefined;
}

/** Returns the offset of the last quoted value. An unclosed quote is always the last one, because it extends to the end of the file. */
function findLastQuoteOffset(document: Document): number | undefined {
  let found: number | undefined;
  visit(document, { Scalar: (_key, { type, range }) => void (type?.startsWith('QUOTE') === true && (found = range?.[0])) });
  return found;
}

function describeParserError(code: string, message: string, row: string, before: string): string {
  if (code === 'MULTIPLE_DOCS') return 'a second YAML document starts here, but the file may contain only one';
  if (/^(Nested mappings|Block collections)/.test(message) && /\bupdate: +recipe: /.test(row)) return 'remove the space after "recipe:"';
  if (message.startsWith('Nested mappings'))
    return /: [^:]*[,;] *[\w-]+: /.test(row)
      ? 'put each key on its own line, without a comma'
      : 'there are two colons in this line: put the value in quotes, or the keys in { }';
  if (message.startsWith('Block collections are not allowed within flow'))
    return 'a comma is missing before this entry: separate entries with commas';
  if (message.startsWith('Missing closing')) return 'the closing quote is missing';
  if (message.startsWith('Unexpected scalar at node end') && /['"]/.test(before.slice(-1)))
    return 'there is text after the closing quote: remove it, or put the whole text in the other kind of quotes';
  const [, bracket] = /^Flow .* end with a ([\]}])$/.exec(message) ?? [];
  if (bracket !== undefined) return `a ${bracket === ']' ? '[' : '{'} above is not closed: its ${bracket} is missing here`;
  const mark = message.startsWith('Alias cannot be') ? '*' : /^Plain value cannot start with .* (\S)$/.exec(message)?.[1];
  return mark === undefined
    ? `is not valid YAML: ${stripSourceFromYamlError(message)}`
    : `a value that begins with ${mark} must be in quotes`;
}

/** Removes the excerpt of the file from a YAML parser error, because the excerpt could contain a secret. */
export function stripSourceFromYamlError(message: string): string {
  return (message.split('\n')[0] ?? '').replace(/(token in YAML stream|before the alias\)|Unresolved tag|extra characters): .*$/, '$1');
}

/** Finds keys that appear twice, even in different spellings. YAML would silently use only the last one. */
export function findDuplicateYamlKeys(document: Document, lines: LineCounter): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Map: (_key, { items }, ancestors) => {
      const group = ancestors.filter(isPair).at(-1)?.key;
      const isExporter = isScalar(group) && group.value === 'exporters';
      const seen = new Map<string, (typeof items)[number]>();
      for (const pair of items) {
        if (!isScalar(pair.key)) continue;
        const name = String(pair.key.value).normalize('NFC');
        const canonicalKey = isExporter ? normalizeExporterName(name) : `${parseVmidReference(name) ?? name}`;
        const first = seen.get(canonicalKey);
        seen.set(canonicalKey, first ?? pair);
        if (first === undefined) continue;
        const [from = 0, at = 0] = [first.key, pair.key].map((key) => (key as Scalar).range?.[0]);
        const what = isMap(first.value) && isMap(pair.value) ? 'merge them, or rename one of them' : 'remove one of them';
        found.push({ at, what: `${name} is defined twice (lines ${lines.linePos(from).line} and ${lines.linePos(at).line}): ${what}` });
      }
    },
  });
  return found;
}

/**
 * Reports keys that result from a typo, such as `two` in `{ to: one, two }` or `110:dns1` in `{ 110:dns1 }`. The keys are also removed from
 * the document, so that schema validation does not report them a second time.
 */
export function removeYamlKeysCausedByTypos(document: Document): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Map: (_key, map) => {
      if (map.flow !== true) return;
      const joined = map.items.filter(({ key, value }) => value === null && isScalar(key) && /^[^\s/:]+:[^\s/:]+$/.test(String(key.value)));
      for (const { key } of joined) {
        const { value, range } = key as Scalar<string>;
        found.push({ at: range?.[0] ?? 0, what: `put a space after the colon: ${value.replace(':', ': ')}` });
      }
      const removed = new Set(joined);
      map.items = map.items.filter((item) => !removed.has(item));
      const isAlone = (at: number): boolean => at > 0 && map.items[at]?.value === null;
      map.items.forEach(({ key }, at) => {
        const before = map.items[at - 1]?.key;
        if (!isAlone(at) || isAlone(at - 1) || !isScalar(key) || !isScalar(before)) return;
        const what = `a comma ends the value of ${String(before.value)}: put a list of values in [ ], or quote a value that contains a comma`;
        found.push({ at: key.range?.[0] ?? 0, what });
      });
      map.items = map.items.filter((_, at) => !isAlone(at));
    },
  });
  return found;
}

/** Finds numbers such as `1.000`, which means one in YAML but a thousand in much of Europe. */
export function findAmbiguousYamlNumbers(document: Document): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Scalar: (_key, { value, source = '', range }) => {
      if (typeof value === 'number' && /^\d{1,3}(\.\d{3})+$/.test(source))
        found.push({
          at: range?.[0] ?? 0,
          what: `${source} could be ${value} or ${source.replaceAll('.', '')}: write the number without a dot`,
        });
    },
  });
  return found;
}

/**
 * Appends a hint if the line has a typo that is easy to overlook.
 *
 * @param wholeRow The line of the file that the problem is in.
 */
export function appendYamlTypoHint(what: string, wholeRow = ''): string {
  // One line can have thousands of problems, so searching all of it for each would take quadratic time.
  const row = wholeRow.slice(0, 1000);
  const isWithoutSpace = /^[ -]*([A-Za-z_]\w*|[1-9]\d{2,8}):[^\s/:]+( |$)(?!.*: )/.test(row);
  const hint = describeLookalikeCharacter(row) ?? (isWithoutSpace ? 'put a space after the colon' : undefined);
  return hint === undefined ? what : `${what}; ${hint}`;
}

/** Finds a character that looks like ordinary punctuation or a space, but that YAML treats as a letter. */
function describeLookalikeCharacter(row: string): string | undefined {
  if (/^[^'"#]*\uff1a/.test(row)) return 'this line has a full-width colon (U+FF1A): type a plain one and a space instead';
  if (/^([^'"#]*[\s:,[{])?[\u2018-\u201e]/.test(row)) return 'this line has curly quotes: type " or \' instead';
  const [blank] = /[\u00a0\u1680\u2000-\u200b\u2028\u2029\u202f\u205f\u3000\ufeff]/.exec(row) ?? [];
  const code = blank?.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0');
  return code === undefined ? undefined : `this line has a special space (U+${code}): type a plain one instead`;
}

export function findCurlyQuotedScalars(document: Document): readonly YamlProblemAtOffset[] {
  const found: YamlProblemAtOffset[] = [];
  visit(document, {
    Scalar: (_key, { value, type, range }) => {
      if (typeof value !== 'string') return;
      const isCurly =
        type === Scalar.PLAIN && /^[\u201c-\u201e\u2018-\u201a\u00ab\u00bb].*[\u201c\u201d\u2018\u2019\u00ab\u00bb]$/u.test(value);
      if (isCurly) found.push({ at: range?.[0] ?? 0, what: 'this has curly quotes: type " or \' instead' });
    },
  });
  return found;
}

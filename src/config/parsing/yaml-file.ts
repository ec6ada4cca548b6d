/** Parses hand-written YAML, and keeps track of where each key and each problem is in the text. */
import {
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  Scalar,
  visit,
  type Document,
  type Node,
  type Pair,
  type YAMLMap,
} from 'yaml';
import { findTextEncodingProblem } from '../../model/text/encoding.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';
import {
  findMarkdownFence,
  findCurlyQuotedScalars,
  findDuplicateYamlKeys,
  appendYamlTypoHint,
  stripSourceFromYamlError,
  listYamlSyntaxProblems,
  type YamlProblemAtOffset,
} from './yaml-mistakes.ts';
import { findOversizedYaml } from './size-limits.ts';

/** Lines and columns are counted from 1. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** A problem in a YAML file. If it has no line and column, it applies to the whole file. */
export interface YamlProblem extends Partial<TextPosition> {
  readonly what: string;
}

export interface ParsedYaml {
  readonly value: unknown;
  /** Non-fatal problems that were found while the file was parsed. */
  readonly problems: readonly YamlProblem[];
  /** Returns the position of the key or value at this path, or of its closest ancestor that is in the file. */
  findPosition(path: readonly PropertyKey[], at: 'key' | 'value'): TextPosition;
}

/**
 * Parses YAML text and records the position of each key and value. For invalid YAML, the result contains only `problems`.
 *
 * @param adjust A callback that may change the syntax tree before the tree is converted to values.
 */
export function parseYamlWithPositions(
  text: string,
  adjust: (document: Document) => readonly YamlProblemAtOffset[],
  maxTokens = Infinity,
): ParsedYaml | { readonly problems: readonly YamlProblem[] } {
  const problem = findEncodingProblem(text) ?? findMarkdownFence(text) ?? findOversizedYaml(text, maxTokens);
  if (problem !== undefined) return { problems: [problem] };
  const rows = text.split('\n');
  const addHint = ({ line = 0, what, ...column }: YamlProblem) => ({ line, ...column, what: appendYamlTypoHint(what, rows[line - 1]) });
  try {
    const found = parseTree(text, adjust);
    return { ...found, problems: found.problems.map(addHint) };
  } catch (error) {
    if (error instanceof RangeError) return { problems: [{ what: 'is nested too deeply' }] };
    // The yaml library throws a ReferenceError if expanding the aliases would use too much memory.
    if (error instanceof ReferenceError)
      return { problems: [{ what: `cannot be read as YAML: ${stripSourceFromYamlError(error.message)}` }] };
    throw error;
  }
}

function parseTree(
  text: string,
  adjust: (document: Document) => readonly YamlProblemAtOffset[],
): ParsedYaml | { readonly problems: readonly YamlProblem[] } {
  const lines = new LineCounter();
  const document = parseWithBoundedErrors(text, lines);
  const toPosition = (offset: number): TextPosition => {
    const { line, col } = lines.linePos(offset);
    return { line, column: col };
  };
  if (document.errors.some(({ message }) => message.includes('call stack'))) throw new RangeError('too deep');
  const mistakes = listYamlSyntaxProblems(text, document, lines);
  if (document.errors.length > 0) return { problems: mistakes };
  const collectionKeys = findCollectionKeys(document.contents);
  if (collectionKeys.length > 0)
    return {
      problems: collectionKeys.map((key) => ({
        ...toPosition(getStartOffset(key) ?? 0),
        what: 'a key must be a plain word, not a list or { }',
      })),
    };
  convertUnknownAliasesToText(document);
  const found = [...adjust(document), ...findCurlyQuotedScalars(document), ...findDuplicateYamlKeys(document, lines)];
  return {
    value: document.toJS({ maxAliasCount: 100 }) as unknown,
    problems: [...mistakes, ...found.map(({ at, what }) => ({ ...toPosition(at), what }))],
    findPosition: (path, at) => toPosition(findOffset(document, path.map(String), at)),
  };
}

const maxSyntaxErrors = 1000;

/** The yaml library keeps an `Error` for each mistake, and their stack traces would take most of the memory. */
function parseWithBoundedErrors(text: string, lineCounter: LineCounter): Document {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    // The library's duplicate key check takes quadratic time, so it is disabled in favor of `findDuplicateYamlKeys`.
    const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
    document.errors.splice(maxSyntaxErrors);
    document.warnings.splice(maxSyntaxErrors);
    return document;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Converts aliases without a matching anchor to strings, because YAML would misread an unquoted `*.home.arpa` as an alias. */
function convertUnknownAliasesToText(document: Document): void {
  const anchors = new Set<string>();
  visit(document, { Value: (_key, { anchor }) => void (anchor !== undefined && anchors.add(anchor)) });
  visit(document, {
    Alias: (_key, { source, range }) => {
      if (anchors.has(source)) return undefined;
      const text = new Scalar(`*${source}`);
      text.range = range ?? null;
      return text;
    },
  });
}

/** Finds keys that are lists or mappings, such as `? [a, b]`. The yaml library would otherwise print its own warning about them. */
function findCollectionKeys(node: unknown): readonly unknown[] {
  if (!isMap(node)) return isSeq(node) ? node.items.flatMap(findCollectionKeys) : [];
  return node.items.flatMap(({ key, value }) => [...(isMap(key) || isSeq(key) ? [key] : []), ...findCollectionKeys(value)]);
}

function findOffset(document: Document, path: readonly string[], at: 'key' | 'value'): number {
  let node: unknown = document.contents;
  let offset = getStartOffset(node) ?? 0;
  for (const [depth, part] of path.entries()) {
    const child = findChild(node, part);
    if (child === undefined) return offset;
    const [key, value] = isPair(child) ? [child.key, child.value] : [child, child];
    const target = at === 'key' && depth === path.length - 1 ? key : value;
    offset = getStartOffset(target) ?? getStartOffset(key) ?? offset;
    node = value;
  }
  return offset;
}

const pairIndexCache = new WeakMap<YAMLMap, ReadonlyMap<string, Pair>>();

function getPairsByKey(map: YAMLMap): ReadonlyMap<string, Pair> {
  const found =
    pairIndexCache.get(map) ??
    new Map(map.items.flatMap((pair) => (isScalar(pair.key) ? listKeySpellings(pair.key.value).map((key) => [key, pair] as const) : [])));
  pairIndexCache.set(map, found);
  return found;
}

/** A key such as `ct 101` can also be looked up as `101`. */
function listKeySpellings(writtenKey: unknown): readonly string[] {
  const vmid = parseVmidReference(String(writtenKey));
  return vmid === undefined ? [String(writtenKey)] : [String(writtenKey), String(vmid)];
}

function findChild(node: unknown, part: string): Pair | Node | undefined {
  if (isMap(node)) return getPairsByKey(node).get(part);
  const items = isSeq(node) ? node.items : [];
  const item = items[Number(part)];
  if (isNode(item)) return item;
  // Lists of items such as `110: dns1` or `name: nas` are converted to mappings before validation. A validation path may therefore identify
  // a list item by its key or name instead of its index.
  const entries = items.filter((candidate) => isMap(candidate));
  const hasName = (candidate: YAMLMap): boolean => ['name', 'vmid'].some((key) => String(candidate.get(key)) === part);
  return entries.flatMap((candidate) => getPairsByKey(candidate).get(part) ?? [])[0] ?? entries.find(hasName);
}

function getStartOffset(node: unknown): number | undefined {
  if (!isNode(node) || !node.range) return undefined;
  // An empty value, as in `limits:`, has no position that is useful to the user, so the caller falls back to the key.
  return isScalar(node) && node.value === null && node.range[0] === node.range[1] ? undefined : node.range[0];
}

function findEncodingProblem(text: string): YamlProblem | undefined {
  const problem = findTextEncodingProblem(text);
  if (problem === undefined) return undefined;
  return { line: text.split('\n').findIndex((row) => findTextEncodingProblem(row) !== undefined) + 1, what: `the file ${problem}` };
}

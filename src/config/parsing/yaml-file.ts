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
import { findEncodingProblem } from '../../model/text/encoding.ts';
import { parseVmidReference } from '../sections/value-schemas.ts';
import {
  findExcessiveYamlNesting,
  findMarkdownFence,
  findGarbledYamlScalars,
  findDuplicateYamlKeys,
  appendYamlTypoHint,
  stripSourceFromYamlError,
  listYamlSyntaxProblems,
  type YamlProblemAtOffset,
} from './yaml-mistakes.ts';

/** Lines and columns are counted from 1. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** A problem without a position is about the whole file. */
export interface YamlProblem extends Partial<TextPosition> {
  readonly what: string;
}

export interface ParsedYaml {
  readonly value: unknown;
  /** These problems did not keep the file from being parsed. */
  readonly problems: readonly YamlProblem[];
  /** Returns the position of the key or value at this path, or of its closest ancestor that is in the file. */
  findPosition(path: readonly PropertyKey[], at: 'key' | 'value'): TextPosition;
}

/**
 * Returns only `problems` if the text is not valid YAML.
 *
 * @param adjust May change the syntax tree before it is converted to values.
 */
export function parseYamlWithPositions(
  text: string,
  adjust: (document: Document) => readonly YamlProblemAtOffset[],
): ParsedYaml | { readonly problems: readonly YamlProblem[] } {
  const problem = text.includes('\0') ? { what: findEncodingProblem(text) ?? '' } : findMarkdownFence(text);
  if (problem !== undefined) return { problems: [problem] };
  const rows = text.split('\n');
  const addHint = ({ line = 0, what, ...column }: YamlProblem) => ({ line, ...column, what: appendYamlTypoHint(what, rows[line - 1]) });
  try {
    const found = parseTree(text, adjust);
    return { ...found, problems: found.problems.map(addHint) };
  } catch (error) {
    if (error instanceof RangeError)
      return { problems: [{ ...findExcessiveYamlNesting(text), what: 'the YAML is nested too deeply here' }] };
    // The library throws this if expanding the aliases would use too much memory.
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
  // The library's check for duplicate keys takes quadratic time, so `findDuplicateYamlKeys` does that instead.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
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
  const found = [...adjust(document), ...findGarbledYamlScalars(document), ...findDuplicateYamlKeys(document, lines)];
  return {
    value: document.toJS({ maxAliasCount: 100 }) as unknown,
    problems: [...mistakes, ...found.map(({ at, what }) => ({ ...toPosition(at), what }))],
    findPosition: (path, at) => toPosition(findOffset(document, path.map(String), at)),
  };
}

/** YAML reads `*.home.arpa` as an alias. If no such anchor exists, it is treated as plain text. */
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

/** Finds keys such as `? [a, b]`, for which the library would print a warning of its own. */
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
  // The path may name a list item by key instead of by index, because lists of items such as `110: dns1` or `name: nas` are converted
  // to mappings before validation.
  const entries = items.filter((candidate) => isMap(candidate));
  const hasName = (candidate: YAMLMap): boolean => ['name', 'vmid'].some((key) => String(candidate.get(key)) === part);
  return entries.flatMap((candidate) => getPairsByKey(candidate).get(part) ?? [])[0] ?? entries.find(hasName);
}

function getStartOffset(node: unknown): number | undefined {
  if (!isNode(node) || !node.range) return undefined;
  // An empty value, as in `limits:`, has no position that is useful to the user, so the caller falls back to the key.
  return isScalar(node) && node.value === null && node.range[0] === node.range[1] ? undefined : node.range[0];
}

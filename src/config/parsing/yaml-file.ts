/** Reads YAML that people write: its value, and where in the text a key or a problem is. */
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
  findExcessiveNesting,
  findMarkdownFence,
  findGarbledYamlScalars,
  findDuplicateYamlKeys,
  appendTypingHint,
  stripSourceFromYamlError,
  listYamlSyntaxProblems,
  type YamlProblemAtOffset,
} from './yaml-mistakes.ts';

/** Both count from 1. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

/** Without a place it is about the whole file. */
export interface YamlProblem extends Partial<TextPosition> {
  readonly what: string;
}

export interface ParsedYaml {
  readonly value: unknown;
  /** What is wrong in a file that can be read all the same. */
  readonly problems: readonly YamlProblem[];
  /** Of the key or value at this path, or the nearest one above it that is in the file. */
  findPosition(path: readonly PropertyKey[], at: 'key' | 'value'): TextPosition;
}

/** @param adjust changes the tree before it becomes values @returns problems alone for a text that is not YAML */
export function parseYamlWithPositions(
  text: string,
  adjust: (document: Document) => readonly YamlProblemAtOffset[],
): ParsedYaml | { readonly problems: readonly YamlProblem[] } {
  const problem = text.includes('\0') ? { what: findEncodingProblem(text) ?? '' } : findMarkdownFence(text);
  if (problem !== undefined) return { problems: [problem] };
  const rows = text.split('\n');
  const explained = ({ line = 0, what, ...column }: YamlProblem) => ({ line, ...column, what: appendTypingHint(what, rows[line - 1]) });
  try {
    const found = parseTree(text, adjust);
    return { ...found, problems: found.problems.map(explained) };
  } catch (error) {
    if (error instanceof RangeError) return { problems: [{ ...findExcessiveNesting(text), what: 'is nested too deeply here to be read' }] };
    // Aliases that would fill the memory.
    if (error instanceof ReferenceError) return { problems: [{ what: `is not usable YAML: ${stripSourceFromYamlError(error.message)}` }] };
    throw error;
  }
}

function parseTree(
  text: string,
  adjust: (document: Document) => readonly YamlProblemAtOffset[],
): ParsedYaml | { readonly problems: readonly YamlProblem[] } {
  const lines = new LineCounter();
  // To find repeated keys, the library compares each with all others.
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false, uniqueKeys: false });
  const place = (offset: number): TextPosition => {
    const { line, col } = lines.linePos(offset);
    return { line, column: col };
  };
  if (document.errors.some(({ message }) => message.includes('call stack'))) throw new RangeError('too deep');
  const mistakes = listYamlSyntaxProblems(text, document, lines);
  if (document.errors.length > 0) return { problems: mistakes };
  const strange = findCollectionKeys(document.contents);
  if (strange.length > 0)
    return {
      problems: strange.map((key) => ({ ...place(getStartOffset(key) ?? 0), what: 'a key must be a plain word, not a list or { }' })),
    };
  convertUnknownAliasesToText(document);
  const found = [...adjust(document), ...findGarbledYamlScalars(document), ...findDuplicateYamlKeys(document, lines)];
  return {
    value: document.toJS({ maxAliasCount: 100 }) as unknown,
    problems: [...mistakes, ...found.map(({ at, what }) => ({ ...place(at), what }))],
    findPosition: (path, at) => place(findOffset(document, path.map(String), at)),
  };
}

/** `*.home.arpa` is a reference in YAML. If it refers to nothing, it is the text itself. */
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

/** `? [a, b]`, for which the library would print a warning of its own. */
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
    const wanted = at === 'key' && depth === path.length - 1 ? key : value;
    offset = getStartOffset(wanted) ?? getStartOffset(key) ?? offset;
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

/** `ct 101` becomes 101. */
function listKeySpellings(written: unknown): readonly string[] {
  const vmid = parseVmidReference(String(written));
  return vmid === undefined ? [String(written)] : [String(written), String(vmid)];
}

function findChild(node: unknown, part: string): Pair | Node | undefined {
  if (isMap(node)) return getPairsByKey(node).get(part);
  const items = isSeq(node) ? node.items : [];
  const item = items[Number(part)];
  if (isNode(item)) return item;
  // A list of `110: dns1` or `name: nas` becomes a mapping (`coerce-values.ts`).
  const entries = items.filter((one) => isMap(one));
  const isCalled = (one: YAMLMap): boolean => ['name', 'vmid'].some((key) => String(one.get(key)) === part);
  return entries.flatMap((one) => getPairsByKey(one).get(part) ?? [])[0] ?? entries.find(isCalled);
}

function getStartOffset(node: unknown): number | undefined {
  if (!isNode(node) || !node.range) return undefined;
  // The empty value of `limits:` is behind its key, and people look for the key.
  return isScalar(node) && node.value === null && node.range[0] === node.range[1] ? undefined : node.range[0];
}

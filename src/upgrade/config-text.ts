/**
 * Rewrites the old keys in a configuration. Each is replaced where it stands, so every other byte and all comments stay. That can repeat a
 * section, which the parser merges.
 */
import { isMap, isNode, isScalar, isSeq, parseDocument, stringify, type Document, type Node, type Scalar } from 'yaml';
import { mergeRepeatedSections } from '../config/parsing/merge-sections.ts';
import { findOversizedYaml, maxConfigTokens } from '../config/parsing/size-limits.ts';
import { oldKeys, type FindValues } from './config-keys.ts';

interface Setting {
  /** The path of the mapping that has the key. */
  readonly parent: readonly string[];
  /** A dotted key adds several parts. */
  readonly path: readonly string[];
  readonly key: Scalar;
  readonly value: Node;
}

interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** Returns the same text if it has no old key, or is not valid YAML. */
export function convertConfigText(text: string): string {
  if (findOversizedYaml(text, maxConfigTokens) !== undefined) return text;
  // This schema keeps every value as it was typed.
  const document = parseDocument(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' });
  if (document.errors.length > 0) return text;
  const settings = listSettings(document.contents, []);
  const byPath = new Map<string, Node[]>();
  for (const { path, value } of settings) byPath.set(path.join('\n'), [...(byPath.get(path.join('\n')) ?? []), value]);
  const find: FindValues = (path) => (byPath.get(path.join('\n')) ?? []).map((value) => toValue(value, document));
  let [result, position] = ['', 0];
  for (const setting of settings) {
    // What is inside a converted setting has been converted with it.
    const edit = (setting.key.range?.[0] ?? 0) < position ? undefined : convertSetting(setting, document, text, find);
    if (edit !== undefined) [result, position] = [result + text.slice(position, edit.start) + edit.text, edit.end];
  }
  return result + text.slice(position);
}

/** Converts a configuration that is part of another file, such as a saved rehearsal. */
export function convertConfigValue(config: unknown): unknown {
  const text = JSON.stringify(config);
  const converted = convertConfigText(text);
  if (converted === text) return config;
  const document = parseDocument(converted, { uniqueKeys: false });
  mergeRepeatedSections(document);
  return document.toJS();
}

/** Lists the keys down to the third level, in the order of the text. */
function listSettings(node: unknown, parent: readonly string[]): readonly Setting[] {
  // A section may be a list, whose items are either entries with a `name`, or single pairs.
  if (isSeq(node))
    return node.items.flatMap((item) =>
      listSettings(item, isMap(item) && item.has('name') ? [...parent, String(item.get('name'))] : parent),
    );
  if (!isMap(node) || parent.length >= 3) return [];
  return node.items.flatMap(({ key, value }) => {
    if (!isScalar(key) || !isNode(value)) return [];
    const name = String(key.value);
    const path = parent.length > 0 ? [...parent, name] : (/^([^.]+)\.([^.]+)(?:\.(.+))?$/.exec(name)?.slice(1).filter(Boolean) ?? [name]);
    return [{ parent, path, key, value }, ...listSettings(value, path)];
  });
}

function convertSetting({ parent, path, key, value }: Setting, document: Document, text: string, find: FindValues): Edit | undefined {
  const old = oldKeys.find(
    (one) => one.path.length <= path.length && one.path.every((part, index) => part === '*' || part === path[index]),
  );
  if (old === undefined || old.path.length <= parent.length) return undefined;
  const depth = old.path.length;
  const written = path.slice(depth).reduceRight((inner, part) => ({ [part]: inner }), toValue(value, document));
  const converted = old.convert(written, find, path);
  if (converted === undefined) return undefined;
  const name = [...path.slice(parent.length, depth - 1), old.key === '*' ? path[depth - 1] : old.key].join('.');
  const start = key.range?.[0] ?? 0;
  const replaced = text.slice(start, value.range?.[1]).trimEnd();
  const indent = ' '.repeat(start - text.lastIndexOf('\n', start - 1) - 1);
  const comments = (replaced.match(/(?<=\s)#.*/g) ?? []).map((comment) => `${comment}\n${indent}`);
  const shown = converted === '' ? 'null' : stringify(converted, { schema: 'failsafe', collectionStyle: 'flow', lineWidth: 0 }).trimEnd();
  return { start, end: start + replaced.length, text: `${comments.join('')}${name}: ${shown}` };
}

function toValue(node: Node, document: Document): unknown {
  try {
    return node.toJS(document);
  } catch (error) {
    // The parser reports an alias without its anchor, and one that expands too far, with its line.
    if (error instanceof ReferenceError) return undefined;
    throw error;
  }
}

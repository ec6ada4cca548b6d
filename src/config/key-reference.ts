/** Describes every key of the configuration for `proxroll explain`, including the keys inside entries such as `hooks.NAME`. */
import { isDeepStrictEqual } from 'node:util';
import { findByDescription } from '../model/text/description-search.ts';
import { describeType, getJsonSchema, listConfigKeys, listSchemaVariants, type JsonSchema } from './schema-keys.ts';

/** In a path, this stands for a name or selector that the owner chooses. */
const anyName = 'NAME';

export interface KeyReference {
  readonly path: readonly string[];
  /** A key without a description of its own has that of its section. */
  readonly description: string;
  readonly defaultValue: unknown;
  /** The allowed words, and the other types of value in words. */
  readonly values: readonly string[];
  readonly nested: readonly NestedKeys[];
}

interface NestedKeys {
  readonly path: readonly string[];
  /** The values of `kind` for which these keys apply. It is empty if the keys do not depend on a kind. */
  readonly kinds: readonly string[];
  readonly keys: readonly string[];
}

let cachedReferences: readonly KeyReference[] | undefined;

export function listKeyReferences(): readonly KeyReference[] {
  cachedReferences ??= listReferencesBelow(listMappings([], [getJsonSchema()]), '');
  return cachedReferences;
}

export function listTopLevelKeys(): readonly string[] {
  return listConfigKeys().flatMap(({ path }) => (path.length === 1 ? path : []));
}

/** Returns the keys that a word means. It may be a whole path, a path without the names of its entries, or the end of such a path. */
export function findKeyReferences(word: string): readonly KeyReference[] {
  const parts = word.split('.');
  const isMeant = ({ path, nested }: KeyReference): boolean =>
    [path, ...nested.map((entry) => entry.path)].some((one) => matchesPath(parts, one)) || `.${formatShortKey(path)}`.endsWith(`.${word}`);
  const meant = listKeyReferences().filter(isMeant);
  const exact = meant.filter(({ path }) => formatShortKey(path) === word);
  return exact.length > 0 ? exact : meant;
}

/** Returns the word with which `proxroll explain` describes the mapping at this path of a configuration, or else the nearest one around it. */
export function findExplainedKey(path: readonly string[]): string | undefined {
  if (path.length === 0) return undefined;
  const found = listKeyReferences().find((reference) => matchesPath(path, reference.path));
  return found === undefined ? findExplainedKey(path.slice(0, -1)) : formatShortKey(found.path);
}

/** Returns the key whose description fits a guessed name. Inside a section or an entry, only the keys below it are meant. */
export function findKeyByDescription(guess: string, parent: readonly string[] = []): string | undefined {
  const references = listKeyReferences().filter(
    ({ path }) => path.length > parent.length && matchesPath(parent, path.slice(0, parent.length)),
  );
  const keys = references.map(({ path, description }) => ({ name: [...parent, ...path.slice(parent.length)].join('.'), description }));
  return findByDescription(guess, keys)?.name;
}

export function formatShortKey(path: readonly string[]): string {
  return path.filter((part) => part !== anyName).join('.');
}

function matchesPath(parts: readonly string[], path: readonly string[]): boolean {
  return parts.length === path.length && path.every((part, at) => part === anyName || part === parts[at]);
}

interface Mapping {
  readonly path: readonly string[];
  readonly properties: Readonly<Record<string, JsonSchema>>;
}

/** Lists the mappings with fixed keys that a value may be, or that it may hold under names or in a list. */
function listMappings(path: readonly string[], schemas: readonly JsonSchema[]): readonly Mapping[] {
  return listVariants(schemas).flatMap(({ properties, additionalProperties: values, items }) => {
    if (properties !== undefined) return [{ path, properties }];
    if (typeof values === 'object') return listMappings([...path, anyName], [values]);
    return items === undefined ? [] : listMappings(path, [items]);
  });
}

function listVariants(schemas: readonly JsonSchema[]): readonly JsonSchema[] {
  return schemas.flatMap((schema) => listSchemaVariants(schema, undefined));
}

function listReferencesBelow(mappings: readonly Mapping[], sectionDescription: string): readonly KeyReference[] {
  const names = new Set(mappings.flatMap(({ properties }) => Object.keys(properties)));
  return [...names].flatMap((name) => {
    const path = [...(mappings[0]?.path ?? []), name];
    const schemas = mappings.flatMap(({ properties }) => properties[name] ?? []);
    const description = schemas.find((schema) => schema.description !== undefined)?.description ?? sectionDescription;
    const inner = listMappings(path, schemas);
    const nested = inner.map(({ path, properties }) => ({
      path,
      kinds: listWords(properties['kind'] ?? {}),
      keys: Object.keys(properties),
    }));
    const values = [...new Set(listVariants(schemas).flatMap(describeValues))];
    return [{ path, description, defaultValue: findDefault(path, schemas), values, nested }, ...listReferencesBelow(inner, description)];
  });
}

/** A default that depends on the kind of the entry is left out. */
function findDefault(path: readonly string[], [first, ...others]: readonly JsonSchema[]): unknown {
  const listed = listConfigKeys().find((key) => isDeepStrictEqual(key.path, path));
  if (listed !== undefined) return listed.defaultValue;
  return others.every((other) => isDeepStrictEqual(other.default, first?.default)) ? first?.default : undefined;
}

function listWords(schema: JsonSchema): readonly string[] {
  return schema.enum ?? (schema.const === undefined ? [] : [String(schema.const)]);
}

/** Says nothing about a mapping with fixed keys, because those are listed. */
function describeValues(schema: JsonSchema): readonly string[] {
  const { type, items = {}, additionalProperties: values } = schema;
  if (listWords(schema).length > 0) return listWords(schema);
  if (type === 'boolean') return ['true', 'false'];
  if (listWords(items).length > 0) return [`a list of ${listWords(items).join(', ')}`];
  if (type !== 'object') return [describeType(schema)];
  const inner = typeof values === 'object' ? listVariants([values]).flatMap(describeValues) : [];
  return inner.length === 0 ? [] : [`for each ${anyName}: ${[...new Set(inner)].join(', ')}`];
}

/** Lists the keys of the configuration schema, for the documentation and for suggestions after a typo. */
import { z } from 'zod';
import type { QuantityUnit } from './parsing/quantity.ts';
import { configSchema } from './schema.ts';

/** Describes one key, or a group of keys such as `limits`. */
export interface ConfigKeyInfo {
  /** The path starts at the top level, as in `['limits', 'root_used_percent']`. */
  readonly path: readonly string[];
  readonly description: string;
  /** The type is described in words, such as `whole number, 1 to 100`. It is empty for a group. */
  readonly type: string;
  /** The key's default value. It is undefined for a group of keys. */
  readonly defaultValue?: unknown;
  readonly group: boolean;
}

/** The subset of JSON Schema that the configuration schema uses. */
export interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly const?: string;
  readonly default?: unknown;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
}

let cachedJsonSchema: JsonSchema | undefined;
let cachedKeys: readonly ConfigKeyInfo[] | undefined;

export function getJsonSchema(): JsonSchema {
  cachedJsonSchema ??= z.toJSONSchema(configSchema, { io: 'input' }) as JsonSchema;
  return cachedJsonSchema;
}

/** Returns every key in schema order. A group comes before its keys. */
export function listConfigKeys(): readonly ConfigKeyInfo[] {
  cachedKeys ??= listKeysBelow([], getJsonSchema(), configSchema.parse({}));
  return cachedKeys;
}

function listKeysBelow(path: readonly string[], schema: JsonSchema, defaults: Readonly<Record<string, unknown>>): readonly ConfigKeyInfo[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, child]): ConfigKeyInfo[] => {
    const current = [...path, name];
    const description = child.description ?? '';
    const defaultValue = defaults[name];
    if (child.properties === undefined) return [{ path: current, description, type: describeType(child), defaultValue, group: false }];
    return [
      { path: current, description, type: '', group: true },
      ...listKeysBelow(current, child, defaultValue as Readonly<Record<string, unknown>>),
    ];
  });
}

export function describeType(schema: JsonSchema): string {
  if (schema.enum !== undefined) return `one of ${schema.enum.join(', ')}`;
  if (schema.oneOf !== undefined || schema.anyOf !== undefined) return 'a value in one of several formats';
  const describe = typeDescribers[schema.type ?? ''];
  if (describe === undefined) throw new Error(`no description is defined for configuration keys of type ${String(schema.type)}`);
  return describe(schema);
}

const typeDescribers: Readonly<Record<string, (schema: JsonSchema) => string>> = {
  string: () => 'text',
  boolean: () => 'true or false',
  integer: (schema) => `whole number, ${describeRange(schema)}`,
  array: ({ items }) => `list of ${items?.type === 'string' ? 'texts' : 'values'}`,
  object: ({ properties, additionalProperties: values }) =>
    properties !== undefined ? 'settings of its own' : `mapping to ${typeof values === 'object' ? describeType(values) : 'values'}`,
};

function describeRange({ minimum, maximum }: JsonSchema): string {
  // zod reports the largest safe integer as the maximum if there is no upper limit.
  const isUnbounded = maximum === undefined || maximum === Number.MAX_SAFE_INTEGER;
  return isUnbounded ? `${minimum ?? 0} or more` : `${minimum ?? 0} to ${maximum}`;
}

/**
 * Returns the keys that are allowed below this path.
 *
 * @param config The configuration as parsed so far. It is needed because the keys of a machine depend on its `kind`.
 */
export function listAllowedConfigKeys(path: readonly string[], config: unknown): readonly string[] {
  return [...new Set(listSchemasAtPath(path, config).flatMap(({ properties = {} }) => Object.keys(properties)))];
}

/** Returns the fixed words among which the setting at this path chooses. */
export function listConfigChoices(path: readonly string[], config: unknown): readonly string[] {
  return listSchemasAtPath(path, config).flatMap((schema) => schema.enum ?? schema.const ?? []);
}

function listSchemasAtPath(path: readonly string[], config: unknown): readonly JsonSchema[] {
  let variants = listSchemaVariants(getJsonSchema(), config);
  let value = config;
  for (const part of path) {
    value = isYamlMapping(value) ? value[part] : undefined;
    variants = variants.flatMap(({ properties = {}, additionalProperties: values, items }) => {
      const child = Object.hasOwn(properties, part) ? properties[part] : typeof values === 'object' ? values : items;
      return child === undefined ? [] : listSchemaVariants(child, value);
    });
  }
  return variants;
}

/** Returns the union members that match the value's `kind`, or all members if it has none. */
export function listSchemaVariants(schema: JsonSchema, value: unknown): readonly JsonSchema[] {
  const all = (schema.anyOf ?? schema.oneOf)?.flatMap((variant) => listSchemaVariants(variant, value)) ?? [schema];
  const kind = isYamlMapping(value) ? value['kind'] : undefined;
  const matching = all.filter(({ properties }) =>
    [properties?.['kind']?.const, ...(properties?.['kind']?.enum ?? [])].some((variant) => variant === kind),
  );
  return kind === undefined || matching.length === 0 ? all : matching;
}

const unitsByKeySuffix: Readonly<Record<string, QuantityUnit>> = {
  percent: 'percent',
  mib: 'MiB',
  gib: 'GiB',
  minutes: 'minutes',
  ms: 'milliseconds',
  days: 'days',
};

/** Returns the unit of a numeric setting, which follows from the key's suffix. */
export function getConfigKeyUnit(path: readonly string[]): QuantityUnit | undefined {
  const suffixUnit = unitsByKeySuffix[/[a-z]+$/.exec(path[path.length - 1] ?? '')?.[0] ?? ''];
  return suffixUnit ?? (path[0] === 'deadlines' ? 'minutes' : undefined);
}

export function isYamlMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function getValueAtPath(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce(
    (current, part) =>
      isYamlMapping(current) || Array.isArray(current) ? (current as Readonly<Record<PropertyKey, unknown>>)[part] : undefined,
    value,
  );
}

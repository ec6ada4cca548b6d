/** The keys of the schema, for the documentation and for mistyped keys, and the values at them. */
import { z } from 'zod';
import type { QuantityUnit } from './parsing/quantity.ts';
import { configSchema } from './schema.ts';

/** One key, or a group of keys (`limits`). */
export interface ConfigKeyInfo {
  /** From the top: `['limits', 'root_used_percent']`. */
  readonly path: readonly string[];
  readonly description: string;
  /** `text`, `whole number, 1 to 100`, `one of auto, always`. Empty for a group. */
  readonly type: string;
  /** The default. Missing for a group. */
  readonly defaultValue?: unknown;
  readonly group: boolean;
}

/** The part of JSON Schema that our schema uses. */
interface JsonSchema {
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly const?: string;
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

function getJsonSchema(): JsonSchema {
  cachedJsonSchema ??= z.toJSONSchema(configSchema, { io: 'input' }) as JsonSchema;
  return cachedJsonSchema;
}

/** @returns every key in the order of the schema, a group before its keys */
export function listConfigKeys(): readonly ConfigKeyInfo[] {
  cachedKeys ??= listKeysBelow([], getJsonSchema(), configSchema.parse({}));
  return cachedKeys;
}

function listKeysBelow(path: readonly string[], schema: JsonSchema, instead: Readonly<Record<string, unknown>>): readonly ConfigKeyInfo[] {
  return Object.entries(schema.properties ?? {}).flatMap(([name, below]): ConfigKeyInfo[] => {
    const here = [...path, name];
    const description = below.description ?? '';
    const usual = instead[name];
    if (below.properties === undefined) return [{ path: here, description, type: describeType(below), defaultValue: usual, group: false }];
    return [{ path: here, description, type: '', group: true }, ...listKeysBelow(here, below, usual as Readonly<Record<string, unknown>>)];
  });
}

function describeType(schema: JsonSchema): string {
  if (schema.enum !== undefined) return `one of ${schema.enum.join(', ')}`;
  if (schema.oneOf !== undefined || schema.anyOf !== undefined) return 'the settings of one of several kinds';
  const words = typeDescribers[schema.type ?? ''];
  if (words === undefined) throw new Error(`the documentation has no words for a key of type ${String(schema.type)}`);
  return words(schema);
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
  // zod names the largest safe integer where there is no upper limit.
  const open = maximum === undefined || maximum === Number.MAX_SAFE_INTEGER;
  return open ? `${minimum ?? 0} or more` : `${minimum ?? 0} to ${maximum}`;
}

/** @param config as far as it was understood, because the keys of a machine depend on its kind @returns the keys that are possible below this path */
export function listAllowedConfigKeys(path: readonly string[], config: unknown): readonly string[] {
  let forms = listSchemaVariants(getJsonSchema(), config);
  let said = config;
  for (const part of path) {
    said = isMapping(said) ? said[part] : undefined;
    forms = forms.flatMap(({ properties = {}, additionalProperties: values, items }) => {
      const below = Object.hasOwn(properties, part) ? properties[part] : typeof values === 'object' ? values : items;
      return below === undefined ? [] : listSchemaVariants(below, said);
    });
  }
  return [...new Set(forms.flatMap(({ properties = {} }) => Object.keys(properties)))];
}

/** The forms of the kind that is set, or all if it has none. */
function listSchemaVariants(schema: JsonSchema, said: unknown): readonly JsonSchema[] {
  const all = (schema.anyOf ?? schema.oneOf)?.flatMap((one) => listSchemaVariants(one, said)) ?? [schema];
  const kind = isMapping(said) ? said['kind'] : undefined;
  const ofKind = all.filter(({ properties }) =>
    [properties?.['kind']?.const, ...(properties?.['kind']?.enum ?? [])].some((one) => one === kind),
  );
  return kind === undefined || ofKind.length === 0 ? all : ofKind;
}

const unitsByKeySuffix: Readonly<Record<string, QuantityUnit>> = {
  percent: 'percent',
  mib: 'MiB',
  gib: 'GiB',
  minutes: 'minutes',
  ms: 'milliseconds',
  days: 'days',
};

/** Of the number at this key. */
export function getConfigKeyUnit(path: readonly string[]): QuantityUnit | undefined {
  const ofName = unitsByKeySuffix[/[a-z]+$/.exec(path[path.length - 1] ?? '')?.[0] ?? ''];
  return ofName ?? (path[0] === 'deadlines' ? 'minutes' : undefined);
}

export function isMapping(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function getValueAtPath(value: unknown, path: readonly PropertyKey[]): unknown {
  return path.reduce(
    (here, part) => (isMapping(here) || Array.isArray(here) ? (here as Readonly<Record<PropertyKey, unknown>>)[part] : undefined),
    value,
  );
}

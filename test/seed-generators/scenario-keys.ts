/** Lists the keys and triggers of the scenario files that users write for `proxroll rehearse`. */
import { z } from 'zod';
import { scenarioSchema } from '../../sim/scenario/scenario.ts';
import { formatTriggerExamples } from '../../sim/scenario/action-trigger.ts';

export interface ScenarioKeys {
  /** Every key, and every value of a key with fixed values: `guests.*.kind`, `guests.*.kind=lxc`. */
  readonly keys: readonly string[];
  /** One example of each form of `when`. */
  readonly triggers: readonly string[];
}

interface JsonSchema {
  readonly enum?: readonly (string | number | boolean)[];
  readonly const?: string | number | boolean;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly propertyNames?: JsonSchema;
  readonly additionalProperties?: JsonSchema | boolean;
  readonly items?: JsonSchema;
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
}

export function listScenarioKeys(): ScenarioKeys {
  const schema = z.toJSONSchema(scenarioSchema, { io: 'input', unrepresentable: 'any' });
  const [phrases = '', steps = ''] = formatTriggerExamples().split('; the steps are ');
  return {
    keys: listJsonSchemaKeys(schema),
    triggers: [
      ...[...phrases.matchAll(/'([^']+)'/g)].flatMap((match) => match[1] ?? []),
      ...steps.split(', ').map((kind) => `pve/pve2/${kind} started`),
    ],
  };
}

/** Lists the keys and fixed values of a JSON Schema in the notation of `ScenarioKeys`. */
export function listJsonSchemaKeys(schema: object): readonly string[] {
  return [...new Set(listKeys(schema, ''))].filter((key) => key !== '').sort();
}

function listKeys(schema: JsonSchema, path: string): readonly string[] {
  const { properties = {}, propertyNames, additionalProperties, items, oneOf = [], anyOf = [] } = schema;
  const child = (name: string | number | boolean) => (path === '' ? `${name}` : `${path}.${name}`);
  return [
    path,
    ...(schema.enum ?? (schema.const === undefined ? [] : [schema.const])).map((value) => `${path}=${value}`),
    ...Object.entries(properties).flatMap(([name, value]) => listKeys(value, child(name))),
    ...(propertyNames?.enum ?? []).map(child),
    ...(typeof additionalProperties === 'object' ? listKeys(additionalProperties, child('*')) : []),
    ...(items === undefined ? [] : listKeys(items, `${path}[]`)),
    ...[...oneOf, ...anyOf].flatMap((alternative) => listKeys(alternative, path)),
  ];
}

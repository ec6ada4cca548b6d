/** The public part of the configuration is what its schema fixes: keys and choices. Numbers, switches and times are public too. */
import { isYamlMapping, listAllowedConfigKeys, listConfigChoices } from '../../config/schema-keys.ts';
import type { Config } from '../../config/schema.ts';

/** These settings explain a run's timing. The schema accepts nothing but times and durations in them. */
const timeSettingPattern = /^(schedules\.[^.]+\.)?(schedule|windows|time_zone|backups\.newest)(\.\d+)?$/;

/** Matches what is public of a guest selector. */
const selectorPrefixPattern = /^(?:(?:\d{3,9}|all|type:(?:ct|vm))$|(?:tag|pool|name):)/;

/** Returns the configuration with `replace` applied to every key and string that the administrator chose. */
export function mapPrivateConfigStrings(config: Config, replace: (text: string) => string): unknown {
  const replaceName = (text: string, path: readonly string[]): string => {
    const maySelectGuests = path[0] === 'guests' || ['only', 'targets'].includes(path[2] ?? '');
    const [prefix = ''] = (maySelectGuests && path.length <= 4 ? selectorPrefixPattern.exec(text) : null) ?? [];
    return prefix + replace(text.slice(prefix.length));
  };
  const mapValue = (value: unknown, path: readonly string[]): unknown => {
    if (typeof value === 'string') return isPublicValue(value, path, config) ? value : replaceName(value, path);
    if (Array.isArray(value)) return value.map((item, index) => mapValue(item, [...path, String(index)]));
    if (!isYamlMapping(value)) return value;
    const schemaKeys = listAllowedConfigKeys(path, config);
    return Object.fromEntries(
      Object.entries(value).map(([key, item]) => [schemaKeys.includes(key) ? key : replaceName(key, path), mapValue(item, [...path, key])]),
    );
  };
  return mapValue(config, []);
}

/** The journal records each changed setting as a line such as `limits.root_used_percent: 95`. */
export function mapPrivateSettingValue(line: string, replace: (text: string) => string): string {
  const [, key = '', value = ''] = /^([a-z_.]+): (.*)$/.exec(line) ?? [];
  const path = key.split('.');
  const isSchemaKey = path.every((part, index) => listAllowedConfigKeys(path.slice(0, index), {}).includes(part));
  if (!isSchemaKey) return replace(line);
  return /^(true|false|\d{1,5})$/.test(value) || isPublicValue(value, path, {}) ? line : `${key}: ${replace(value)}`;
}

function isPublicValue(value: string, path: readonly string[], config: unknown): boolean {
  return timeSettingPattern.test(path.join('.')) || listConfigChoices(path, config).includes(value);
}

/** Finds the commands and URLs among the settings, so that a copy of the configuration can be stored without their private parts. */
import { isYamlMapping } from './schema-keys.ts';

export interface PrivateSettingConverters {
  readonly argv: (argv: readonly string[], key: string) => unknown;
  readonly shellCode: (code: string) => string;
  readonly url: (url: string) => string;
}

const argvKeys: ReadonlySet<string> = new Set(['before', 'after', 'command', 'reload', 'test']);
/** The keys directly below these are names that the administrator has chosen. */
const sectionsWithNames: ReadonlySet<string> = new Set(['patch', 'policy', 'canaries', 'storage_servers', 'match', 'headers']);

export function isCommandKey(key: string): boolean {
  return key === 'update' || argvKeys.has(key);
}

/** Converts every command and every URL in the value of a setting or a section. */
export function convertPrivateSettings(value: unknown, key: string, convert: PrivateSettingConverters): unknown {
  if (typeof value === 'string') {
    if (key === 'update') return convert.shellCode(value);
    return /^[a-z]+:\/\//i.test(value) ? convert.url(value) : value;
  }
  if (Array.isArray(value))
    return argvKeys.has(key)
      ? convert.argv(value.map(String), key)
      : value.map((item: unknown) => convertPrivateSettings(item, '', convert));
  if (!isYamlMapping(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, item]) => [name, convertPrivateSettings(item, sectionsWithNames.has(key) ? '' : name, convert)]),
  );
}

/**
 * Finds the placeholders of our examples that were pasted without a real value. They are no part of the schema, because a file with one
 * must still load, so that the other machines are patched.
 */
import { isYamlMapping } from './schema-keys.ts';

export interface PlaceholderUse {
  readonly path: readonly string[];
  readonly placeholder: string;
}

/** Shell code has names such as `$PATH` and `$USER`, so each placeholder counts only in the form in which an example has it. */
const placeholderPatterns: readonly RegExp[] = [
  /^(?:STORAGE|NAME|ADDRESS|COMMAND|VALUE)$/,
  /(?<=^|[\s'"])\/(?:FOLDER|PATH)(?=$|[\s'"/])/,
  /(?<=^https?:\/\/\S+\/)TOPIC$/,
  /^USER(?=@\S+$)/,
  /(?<=^[\w.-]+@|^\w+:\/\/)ADDRESS(?=$|[:/])/,
];

export function listPlaceholderUses(value: unknown, path: readonly string[] = []): readonly PlaceholderUse[] {
  if (typeof value === 'string')
    return placeholderPatterns.flatMap((pattern) => pattern.exec(value) ?? []).map((placeholder) => ({ path, placeholder }));
  if (Array.isArray(value)) return value.flatMap((item) => listPlaceholderUses(item, path));
  return isYamlMapping(value) ? Object.entries(value).flatMap(([key, item]) => listPlaceholderUses(item, [...path, key])) : [];
}

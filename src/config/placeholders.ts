/**
 * Finds the placeholders of our examples that were pasted without a real value. They are no part of the schema, because a file with one
 * must still load, so that the other machines are patched.
 */
import { isYamlMapping } from './schema-keys.ts';

export interface PlaceholderUse {
  readonly path: readonly string[];
  readonly placeholder: string;
}

const groupNamePattern = /(?<=^(?:tag|pool):)NAME$/;

/** Shell code has names such as `$PATH` and `$USER`, so each placeholder counts only in the form in which an example has it. */
const placeholderPatterns: readonly RegExp[] = [
  /^(?:STORAGE|NAME|ADDRESS|COMMAND|VALUE)$/,
  /(?<=^|[\s'"])\/(?:FOLDER|PATH)(?=$|[\s'"/])/,
  /(?<=^https?:\/\/\S+\/)TOPIC$/,
  /(?<=^recipe:.*[\s'"])FOLDER(?=$|[\s'".])/,
  groupNamePattern,
  /^USER(?=@\S+$)/,
  /(?<=^[\w.-]+@|^\w+:\/\/)ADDRESS(?=$|[:/])/,
];

export function listPlaceholderUses(value: unknown, path: readonly string[] = []): readonly PlaceholderUse[] {
  // Elsewhere, TOPIC may be the name of an environment variable.
  if (value === 'TOPIC' && path.at(-1) === 'topic') return [{ path, placeholder: value }];
  if (typeof value === 'string')
    return placeholderPatterns.flatMap((pattern) => pattern.exec(value) ?? []).map((placeholder) => ({ path, placeholder }));
  if (Array.isArray(value)) return value.flatMap((item) => listPlaceholderUses(item, path));
  if (!isYamlMapping(value)) return [];
  return Object.entries(value).flatMap(([key, item]) =>
    listPlaceholderUses(groupNamePattern.test(key) ? [key, item] : item, [...path, key]),
  );
}

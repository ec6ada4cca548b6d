/** Translates the old spellings in a configuration, so that no other code needs to know them. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { applyWrittenMoveLimits } from '../sections/limits.ts';
import type { Config } from '../sections/top-level.ts';
import { addOldPatchDefaults, separateOldHookTags } from './guest-keys.ts';
import { oldKeys, oldValues } from './keys.ts';
import type { TranslatedSetting } from './old-key.ts';

type Mapping = Record<string, unknown>;

/** Says where a setting was written under its old name. */
export interface SettingOrigin {
  readonly current: readonly string[];
  readonly written: readonly (string | number)[];
}

interface Translation {
  /** The configuration without any old spelling. */
  readonly value: unknown;
  /** The problems in the old keys, at the paths where they were written. */
  readonly issues: readonly z.core.$ZodRawIssue[];
  readonly origins: readonly SettingOrigin[];
  /** The old keys that repeat the value which the setting already has. */
  readonly repeats: readonly SettingOrigin[];
}

/** Returns a copy of the unvalidated configuration in today's spelling. */
export function translateOldSpellings(written: unknown, context: z.core.ParseContextInternal = {}): Translation {
  if (!isMapping(written)) return { value: written, issues: [], origins: [], repeats: [] };
  const draft = new ConfigDraft(written);
  const issues: z.core.$ZodRawIssue[] = [];
  const origins: SettingOrigin[] = [];
  const repeats: SettingOrigin[] = [];
  for (const { key, old, current } of oldValues) if (written[key] === old) draft.set([key], current);
  for (const key of oldKeys)
    for (const path of expandPath(key.path, written)) {
      const input = draft.get(path);
      if (input === undefined) continue;
      draft.remove(path);
      const parsed = key.schema._zod.run({ value: input, issues: [] }, context) as z.core.ParsePayload;
      for (const issue of parsed.issues) issues.push({ ...issue, path: [...path, ...(issue.path ?? [])] });
      if (parsed.issues.length > 0) continue;
      for (const setting of key.translate(parsed.value, path)) {
        const origin = { current: setting.path, written: [...path, ...(setting.from ?? [])] };
        const isNew = draft.get(setting.path) === undefined;
        if (!applySetting(draft, setting)) issues.push(describeConflict(origin, input));
        else if (isNew) origins.push(origin);
        else if (setting.combine === undefined) repeats.push(origin);
      }
    }
  return { value: draft.root, issues, origins, repeats };
}

/** Returns false if the configuration says something else in the same place. */
function applySetting(draft: ConfigDraft, { path, value, combine }: TranslatedSetting): boolean {
  const existing = draft.get(path);
  if (existing === undefined) return value === undefined || draft.set(path, value);
  if (combine === undefined) return isDeepStrictEqual(existing, value);
  const combined = combine(existing);
  return combined !== undefined && draft.set(path, combined);
}

function describeConflict({ current, written }: SettingOrigin, input: unknown): z.core.$ZodRawIssue {
  const message = `contradicts ${current.join('.')}, which is the current name of this setting: remove one of them`;
  return { code: 'custom', path: [...written], message, params: { together: true }, input };
}

/** Returns the path under which the setting is found in the file. */
export function findWrittenPath<Part extends PropertyKey>(
  path: readonly Part[],
  origins: readonly SettingOrigin[],
): readonly (Part | string | number)[] {
  const origin = origins.find(({ current }) => current.every((part, index) => part === String(path[index])));
  return origin === undefined ? path : [...origin.written, ...path.slice(origin.current.length)];
}

/** Returns a schema like this one, which must have checks, that translates its input first. Issues keep the paths of the input. */
export function acceptOldSpellings<Schema extends z.ZodObject>(schema: Schema): Schema {
  return new TranslatingObject(schema.def) as Schema;
}

/** `z.preprocess` does not fit, because a problem in an old key would hide all other problems in the file. */
const TranslatingObject = z.core.$constructor<z.ZodObject>('TranslatingObject', (instance, definition) => {
  z.ZodObject.init(instance, definition);
  const run = instance._zod.run.bind(instance._zod);
  instance._zod.run = (payload, context) => {
    const { value, issues, origins } = translateOldSpellings(payload.value, context);
    const parsed = run({ ...payload, value: applyWrittenMoveLimits(value), issues: [...issues] }, context) as z.core.ParsePayload;
    const located = parsed.issues.map((issue) => ({ ...issue, path: [...findWrittenPath(issue.path ?? [], origins)] }));
    return { ...parsed, issues: [...payload.issues, ...located] };
  };
});

/** Adds the fields that `proxroll config show --json` had in earlier releases. */
export function addOldKeys(config: Config): object {
  const draft = new ConfigDraft(separateOldHookTags(addOldPatchDefaults(config)));
  for (const key of oldKeys)
    for (const path of expandPath(key.path, config)) {
      const value = key.show(config, path);
      if (value !== undefined) draft.set(path, value);
    }
  // Scripts compare with the value that they know.
  for (const { key, old, current } of oldValues) if (draft.get([key]) === current) draft.set([key], old);
  return draft.root;
}

/** Replaces a `*` with the name of each entry that the configuration has there. */
function expandPath(path: readonly string[], config: Mapping): readonly (readonly string[])[] {
  const at = path.indexOf('*');
  if (at < 0) return [path];
  const entries = getOwnValue(config, path.slice(0, at));
  return Object.keys(isMapping(entries) ? entries : {}).map((name) => [...path.slice(0, at), name, ...path.slice(at + 1)]);
}

/** A configuration that can be edited without changing the original. Each mapping is copied once, when it is first edited. */
class ConfigDraft {
  readonly root: Mapping;
  private readonly copies = new Set<unknown>();

  constructor(original: Mapping) {
    this.root = { ...original };
  }

  get(path: readonly string[]): unknown {
    return getOwnValue(this.root, path);
  }

  /** Returns false if something other than a mapping is in the way. */
  set(path: readonly string[], value: unknown): boolean {
    const parent = this.openParent(path);
    if (parent !== undefined) setOwnValue(parent, path.at(-1) ?? '', value);
    return parent !== undefined;
  }

  remove(path: readonly string[]): void {
    delete this.openParent(path)?.[path.at(-1) ?? ''];
  }

  private openParent(path: readonly string[]): Mapping | undefined {
    let parent = this.root;
    for (const part of path.slice(0, -1)) {
      const child = getOwnValue(parent, [part]) ?? {};
      if (!isMapping(child)) return undefined;
      const copy = this.copies.has(child) ? child : { ...child };
      this.copies.add(copy);
      setOwnValue(parent, part, copy);
      parent = copy;
    }
    return parent;
  }
}

function getOwnValue(value: unknown, path: readonly string[]): unknown {
  return path.reduce((current, part) => (isMapping(current) && Object.hasOwn(current, part) ? current[part] : undefined), value);
}

/** An assignment would change the prototype if an entry were called `__proto__`. */
function setOwnValue(mapping: Mapping, key: string, value: unknown): void {
  Object.defineProperty(mapping, key, { value, enumerable: true, writable: true, configurable: true });
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Lists the configuration keys of earlier releases, each with the setting that replaces it. Every scalar is a string here. */
import { parseBoolean } from '../config/parsing/boolean-text.ts';
import { meansNone, splitListEntries } from '../config/parsing/list-text.ts';
import { isYamlMapping } from '../config/schema-keys.ts';
import { defaultScheduleName } from '../model/schedules/run-schedule.ts';

/** Returns the values that the file has at a path. A section may be repeated, so there can be several. */
export type FindValues = (path: readonly string[]) => readonly unknown[];

export interface OldKey {
  /** A `*` stands for any name. */
  readonly path: readonly string[];
  /** The key that takes its place in the same mapping. */
  readonly key: string;
  /** Returns `undefined` to leave the setting as it is. A value that was invalid stays invalid, and is reported under its new key. */
  readonly convert: (value: unknown, find: FindValues, path: readonly string[]) => unknown;
}

/** A key without a value is merged with any other, which an empty mapping is not. */
const blank = '';

const isBlank = (value: unknown): boolean => value === null || (typeof value === 'string' && /^(null|~)?$/.test(value));

function toList(value: unknown): readonly string[] {
  if (isBlank(value) || meansNone(value) || value === 'false') return [];
  return Array.isArray(value) ? value.map(String) : splitListEntries(String(value));
}

function toMapping(entries: readonly (readonly [string, unknown])[]): unknown {
  return entries.length === 0 ? blank : Object.fromEntries(entries);
}

/** A mapping may be written as a list of its entries. */
function mapEntries(value: unknown, convert: (key: string, item: unknown) => readonly [string, unknown]): unknown {
  if (isBlank(value) || meansNone(value)) return blank;
  const parts = [value].flat();
  return parts.every(isYamlMapping) ? toMapping(parts.flatMap(Object.entries).map(([key, item]) => convert(key, item))) : value;
}

/** `by_tag` and a hook's `tags` took any text. Characters that no tag can have become `+`, so that the selector is valid. */
function toTagSelector(tag: string): string {
  const valid = tag.replaceAll(/[^\w.+-]/g, '+').slice(0, 250);
  return `tag:${/^\w/.test(valid) ? '' : '_+'}${valid}`;
}

function listExcludedTags(find: FindValues): readonly string[] {
  return find(['guests', 'never_patch_tags']).flatMap(toList).map(toTagSelector);
}

/** An entry with settings selects the same guests already. */
function selectGuests(selectors: readonly string[], find: FindValues): unknown {
  const isOpen = (selector: string): boolean =>
    !listExcludedTags(find).includes(selector) && find(['guests', 'patch', selector]).every((entry) => parseBoolean(entry) === false);
  return toMapping(selectors.filter(isOpen).map((selector) => [selector, 'true']));
}

const toContinue = (value: unknown): unknown => (typeof value === 'string' && /^go[-_ ]?on$/i.test(value) ? 'continue' : value);

const nodeLists = { excluded_nodes: 'patch', never_migrate_to: 'receive_guests' };
const nodeMappings = { reboot_by_node: 'reboot_by', ssh_port_by_node: 'ssh_port' };

export const oldKeys: readonly OldKey[] = [
  {
    path: ['schedule'],
    key: 'schedules',
    convert: (value) => {
      if (isBlank(value) || (Array.isArray(value) && value.length === 0)) return blank;
      const isNamed = [value].flat().some((one) => isYamlMapping(one) && ('schedule' in one || Object.values(one).some(isYamlMapping)));
      return isNamed ? undefined : { [defaultScheduleName]: { schedule: value } };
    },
  },
  { path: ['moved_packages'], key: 'on_repository_change', convert: toContinue },
  { path: ['after_first_node'], key: 'after_first_node', convert: (value) => (value === 'go-on' ? 'continue' : undefined) },
  { path: ['limits', 'moves_to_one'], key: 'moves_per_target', convert: (value) => value },
  ...Object.entries(nodeLists).map(([name, setting]): OldKey => ({
    path: [name],
    key: 'nodes',
    convert: (value) => toMapping(toList(value).map((node) => [node, { [setting]: 'false' }])),
  })),
  ...Object.entries(nodeMappings).map(([name, setting]): OldKey => ({
    path: [name],
    key: 'nodes',
    convert: (value) => mapEntries(value, (node, item) => [node, { [setting]: item }]),
  })),
  { path: ['guests', 'default'], key: 'policy', convert: (value) => ({ all: value }) },
  { path: ['guests', 'by_tag'], key: 'policy', convert: (value) => mapEntries(value, (tag, policy) => [toTagSelector(tag), policy]) },
  { path: ['guests', 'by_vmid'], key: 'policy', convert: (value) => mapEntries(value, (vmid, policy) => [vmid, policy]) },
  {
    path: ['guests', 'patch_all'],
    key: 'patch',
    convert: (value, find) => (parseBoolean(value) === undefined ? { all: value } : selectGuests(parseBoolean(value) ? ['all'] : [], find)),
  },
  { path: ['guests', 'patch_tags'], key: 'patch', convert: (value, find) => selectGuests(toList(value).map(toTagSelector), find) },
  {
    path: ['guests', 'never_patch_tags'],
    key: 'patch',
    convert: (value, find) =>
      toMapping(
        toList(value)
          .map(toTagSelector)
          .filter((selector) => find(['guests', 'patch', selector]).length === 0)
          .map((selector) => [selector, 'never']),
      ),
  },
  {
    // `never_patch_tags` has won over an entry for the same tag.
    path: ['guests', 'patch', '*'],
    key: '*',
    convert: (_value, find, [, , selector = '']) => (listExcludedTags(find).includes(selector) ? 'never' : undefined),
  },
  {
    path: ['hooks', '*', 'tags'],
    key: 'only',
    convert: (value, find, [, hook = '']) => (find(['hooks', hook, 'only']).length > 0 ? blank : toList(value).map(toTagSelector)),
  },
  {
    path: ['hooks', '*', 'only'],
    key: 'only',
    convert: (value, find, [, hook = '']) => {
      const tags = find(['hooks', hook, 'tags']).flatMap(toList).map(toTagSelector);
      return tags.length === 0 ? undefined : [...new Set([...toList(value), ...tags])];
    },
  },
];

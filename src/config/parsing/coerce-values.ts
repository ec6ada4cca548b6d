/**
 * Converts unambiguous values to the form that the schema expects, such as a single entry for a list, `yes` for true, or `1h`
 * for 60 minutes.
 */
import type { z } from 'zod';
import { parseHostAndPort } from '../../model/network/address.ts';
import { parseMaintenanceWindow } from '../../model/maintenance-windows/maintenance-window.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isYamlMapping, getConfigKeyUnit, getValueAtPath } from '../schema-keys.ts';
import { parseBoolean } from './boolean-text.ts';
import { meansAllGuests, meansNone, splitListEntries } from './list-text.ts';
import { parseQuantity } from './quantity.ts';
import { inlineSecretMessage } from '../sections/receivers.ts';
import { configSchema } from '../schema.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';

/**
 * Values are converted in up to this many passes. Several are needed because the schema validates the settings inside an entry only after
 * the entry's `kind` has become valid.
 */
const maxRounds = 5;

/** Returns the raw configuration with its values converted to fit the schema. Real mistakes are left for the schema to report. */
export function coerceConfigValues(value: unknown): unknown {
  let config = expandAllWholeDayWindows(splitHostUrls(expandPatchAll(value)));
  for (let round = 0; round < maxRounds; round++) {
    const issues = configSchema.safeParse(config).error?.issues ?? [];
    const next = applyChanges(config, collectChanges(issues, config));
    if (next === config) break;
    config = next;
  }
  return config;
}

/** A configuration file has this done in its YAML tree, but a configuration inside a scenario has no tree of its own. */
function expandPatchAll(config: unknown): unknown {
  if (!isYamlMapping(config) || !isYamlMapping(config['guests'])) return config;
  const { patch, ...guests } = config['guests'];
  return meansAllGuests(patch) ? { ...config, guests: { ...guests, patch: { all: true } } } : config;
}

/** A tree of pending edits that mirrors the configuration. Each tree node either replaces a value or holds the edits to its children. */
interface ChangeTree {
  replacement?: { readonly value: unknown };
  readonly children: Map<string, ChangeTree>;
}

function collectChanges(issues: readonly z.core.$ZodIssue[], config: unknown): ChangeTree {
  const root: ChangeTree = { children: new Map() };
  for (const issue of issues.flatMap((convertEntry) => flattenUnionIssue(convertEntry))) {
    const rawValue = getValueAtPath(config, issue.path);
    const value = coerceValue(issue, rawValue);
    if (value === rawValue) continue;
    let node = root;
    for (const part of issue.path.map(String)) {
      const below = node.children.get(part) ?? { children: new Map<string, ChangeTree>() };
      node.children.set(part, below);
      node = below;
    }
    node.replacement ??= { value };
  }
  return root;
}

/** Flattens a zod union issue, which nests the issues of each union member, into a plain list of issues with full paths. */
function flattenUnionIssue(issue: z.core.$ZodIssue): readonly z.core.$ZodIssue[] {
  if (issue.code !== 'invalid_union' || issue.errors.length === 0) return [issue];
  return issue.errors.flat().flatMap((inner) => flattenUnionIssue({ ...inner, path: [...issue.path, ...inner.path] }));
}

function applyChanges(value: unknown, { replacement: instead, children: below }: ChangeTree): unknown {
  if (instead !== undefined) return instead.value;
  if (below.size === 0) return value;
  const convertEntry = (entry: unknown, key: string): unknown => {
    const change = below.get(key);
    return change === undefined ? entry : applyChanges(entry, change);
  };
  if (Array.isArray(value)) return value.map((entry: unknown, index) => convertEntry(entry, `${index}`));
  return isYamlMapping(value) ? Object.fromEntries(Object.entries(value).map(([key, entry]) => [key, convertEntry(entry, key)])) : value;
}

function coerceValue(issue: z.core.$ZodIssue, rawValue: unknown): unknown {
  // A list with one item stands for that item, as in `drain: [always]`.
  if (issue.code !== 'custom' && expectsScalar(issue) && Array.isArray(rawValue) && rawValue.length === 1 && !isYamlMapping(rawValue[0]))
    return rawValue[0];
  // `reboot: true` of a guest or machine asks for no restart without a need.
  if (issue.code === 'invalid_value' && /^(guests|machines)\..+\.reboot$/.test(issue.path.join('.')) && parseBoolean(rawValue) === true)
    return 'when-needed';
  if (issue.code === 'invalid_value') return matchChoice(issue.values.map(String), rawValue) ?? rawValue;
  if (issue.code === 'invalid_union')
    return matchChoice(((issue as { readonly options?: readonly unknown[] }).options ?? []).map(String), rawValue) ?? rawValue;
  if (issue.code !== 'invalid_type') return rawValue;
  const { expected } = issue;
  if (expected === 'array' && meansEmpty(rawValue, issue.path, true)) return [];
  if ((expected === 'object' || expected === 'record') && meansEmpty(rawValue, issue.path, expected === 'record')) return {};
  // `guests: shutdown` is short for `guests: { policy: shutdown }`, and that for `guests: { policy: { all: shutdown } }`.
  if (issue.path.join('.') === 'guests' && typeof rawValue === 'string') return { policy: { all: rawValue } };
  if (issue.path.join('.') === 'guests.policy' && typeof rawValue === 'string') return { all: rawValue };
  // The schedule and the maintenance windows may be written as a mapping, as in `windows: { sun: 03:00-07:00 }`.
  if (expected === 'array' && timeKeys.has(issue.path[issue.path[0] === 'schedules' ? 2 : 0]) && isYamlMapping(rawValue))
    return Object.values(rawValue).flat().some(isYamlMapping) ? [rawValue] : Object.entries(rawValue).map((entry) => entry.join(' '));
  // `update: { recipe: pihole }` stands for `update: recipe:pihole`.
  if (
    issue.path.at(-1) === 'update' &&
    isYamlMapping(rawValue) &&
    Object.keys(rawValue).length === 1 &&
    typeof rawValue['recipe'] === 'string'
  )
    return `recipe:${rawValue['recipe']}`;
  // An exporter may list its machines directly, as in `node: [nas, pve1]`.
  if (expected === 'object' && issue.path.length === 2 && issue.path[0] === 'exporters' && !isYamlMapping(rawValue) && rawValue !== null)
    return { on: rawValue };
  if (issue.message === inlineSecretMessage && typeof rawValue === 'string' && secretFilePattern.test(rawValue)) return { file: rawValue };
  if (expected === 'array' && typeof rawValue === 'number') return [rawValue];
  if (expected === 'array' && typeof rawValue === 'string')
    return keysWithCommasPattern.test(issue.path.join('.')) ? [rawValue] : splitListEntries(rawValue);
  if ((expected === 'record' || expected === 'object') && Array.isArray(rawValue))
    return convertListToMapping(rawValue, issue.path) ?? rawValue;
  if (expected === 'boolean') return parseBoolean(rawValue) ?? rawValue;
  if (expected === 'string' && typeof rawValue === 'number') return String(rawValue);
  return typeof rawValue === 'string' && (expected === 'number' || expected === 'int')
    ? (parseNumber(rawValue.trim(), issue.path) ?? rawValue)
    : rawValue;
}

function expectsScalar(issue: z.core.$ZodIssue): boolean {
  if (issue.code === 'invalid_type') return ['string', 'number', 'int', 'boolean'].includes(issue.expected);
  return issue.code === 'invalid_value';
}

/**
 * Matches a secret value that is really the path of a file with the secret. Only paths in well-known folders match, because a secret itself
 * could also start with a slash.
 */
const secretFilePattern = /^\/(etc|home|mnt|opt|root|run|srv|usr|var)\/[\w.+/-]*[\w]$/;

function parseNumber(text: string, path: readonly PropertyKey[]): number | undefined {
  if (path[path.length - 1] === 'vmid') return parseVmidReference(text);
  // A number such as `1.000` is not accepted, because the dot could be a thousands separator.
  const parsed = /^\+?(\d+(\.\d{1,2})?(e\+?\d+)?|0x[\da-f]+|0o[0-7]+)$/i.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(parsed)) return parsed;
  const unit = getConfigKeyUnit(path.map(String));
  return unit === undefined ? undefined : parseQuantity(text, unit);
}

/**
 * These keys have a default that is not empty. If such a key is written without a value, the user could mean either "none" or "the
 * default", so no value is assumed.
 */
const keysWithNonEmptyDefault: ReadonlySet<PropertyKey | undefined> = new Set(['receivers', 'hold_paths', 'prometheus']);

const timeKeys: ReadonlySet<PropertyKey | undefined> = new Set(['schedule', 'windows']);

function meansEmpty(rawValue: unknown, path: readonly PropertyKey[], isList: boolean): boolean {
  const [group, key] = path;
  // Without this rule, `wait_for: none` would wait for an alert that is called none.
  if (group === 'alertmanager' && path.length === 2) return isList && (meansNone(rawValue) || (key === 'wait_for' && rawValue === null));
  if (path.length > 2 || (key !== undefined && group !== 'guests')) return false;
  // A key has the value null when all lines below it are commented out.
  if (rawValue === null) return !keysWithNonEmptyDefault.has(group);
  // `nodes: none` could be meant to patch no node.
  if (group === 'nodes') return false;
  // Words such as `none` or `off` normally become an empty list, but not under `windows`. `windows: none` could mean either
  // "at any time" or "never".
  return isList && group !== 'windows' && meansNone(rawValue);
}

/**
 * Matches the keys whose value must not be split into a list at commas, because a single entry can contain one, as in the maintenance
 * window `sat,sun 04:00-08:00`.
 */
const keysWithCommasPattern = /^(schedules\.[^.]+\.)?(schedule|windows)$|\.checks$/;

function expandAllWholeDayWindows(config: unknown): unknown {
  if (!isYamlMapping(config) || !isYamlMapping(config['schedules'])) return expandWholeDayWindows(config);
  const schedules = Object.entries(config['schedules']).map(([name, entry]) => [name, expandWholeDayWindows(entry)] as const);
  return expandWholeDayWindows({ ...config, schedules: Object.fromEntries(schedules) });
}

/**
 * Turns `windows: weekends` into a window that covers those whole days. This is done only if no entry has times, because YAML splits the
 * unquoted `[sat,sun 04:00-08:00]` at its comma, and that `sat` does not mean all of Saturday.
 */
function expandWholeDayWindows(config: unknown): unknown {
  if (!isYamlMapping(config) || config['windows'] === undefined) return config;
  const windows = [config['windows']].flat().map((days) => (typeof days === 'string' ? `${days} 00:00-24:00` : ''));
  return windows.every((text) => parseMaintenanceWindow(text) !== undefined) ? { ...config, windows } : config;
}

/**
 * Converts a YAML list to a mapping. Each list item is either a single pair such as `110: dns1`, or a group of settings that includes a
 * `name` or `vmid`, which becomes the key.
 */
function convertListToMapping(list: readonly unknown[], path: readonly PropertyKey[]): unknown {
  const entries = list.flatMap((entry): readonly (readonly [string, unknown])[] => {
    if (!isYamlMapping(entry)) return [];
    const [first, ...more] = Object.entries(entry);
    if (first !== undefined && more.length === 0) return [first];
    const { [path[1] === 'patch' ? 'vmid' : 'name']: name, ...others } = entry;
    if (typeof name !== 'string' && typeof name !== 'number') return [];
    // For a guest, `name` is also a setting, so it stays in the entry.
    return [[String(name), others['vmid'] === undefined ? others : entry]];
  });
  const isLossless = entries.length === list.length && new Set(entries.map(([key]) => key)).size === entries.length;
  return isLossless ? Object.fromEntries(entries) : undefined;
}

const choiceSynonyms: Readonly<Record<string, readonly string[]>> = {
  pbs: ['proxmoxbackupserver', 'proxmoxbackup', 'backupserver'],
  omv: ['openmediavault'],
  linux: ['debian', 'ubuntu', 'gnulinux'],
  unifi: ['ubiquiti', 'unifinetwork', 'unificontroller', 'unifios'],
  mail: ['email', 'smtp'],
  implicit: ['ssl', 'ssl/tls', 'smtps'],
  migrate: ['move', 'livemigrate', 'migration'],
  warning: ['warn', 'warnings'],
  error: ['errors'],
  'when-needed': ['auto', 'ifneeded', 'asneeded', 'ifrequired', 'whenrequired', 'ifnecessary', 'whennecessary'],
  full: ['all', 'everything', 'distupgrade', 'fullupgrade'],
  security: ['securityonly', 'onlysecurity', 'securityupdates'],
  quick: ['kexec'],
  continue: ['goon', 'proceed'],
  run: ['runs'],
  nodes: ['node'],
  guests: ['guest'],
  machines: ['machine'],
};

function matchChoice(allowed: readonly string[], rawValue: unknown): string | undefined {
  if (parseBoolean(rawValue) === false) return allowed.find((word) => word === 'never' || word === 'none');
  if (typeof rawValue !== 'string') return undefined;
  const word = normalizeWord(rawValue);
  return allowed.find((choice) => normalizeWord(choice) === word || choiceSynonyms[choice]?.includes(word));
}

function normalizeWord(word: string): string {
  return word.toLowerCase().replaceAll(/[\s_.-]+/g, '');
}

/** Splits a value such as `host: ssh://admin@192.0.2.6:2222` into the settings `host`, `user` and `port`. */
function splitHostUrls(config: unknown): unknown {
  if (!isYamlMapping(config)) return config;
  const groups: readonly (readonly [group: string, key: string | undefined, usual: HostProtocol])[] = [
    ['machines', undefined, 'ssh'],
    ['certificates', 'npm', 'web'],
    ['receivers', 'smtp', 'mail'],
  ];
  const convertedGroups = groups.flatMap(([group, key, defaultProtocol]) => {
    const entries = config[group];
    const convertEntry = (entry: unknown): unknown => {
      if (key === undefined) return splitHostUrl(entry, defaultProtocol);
      return isYamlMapping(entry) && entry[key] !== undefined ? { ...entry, [key]: splitHostUrl(entry[key], defaultProtocol) } : entry;
    };
    return isYamlMapping(entries)
      ? [[group, Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, convertEntry(entry)]))]]
      : [];
  });
  return { ...config, ...Object.fromEntries(convertedGroups) };
}

type HostProtocol = 'ssh' | 'web' | 'mail';

const schemes: Readonly<Record<string, { readonly protocol: HostProtocol; readonly port?: number }>> = {
  'ssh:': { protocol: 'ssh' },
  'http:': { protocol: 'web' },
  'https:': { protocol: 'web', port: 443 },
  'smtp:': { protocol: 'mail' },
  'smtps:': { protocol: 'mail', port: 465 },
};

function splitHostUrl(rawValue: unknown, defaultProtocol: HostProtocol): unknown {
  const entry = defaultProtocol === 'mail' && typeof rawValue === 'string' ? { host: rawValue } : rawValue;
  if (!isYamlMapping(entry) || entry['vmid'] !== undefined) return entry;
  const protocol = /unifi|ubiquiti/i.test(String(entry['kind'])) ? 'web' : defaultProtocol;
  const { ssh, ...others } = entry;
  const hostText = entry['host'] ?? (protocol === 'ssh' ? ssh : undefined);
  // A URL path after the host is dropped. A value such as `192.0.2.0/24` does not match, because it is a network and not a host.
  const urlPattern = /^(?:([a-z]+:)\/\/)?(?:([a-z_][a-z0-9_-]*)@)?([^@/]+)(?:\/(?!\d+$).*)?$/i;
  const [, schemeText = '', user, address = ''] = typeof hostText === 'string' ? (urlPattern.exec(hostText.trim()) ?? []) : [];
  const scheme = schemes[schemeText.toLowerCase()];
  const found = parseHostAndPort(address);
  if (found === undefined || (scheme === undefined && schemeText !== '') || (user !== undefined && protocol !== 'ssh')) return entry;
  // The port of a URL is ignored if its scheme is for another protocol, such as `https:` for an SSH host.
  const port = scheme !== undefined && scheme.protocol !== protocol ? undefined : (found.port ?? scheme?.port);
  const fromUrl = { ...omitUndefined({ user, port }) };
  // Port 465 uses implicit TLS.
  const encrypted = protocol === 'mail' && Number(port ?? entry['port']) === 465 && entry['tls'] === undefined ? { tls: 'implicit' } : {};
  // If the URL contradicts a separate `user` or `port` setting, the entry is left unchanged so that the schema reports it.
  const isConsistent = Object.entries(fromUrl).every(([key, value]) => [undefined, value, `${value}`].includes(entry[key] as typeof value));
  return isConsistent ? { ...(entry['host'] === undefined ? others : entry), host: found.host, ...fromUrl, ...encrypted } : entry;
}

/** Accepts values that can mean only one thing: one entry instead of a list, `yes` for true, `Always`, `1h`, `OpenMediaVault`. */
import type { z } from 'zod';
import { parseHostAndPort } from '../../model/network/address.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isMapping, getConfigKeyUnit, getValueAtPath } from '../schema-keys.ts';
import { parseQuantity } from './quantity.ts';
import { inlineSecretMessage } from '../sections/receivers.ts';
import { configSchema } from '../schema.ts';
import { parseVmidReference } from '../sections/value-schemas.ts';

/** Problems in an entry only show once its kind is understood. */
const maxRounds = 5;

/** @param value the whole configuration as it was read @returns the same with values that fit the schema, and mistakes as they are */
export function coerceConfigValues(value: unknown): unknown {
  let config = splitHostUrls(value);
  for (let round = 0; round < maxRounds; round++) {
    const issues = configSchema.safeParse(config).error?.issues ?? [];
    const next = applyChanges(config, collectChanges(issues, config));
    if (next === config) break;
    config = next;
  }
  return config;
}

/** A new value, or changes below it. */
interface ChangeTree {
  replacement?: { readonly value: unknown };
  readonly below: Map<string, ChangeTree>;
}

function collectChanges(issues: readonly z.core.$ZodIssue[], config: unknown): ChangeTree {
  const all: ChangeTree = { below: new Map() };
  for (const issue of issues.flatMap((one) => flattenUnionIssue(one))) {
    const given = getValueAtPath(config, issue.path);
    const value = coerceValue(issue, given);
    if (value === given) continue;
    let at = all;
    for (const part of issue.path.map(String)) {
      const below = at.below.get(part) ?? { below: new Map<string, ChangeTree>() };
      at.below.set(part, below);
      at = below;
    }
    at.replacement ??= { value };
  }
  return all;
}

/** If several forms are possible, each has its own issues. */
function flattenUnionIssue(issue: z.core.$ZodIssue): readonly z.core.$ZodIssue[] {
  if (issue.code !== 'invalid_union' || issue.errors.length === 0) return [issue];
  return issue.errors.flat().flatMap((inner) => flattenUnionIssue({ ...inner, path: [...issue.path, ...inner.path] }));
}

function applyChanges(value: unknown, { replacement: instead, below }: ChangeTree): unknown {
  if (instead !== undefined) return instead.value;
  if (below.size === 0) return value;
  const one = (entry: unknown, key: string): unknown => {
    const change = below.get(key);
    return change === undefined ? entry : applyChanges(entry, change);
  };
  if (Array.isArray(value)) return value.map((entry: unknown, index) => one(entry, `${index}`));
  return isMapping(value) ? Object.fromEntries(Object.entries(value).map(([key, entry]) => [key, one(entry, key)])) : value;
}

function coerceValue(issue: z.core.$ZodIssue, given: unknown): unknown {
  // `drain: [always]`
  if (issue.code !== 'custom' && expectsScalar(issue) && Array.isArray(given) && given.length === 1 && !isMapping(given[0]))
    return given[0];
  if (issue.code === 'invalid_value') return matchChoice(issue.values.map(String), given) ?? given;
  if (issue.code === 'invalid_union')
    return matchChoice(((issue as { readonly options?: readonly unknown[] }).options ?? []).map(String), given) ?? given;
  if (issue.code !== 'invalid_type') return given;
  const { expected } = issue;
  if (expected === 'array' && meansEmpty(given, issue.path, true)) return [];
  if ((expected === 'object' || expected === 'record') && meansEmpty(given, issue.path, expected === 'record')) return {};
  // `guests: shutdown`
  if (expected === 'object' && issue.path.join('.') === 'guests' && typeof given === 'string') return { default: given };
  // `windows: { sun: 03:00-07:00 }`
  if (expected === 'array' && issue.path[0] === 'windows' && isMapping(given)) return Object.entries(given).map((entry) => entry.join(' '));
  // `node: [nas, pve1]`
  if (expected === 'object' && issue.path.length === 2 && issue.path[0] === 'exporters' && !isMapping(given) && given !== null)
    return { on: given };
  if (issue.message === inlineSecretMessage && typeof given === 'string' && secretFilePattern.test(given)) return { file: given };
  if (expected === 'array' && typeof given === 'number') return [given];
  if (expected === 'array' && typeof given === 'string')
    return keysWithCommasPattern.test(issue.path.join('.')) ? [given] : splitEntries(given);
  if ((expected === 'record' || expected === 'object') && Array.isArray(given)) return convertListToMapping(given, issue.path) ?? given;
  if (expected === 'boolean') return parseBoolean(given) ?? given;
  if (expected === 'string' && typeof given === 'number') return String(given);
  return typeof given === 'string' && (expected === 'number' || expected === 'int')
    ? (parseNumber(given.trim(), issue.path) ?? given)
    : given;
}

function expectsScalar(issue: z.core.$ZodIssue): boolean {
  if (issue.code === 'invalid_type') return ['string', 'number', 'int', 'boolean'].includes(issue.expected);
  return issue.code === 'invalid_value';
}

/** Other texts that begin with a slash may be the secret itself. */
const secretFilePattern = /^\/(etc|home|mnt|opt|root|run|srv|usr|var)\/[\w.+/-]*[\w]$/;

function parseNumber(text: string, path: readonly PropertyKey[]): number | undefined {
  if (path[path.length - 1] === 'vmid') return parseVmidReference(text);
  // Three digits behind a point may be thousands.
  const plain = /^\+?(\d+(\.\d{1,2})?(e\+?\d+)?|0x[\da-f]+|0o[0-7]+)$/i.test(text) ? Number(text) : Number.NaN;
  if (Number.isSafeInteger(plain)) return plain;
  const unit = getConfigKeyUnit(path.map(String));
  return unit === undefined ? undefined : parseQuantity(text, unit);
}

/** Their defaults are not empty, so that no value could mean either. */
const keysWithNonEmptyDefault: ReadonlySet<PropertyKey | undefined> = new Set(['receivers', 'hold_paths', 'prometheus']);

function meansEmpty(given: unknown, path: readonly PropertyKey[], isList: boolean): boolean {
  const [group, key] = path;
  if (path.length > 2 || (key !== undefined && group !== 'guests')) return false;
  // All lines below it are commented out.
  if (given === null) return !keysWithNonEmptyDefault.has(group);
  // No windows could mean any time or never.
  return isList && group !== 'windows' && typeof given === 'string' && /^\s*(none|no|off|nobody|nothing)\s*$/i.test(given);
}

/** Their entries may have commas. */
const keysWithCommasPattern = /^windows$|\.checks$/;

/** `"Some, Body" <me@example.org>, you@example.org` are two. */
function splitEntries(text: string): readonly string[] {
  const entries = (text.match(/(?:"[^"]*"|[^",;])+/g) ?? []).map((entry) => entry.trim()).filter((entry) => entry !== '');
  return entries.length === 0 ? [text] : entries;
}

function parseBoolean(given: unknown): boolean | undefined {
  if (given === 1 || given === 0) return given === 1;
  const [, on, off] =
    (typeof given === 'string' && /^\s*(?:(y|yes|on|true|1|enabled?)|(n|no|off|false|0|disabled?))\s*$/i.exec(given)) || [];
  return on === undefined && off === undefined ? undefined : on !== undefined;
}

/** A list of `110: dns1`, or of `name: nas` with its settings. */
function convertListToMapping(list: readonly unknown[], path: readonly PropertyKey[]): unknown {
  const entries = list.flatMap((entry): readonly (readonly [string, unknown])[] => {
    if (!isMapping(entry)) return [];
    const [first, ...more] = Object.entries(entry);
    if (first !== undefined && more.length === 0) return [first];
    const { [path[1] === 'patch' ? 'vmid' : 'name']: name, ...others } = entry;
    if (typeof name !== 'string' && typeof name !== 'number') return [];
    // The name of a guest is also one of its settings.
    return [[String(name), others['vmid'] === undefined ? others : entry]];
  });
  const isWhole = entries.length === list.length && new Set(entries.map(([key]) => key)).size === entries.length;
  return isWhole ? Object.fromEntries(entries) : undefined;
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
};

function matchChoice(allowed: readonly string[], given: unknown): string | undefined {
  if (parseBoolean(given) === false) return allowed.find((word) => word === 'never' || word === 'none');
  if (typeof given !== 'string') return undefined;
  const word = normalizeWord(given);
  return allowed.find((choice) => normalizeWord(choice) === word || choiceSynonyms[choice]?.includes(word));
}

function normalizeWord(word: string): string {
  return word.toLowerCase().replaceAll(/[\s_.-]+/g, '');
}

/** `host: https://admin@192.0.2.6:2222/page` becomes `host`, `user` and `port`. */
function splitHostUrls(config: unknown): unknown {
  if (!isMapping(config)) return config;
  const groups: readonly (readonly [group: string, key: string | undefined, usual: HostProtocol])[] = [
    ['machines', undefined, 'ssh'],
    ['certificates', 'npm', 'web'],
    ['receivers', 'smtp', 'mail'],
  ];
  const changed = groups.flatMap(([group, key, usual]) => {
    const entries = config[group];
    const one = (entry: unknown): unknown => {
      if (key === undefined) return splitHostUrl(entry, usual);
      return isMapping(entry) && entry[key] !== undefined ? { ...entry, [key]: splitHostUrl(entry[key], usual) } : entry;
    };
    return isMapping(entries) ? [[group, Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, one(entry)]))]] : [];
  });
  return { ...config, ...Object.fromEntries(changed) };
}

type HostProtocol = 'ssh' | 'web' | 'mail';

const schemes: Readonly<Record<string, { readonly way: HostProtocol; readonly port?: number }>> = {
  'ssh:': { way: 'ssh' },
  'http:': { way: 'web' },
  'https:': { way: 'web', port: 443 },
  'smtp:': { way: 'mail' },
  'smtps:': { way: 'mail', port: 465 },
};

function splitHostUrl(given: unknown, usual: HostProtocol): unknown {
  const entry = usual === 'mail' && typeof given === 'string' ? { host: given } : given;
  if (!isMapping(entry) || entry['vmid'] !== undefined) return entry;
  const way = /unifi|ubiquiti/i.test(String(entry['kind'])) ? 'web' : usual;
  const { ssh, ...others } = entry;
  const written = entry['host'] ?? (way === 'ssh' ? ssh : undefined);
  // A number behind a slash would be that of a network.
  const form = /^(?:([a-z]+:)\/\/)?(?:([a-z_][a-z0-9_-]*)@)?([^@/]+)(?:\/(?!\d+$).*)?$/i;
  const [, before = '', user, address = ''] = typeof written === 'string' ? (form.exec(written.trim()) ?? []) : [];
  const scheme = schemes[before.toLowerCase()];
  const found = parseHostAndPort(address);
  if (found === undefined || (scheme === undefined && before !== '') || (user !== undefined && way !== 'ssh')) return entry;
  // The port of a web page is not that of ssh.
  const port = scheme !== undefined && scheme.way !== way ? undefined : (found.port ?? scheme?.port);
  const said = { ...omitUndefined({ user, port }) };
  // Port 465 is TLS from the start.
  const encrypted = way === 'mail' && Number(port ?? entry['port']) === 465 && entry['tls'] === undefined ? { tls: 'implicit' } : {};
  // If two differ, it is unclear which is right.
  const isAgreed = Object.entries(said).every(([key, value]) => [undefined, value, `${value}`].includes(entry[key] as typeof value));
  return isAgreed ? { ...(entry['host'] === undefined ? others : entry), host: found.host, ...said, ...encrypted } : entry;
}

/**
 * Parses the HA manager's rules, groups and resources. A key or value that proxroll does not know may reverse the meaning of the others,
 * as `affinity` does, so it is reported and never dropped.
 */
import type { HaRule } from '../../../model/cluster/cluster-state.ts';
import { redactUrlQueries } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { splitAndSortList } from '../../core/lenient-json.ts';
import { parsePveBoolean } from '../pve-boolean.ts';
import { getValue, isSet, type Section } from './section-config.ts';

export interface HaConfig {
  readonly haRules: readonly HaRule[];
  /**
   * Lists the HA services that are not moved back to their preferred node, because they have `failback 0` or, on Proxmox VE 8, their group
   * has `nofailback`.
   */
  readonly withoutFailback: readonly string[];
  /** Maps HA services to the keys of their entries in resources.cfg whose name or value proxroll does not know. */
  readonly unknownHaOptions: Readonly<Record<string, readonly string[]>>;
}

/** Maps each known key of a section to a test of its value. */
type KnownKeys = ReadonlyMap<string, (value: string) => boolean>;

const isAnyText = (): boolean => true;
const isFlag = (value: string): boolean => value === '' || parsePveBoolean(value) !== undefined;
const isAffinity = (value: string): boolean => value === 'positive' || value === 'negative';
const isNodeList = (value: string): boolean => splitAndSortList(value).every((entry) => /^[a-z\d][a-z\d-]*(:\d+)?$/i.test(entry));
const isServiceList = (value: string): boolean => splitAndSortList(value).every((entry) => /^(vm|ct):\d+$/.test(entry));

const commonRuleKeys = { resources: isServiceList, affinity: isAffinity, disable: isFlag, comment: isAnyText };
const keysByRuleType: ReadonlyMap<string, KnownKeys> = new Map([
  ['node-affinity', new Map(Object.entries({ ...commonRuleKeys, nodes: isNodeList, strict: isFlag }))],
  ['resource-affinity', new Map(Object.entries(commonRuleKeys))],
]);
const groupKeys: KnownKeys = new Map(Object.entries({ nodes: isNodeList, restricted: isFlag, nofailback: isFlag, comment: isAnyText }));
const resourceKeys: KnownKeys = new Map(
  Object.entries({
    ...{ state: isAnyText, group: isAnyText, comment: isAnyText, max_restart: isAnyText, max_relocate: isAnyText },
    ...{ failback: isFlag, 'auto-rebalance': isFlag },
  }),
);

const maxQuotedLength = 80;

/** The arguments are the sections of rules.cfg, groups.cfg and resources.cfg. */
export function parseHaConfig(rules: readonly Section[], groups: readonly Section[], resources: readonly Section[]): HaConfig {
  const unknownOptions = resources.flatMap((resource) => {
    const keys = listUnknownEntries(resource, resourceKeys).map(([key]) => toSingleLine(key, maxQuotedLength));
    return keys.length === 0 ? [] : [[getServiceId(resource), keys] as const];
  });
  return {
    haRules: [
      ...rules.filter((rule) => !isSet(rule, 'disable')).map((rule) => parseRule(rule, resources)),
      ...groups.map((group) => convertGroupToRule(group, resources)),
    ],
    withoutFailback: listServicesWithoutFailback(groups, resources),
    unknownHaOptions: Object.fromEntries(unknownOptions),
  };
}

function parseRule(section: Section, resources: readonly Section[]): HaRule {
  const { id, type } = section;
  const named = getValue(section, 'resources') ?? '';
  // A rule that selects its guests in an unknown way may apply to any of them.
  const services = named !== '' && isServiceList(named) ? splitAndSortList(named) : resources.map(getServiceId);
  const reason = findUnsupportedPart(section);
  if (reason !== undefined) return { kind: 'unsupported', id, services, reason };
  const isNegative = getValue(section, 'affinity') === 'negative';
  if (type === 'resource-affinity') return { kind: type, id, services, affinity: isNegative ? 'negative' : 'positive' };
  const affinity = isNegative ? { affinity: 'negative' as const } : {};
  return { kind: 'node-affinity', id, services, ...parseNodeList(section), strict: isSet(section, 'strict'), ...affinity };
}

/** Describes the first part of a rule that proxroll cannot interpret. */
function findUnsupportedPart(rule: Section): string | undefined {
  const knownKeys = keysByRuleType.get(rule.type);
  if (knownKeys === undefined) return `the unknown type "${toSingleLine(rule.type, maxQuotedLength)}"`;
  const unknown = describeUnknownEntry(rule, knownKeys);
  if (unknown !== undefined) return unknown;
  const missing = ['resources', rule.type === 'node-affinity' ? 'nodes' : 'affinity'].find((key) => (getValue(rule, key) ?? '') === '');
  if (missing !== undefined) return `no "${missing}" option`;
  // Proxmox VE rejects such a rule.
  const hasPriorities = Object.values(parseNodeList(rule).priorities ?? {}).some((priority) => priority > 0);
  return hasPriorities && getValue(rule, 'affinity') === 'negative' ? 'priorities for nodes that it avoids' : undefined;
}

function listUnknownEntries({ keys }: Section, knownKeys: KnownKeys): Section['keys'] {
  return keys.filter(([key, value]) => knownKeys.get(key)?.(value) !== true);
}

function describeUnknownEntry(section: Section, knownKeys: KnownKeys): string | undefined {
  const [entry] = listUnknownEntries(section, knownKeys);
  return entry === undefined ? undefined : `the unknown option "${toSingleLine(redactUrlQueries(entry.join(' ')), maxQuotedLength)}"`;
}

/** In a list such as `pve1:2,pve2`, the number after the colon is the node's priority. */
function parseNodeList(section: Section): { readonly nodes: readonly string[]; readonly priorities?: Readonly<Record<string, number>> } {
  const entries = splitAndSortList(getValue(section, 'nodes')).map((entry) => entry.split(':'));
  const priorities = Object.fromEntries(entries.flatMap(([name = '', number]) => (number === undefined ? [] : [[name, Number(number)]])));
  return { nodes: entries.map(([name = '']) => name), ...(Object.keys(priorities).length === 0 ? {} : { priorities }) };
}

/**
 * Converts an HA group of Proxmox VE 8 to the equivalent node affinity rule. Proxmox VE deletes the groups file once it has done this
 * conversion itself.
 */
function convertGroupToRule(group: Section, resources: readonly Section[]): HaRule {
  const { id } = group;
  const services = resources.filter((resource) => getValue(resource, 'group') === id).map(getServiceId);
  const reason = describeUnknownEntry(group, groupKeys);
  if (reason !== undefined) return { kind: 'unsupported', id, services, reason };
  return { kind: 'node-affinity', id, services, ...parseNodeList(group), strict: isSet(group, 'restricted') };
}

function listServicesWithoutFailback(groups: readonly Section[], resources: readonly Section[]): readonly string[] {
  const noFailbackGroups = groups.filter((group) => isSet(group, 'nofailback')).map(({ id }) => id);
  return resources
    .filter(
      (resource) =>
        parsePveBoolean(getValue(resource, 'failback')) === false || noFailbackGroups.includes(getValue(resource, 'group') ?? ''),
    )
    .map(getServiceId);
}

function getServiceId({ type, id }: Section): string {
  return `${type}:${id}`;
}

/** Decides which machine a name on the command line means. Every command that takes a machine asks here, so all take the same forms. */
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import type { Config } from '../../config/schema.ts';
import { findGuestName, parseGuestSelector, type SelectableGuest, parseTypedGuest } from '../../model/guest-selectors/selector.ts';
import { formatGuestTitle } from '../../model/guests/guest.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import { formatList } from '../../model/text/format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineRef } from '../../model/guests/guest-identities.ts';

export interface NamedMachine {
  readonly kind: 'node' | 'guest' | 'machine';
  /** The name that plans and records use, such as `pve1` or `ct 101 (dns)`. */
  readonly title: string;
  /** It is empty for a guest whose node has not reported it. */
  readonly name: string;
  readonly vmid?: number;
  readonly node?: string;
  /** The key under `machines`, which a guest may have too. */
  readonly key?: string;
  readonly formerNames?: readonly string[];
  readonly isTemplate?: boolean;
}

export interface MachineList<Machine extends NamedMachine = NamedMachine> {
  readonly machines: readonly Machine[];
  /** Why the guests are missing from the list. */
  readonly guestListError?: string;
}

export type NameProblem = Pick<Finding, 'headline' | 'evidence' | 'advice'>;

type MachinesConfig = Pick<Config, 'machines'>;
type ListedGuest = SelectableGuest & { readonly node?: string; readonly template?: boolean };

export function nameNode(name: string): NamedMachine {
  return { kind: 'node', title: name, name };
}

export function listClusterMachines(
  config: MachinesConfig,
  nodes: readonly string[],
  guests: QueryResult<readonly ListedGuest[]>,
): MachineList {
  const named = valueOrDefault(guests, []).map((guest): NamedMachine => {
    const { vmid, node, formerNames, template: isTemplate } = guest;
    const details = omitUndefined({ node, formerNames, isTemplate, key: findMachineKey(vmid, config) });
    return { kind: 'guest', title: formatGuestTitle(guest), name: findGuestName(guest) ?? '', vmid, ...details };
  });
  const others = Object.keys(config.machines)
    .filter((key) => !named.some((guest) => guest.key === key))
    .map((key): NamedMachine => ({ kind: 'machine', title: key, name: key, key }));
  return {
    machines: [...nodes.map(nameNode), ...named.sort((a, b) => (a.vmid ?? 0) - (b.vmid ?? 0)), ...others],
    ...(guests.known ? {} : { guestListError: guests.why }),
  };
}

export function listDiscoveredMachines(config: MachinesConfig, { nodes, guests }: Pick<ClusterState, 'nodes' | 'guests'>): MachineList {
  return listClusterMachines(
    config,
    nodes.map(({ name }) => name),
    guests,
  );
}

/** Describes a machine that a stored file names. */
export function nameStoredMachine({ machine: title, vmid, name = '' }: MachineRef, config: MachinesConfig): NamedMachine {
  const isNode = /^[a-z0-9-]+$/i.test(title) && !Object.hasOwn(config.machines, title);
  if (vmid === undefined) return isNode ? nameNode(title) : { kind: 'machine', title, name: title, key: title };
  return { kind: 'guest', title, name, vmid, ...omitUndefined({ key: findMachineKey(vmid, config) }) };
}

function findMachineKey(vmid: number, { machines }: MachinesConfig): string | undefined {
  return Object.entries(machines).find(([, entry]) => entry.kind !== 'unifi' && entry.vmid === vmid)?.[0];
}

/**
 * Lists every machine that a word can mean: a name, `node:NAME`, `machine:NAME`, `name:NAME`, a VMID such as `103` or `ct/103`, or a title
 * such as `ct 103 (docker)`. Letter case matters only between names that differ in nothing else.
 */
export function listMeanings<Machine extends NamedMachine>(input: string, machines: readonly Machine[]): readonly Machine[] {
  const word = input.trim().normalize('NFC');
  const selector = parseGuestSelector(word);
  const typed = parseTypedGuest(word);
  const vmid = typed?.vmid;
  const guestName = selector?.kind === 'name' ? selector.name : typed?.name;
  const [, prefix = '', qualified] = /^(node|machine)\s*[\s:/]\s*(.+)$/i.exec(word) ?? [];
  const listMatches = (fold: (name: string) => string): readonly Machine[] => {
    const isSame = (a: string | undefined, b: string | undefined): boolean => a !== undefined && b !== undefined && fold(a) === fold(b);
    const isCalled = (name: string | undefined, kind: string): boolean =>
      isSame(name, word) || (prefix.toLowerCase() === kind && isSame(name, qualified));
    const guests = machines.filter((one) => one.kind === 'guest' && (vmid === undefined ? guestName !== undefined : one.vmid === vmid));
    const present = guests.filter(({ name }) => guestName === undefined || isSame(name, guestName));
    // A former name does not make the present name of another guest ambiguous.
    const named = present.length > 0 ? present : guests.filter(({ formerNames = [] }) => formerNames.some((one) => isSame(one, guestName)));
    return machines.filter(
      (one) => named.includes(one) || isCalled(one.key, 'machine') || (one.kind === 'node' && isCalled(one.name, 'node')),
    );
  };
  const exact = listMatches((name) => name);
  const matches = exact.length > 0 ? exact : listMatches((name) => name.toLowerCase());
  // A template is never patched, so it does not make the name of its clone ambiguous.
  const real = matches.filter(({ isTemplate }) => isTemplate !== true);
  return real.length > 0 ? real : matches.slice(0, 1);
}

/** Returns the one machine that a word means. A node or another machine goes before a guest of its name, which still has its VMID. */
export function resolveMachineName<Machine extends NamedMachine>(word: string, list: MachineList<Machine>): Machine | NameProblem {
  const meanings = listMeanings(word, list.machines);
  const [first, ...others] = meanings.some(({ kind }) => kind !== 'guest') ? meanings.filter(({ kind }) => kind !== 'guest') : meanings;
  if (first === undefined) return explainUnknownName(word, list);
  return others.length === 0 || first.kind === 'node' ? first : explainAmbiguousName(word, meanings);
}

export function explainAmbiguousName(word: string, meanings: readonly NamedMachine[]): NameProblem {
  const describe = ({ kind, title }: NamedMachine): string => ({ node: `node ${title}`, guest: title, machine: `machines.${title}` })[kind];
  return {
    headline: `the name ${toSingleLine(word, 100)} is ambiguous`,
    evidence: `it can mean ${formatList(meanings.map(describe))}`,
    advice: `use one of these instead: ${meanings.map(({ kind, name, vmid }) => vmid ?? `${kind}:${name}`).join(', ')}`,
  };
}

export function explainUnknownName(word: string, { machines, guestListError }: MachineList, suggestion?: string): NameProblem {
  const shown = toSingleLine(word, 100);
  const selector = parseGuestSelector(word);
  if (guestListError !== undefined && selector !== undefined) return explainUnlistedGuests(shown, guestListError);
  const silent = machines.flatMap(({ name, node }) => (name === '' && selector?.kind === 'name' ? (node ?? []) : []));
  const silentNodes = [...new Set(silent)].sort(compareNamesNaturally);
  const closest = suggestion ?? findClosestName(word, machines);
  return {
    headline: `no node, guest or machine matches ${shown}`,
    evidence: silentNodes.length === 0 ? '' : `the names of the guests on ${formatList(silentNodes)} are unknown at the moment`,
    advice:
      closest === undefined ? rich`give a name or a VMID; to list the machines: ${cmd`proxroll updates`}` : `did you mean ${closest}?`,
  };
}

export function findClosestName(word: string, machines: readonly NamedMachine[]): string | undefined {
  const names = machines.flatMap(({ name, key }) => [name, key ?? '']).filter((name) => name !== '');
  return findClosestMatch(word, [...new Set(names)]);
}

export function explainUnlistedGuests(word: string, why: string): NameProblem {
  return {
    headline: `cannot tell what ${word} means, because the guests cannot be listed`,
    evidence: why,
    advice: rich`fix that, then: ${cmd`proxroll check`}`,
  };
}

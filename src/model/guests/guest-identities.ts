/**
 * A plan and a journal entry carry the identity of each guest that they name. Whatever needs a guest's VMID or name reads it there, and
 * whatever compares machines across runs uses the VMID, because a title changes when its guest is renamed.
 */
import { valueOrDefault } from '../query-result.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts, type GuestIdentity } from './guest.ts';

export interface NamedGuestIdentity extends GuestIdentity {
  /** It is missing if the guest's node has not reported it. */
  readonly name?: string;
}

/** A plan, a journal entry or the state of a run. */
export interface GuestIdentities {
  /** The guests that it names. The list is missing if there are none. */
  readonly identities?: readonly NamedGuestIdentity[] | undefined;
}

/** A node, a guest or another machine. Only a guest has the last two fields. */
export interface MachineRef {
  readonly machine: string;
  readonly vmid?: number | undefined;
  readonly name?: string | undefined;
}

export type GuestLookup = (title: string) => NamedGuestIdentity | undefined;

export function toNamedGuestIdentity(guest: Pick<GuestFacts, 'kind' | 'vmid' | 'name' | 'configuredName'>): NamedGuestIdentity {
  const name = guest.name || guest.configuredName;
  return { title: formatGuestTitle(guest), kind: guest.kind, vmid: guest.vmid, ...(name ? { name } : {}) };
}

export function identifyClusterGuests({ guests }: Pick<ClusterState, 'guests'>): GuestIdentities {
  return { identities: valueOrDefault(guests, []).map(toNamedGuestIdentity) };
}

export function createGuestLookup(...sources: readonly (GuestIdentities | undefined)[]): GuestLookup {
  const byTitle = new Map(sources.flatMap((source) => source?.identities ?? []).map((guest) => [guest.title, guest]));
  return (title) => byTitle.get(title);
}

/** Collects the guests that any field of a plan or an event names. */
export function identifyNamedGuests(data: unknown, find: GuestLookup): { readonly identities?: readonly NamedGuestIdentity[] } {
  const found = new Map<string, NamedGuestIdentity>();
  const visit = (value: unknown): void => {
    const guest = typeof value === 'string' ? find(value) : undefined;
    if (guest !== undefined) found.set(guest.title, guest);
    if (typeof value === 'object' && value !== null) for (const item of Object.values(value)) visit(item);
  };
  visit(data);
  return found.size === 0 ? {} : { identities: [...found.values()] };
}

export function findGuestIdentity(machine: string, source: GuestIdentities | undefined): NamedGuestIdentity | undefined {
  return source?.identities?.find(({ title }) => title === machine);
}

export function toMachineRef(machine: string, source: GuestIdentities | undefined): MachineRef {
  const guest = findGuestIdentity(machine, source);
  return guest === undefined ? { machine } : { machine, vmid: guest.vmid, name: guest.name };
}

export function toMachineRefs(machines: readonly string[], source: GuestIdentities | undefined): readonly MachineRef[] {
  return machines.map((machine) => toMachineRef(machine, source));
}

/** Returns `wiki` for `ct 104 (wiki)`. */
export function getShortName({ machine, name }: MachineRef): string {
  return name ?? machine;
}

/** Returns what commands and comparisons use: the VMID of a guest, because names need not be unique, or else the machine's name. */
export function getMachineKey({ machine, vmid }: Omit<MachineRef, 'name'>): string {
  return `${vmid ?? machine}`;
}

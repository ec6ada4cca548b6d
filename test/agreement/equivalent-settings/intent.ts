/** Reads what a configuration means for each guest, by the rules of the manual and without the product's functions. */
import { dataServerPattern } from '../../../sim/invariants/saved-state.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';

export type Entries<Value = unknown> = Readonly<Record<string, Value>>;
export type PatchEntry = string | boolean | Entries;

/** The keys of a configuration file that the sites and random worlds use to select guests. */
export interface WrittenConfig {
  readonly guests?: {
    readonly policy?: Entries<string>;
    readonly patch?: Entries<PatchEntry>;
    readonly canaries?: Entries<string>;
    readonly clean_up?: string;
  };
  readonly machines?: Entries<{ readonly vmid?: number }>;
  readonly hooks?: Entries<Entries>;
}

export interface Guest extends GuestSpec {
  readonly vmid: string;
  readonly name: string;
}

/** What the owner wants for one guest, however it is written. */
export interface GuestIntent {
  readonly guest: Guest;
  readonly policy: string;
  /** The settings with which it is patched. They are missing if `guests.patch` does not select it. */
  readonly patch: Entries | undefined;
  readonly hasHook: boolean;
  readonly isTarget: boolean;
  /** True if the owner's entries do not give exactly this policy or these settings, so that an entry for its VMID must be added. */
  readonly needsOwnEntry: { readonly policy: boolean; readonly patch: boolean };
}

export function mapEntries<From, To>(entries: Entries<From>, map: (key: string, value: From) => readonly [string, To]): Entries<To> {
  return Object.fromEntries(Object.entries(entries).map(([key, value]) => map(key, value)));
}

export function readSections({ guests = {} }: WrittenConfig): { readonly policy: Entries<string>; readonly patch: Entries<PatchEntry> } {
  return { policy: guests.policy ?? {}, patch: guests.patch ?? {} };
}

export function getTypeSelector({ kind }: Guest): string {
  return kind === 'lxc' ? 'type:ct' : 'type:vm';
}

/** Returns the different values of the most specific entries that have one. More than one is a conflict. */
function readMostSpecific<Entry, Value>(
  entries: Entries<Entry>,
  guest: Guest,
  read: (entry: Entry) => Value | undefined,
): readonly Value[] {
  const { vmid, name, tags = [], pool = '' } = guest;
  const levels = [[vmid], [name], tags.map((tag) => `tag:${tag}`), [`pool:${pool}`], [getTypeSelector(guest)], ['all']];
  const readKey = (key: string) => (key in entries ? [read(entries[key] as Entry)].filter((value) => value !== undefined) : []);
  return [...new Set(levels.map((keys) => keys.flatMap(readKey)).find((values) => values.length > 0))];
}

/** A conflict would keep the run from starting, so the first entry decides. */
export function readIntent(guest: Guest, config: WrittenConfig): GuestIntent {
  const { policy, patch } = readSections(config);
  const policies = readMostSpecific(policy, guest, (value) => value);
  const choices = readMostSpecific(patch, guest, (entry) => (entry === 'never' ? undefined : entry !== false));
  const isForbidden = readMostSpecific(patch, guest, (entry) => entry === 'never' || undefined).length > 0;
  const settings = ['snapshot', 'backup', 'checks', 'update', 'upgrade', 'reboot', 'hold_paths', 'ssh'].map(
    (key) => [key, readMostSpecific(patch, guest, (entry) => (typeof entry === 'object' ? entry[key] : undefined))] as const,
  );
  const isChosen = choices[0] === true && !isMachine(guest, config);
  const isPatched = isChosen && !isForbidden && guest.template !== true;
  const hasConflict = [choices, ...settings.map(([, values]) => values)].some((values) => values.length > 1);
  const wanted = isPatched
    ? Object.fromEntries(settings.flatMap(([key, values]) => values.slice(0, 1).map((value) => [key, value])))
    : undefined;
  const isInexact = hasConflict || isChosen !== isPatched || needsOwnSnapshotSetting({ guest, patch: wanted });
  return {
    guest,
    policy: policies[0] ?? 'migrate',
    patch: wanted,
    hasHook: false,
    isTarget: false,
    // A guest that is chosen but not patched would be reported as skipped, unlike one that is not chosen.
    needsOwnEntry: { policy: policies.length > 1, patch: isInexact && !isMachine(guest, config) },
  };
}

/** A group's entry never rolls back a server that holds the data of others. */
export function needsOwnSnapshotSetting({ guest, patch }: Pick<GuestIntent, 'guest' | 'patch'>): boolean {
  return patch?.['snapshot'] === true && (guest.inside?.services ?? []).some((service) => dataServerPattern.test(service));
}

export function isMachine({ vmid }: Guest, { machines = {} }: WrittenConfig): boolean {
  return Object.values(machines).some((machine) => `${machine.vmid}` === vmid);
}

/** Returns false if the owner's entries leave no way to select the guest by its VMID. */
export function mayBeSelected(guest: Guest, config: WrittenConfig): boolean {
  const isForbidden = readMostSpecific(readSections(config).patch, guest, (entry) => entry === 'never' || undefined).length > 0;
  return !isForbidden && !isMachine(guest, config) && guest.template !== true;
}

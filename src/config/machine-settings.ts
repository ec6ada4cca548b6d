/** Looks up guests, other machines and UniFi controllers in the configuration, and the settings that apply to each. */
import { parseHostAndPort } from '../model/network/address.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { GuestKind, SshTarget } from '../model/guests/guest.ts';
import { listUnknownSelectorKinds, type SelectableGuest } from '../model/guest-selectors/selector.ts';
import { valueOrDefault, type QueryResult } from '../model/query-result.ts';
import {
  decideGuestSelection,
  defaultGuestSettings,
  defaultMachineSettings,
  findGuestConfigByVmid,
  resolveGuestPatchSettings,
  type MachineSettings,
  type PatchCandidate,
} from './guest-patching.ts';
import { parseQuantity } from './parsing/quantity.ts';
import type { Config } from './sections/top-level.ts';
import { limitMachineSettings } from './schedules.ts';
import type { RunConfig } from './run-config.ts';

export type UnifiControllerConfig = Extract<Config['machines'][string], { readonly kind: 'unifi' }>;
type MachineEntry = Exclude<Config['machines'][string], { readonly kind: 'unifi' }>;
export type MachineConfig = MachineEntry & Pick<MachineSettings, 'snapshot'>;

/**
 * Identifies a guest or another machine. A guest is identified by `guest.vmid`. For any other machine, `node` holds the name of its entry
 * under `machines` in the configuration.
 */
export interface MachineId {
  readonly machine: string;
  readonly guest?: { readonly kind: GuestKind; readonly vmid: number };
}

/** A machine with everything that selects its settings. A VMID is not enough for a guest, so neither is a step or a `MachineId`. */
export type SelectableMachine =
  | { readonly kind: 'host'; readonly machine: string }
  | { readonly kind: 'guest'; readonly machine: string; readonly guest: SelectableGuest };

type GuestsAndMachinesConfig = Pick<RunConfig, 'guests' | 'machines' | 'spec'>;

/** Returns the name and settings of every entry under `machines`, except UniFi controllers. */
export function listConfiguredMachines({ machines }: Pick<RunConfig, 'machines'>): readonly (readonly [string, MachineConfig])[] {
  return Object.entries(machines).flatMap(([name, machine]) => (machine.kind === 'unifi' ? [] : [[name, withDefaults(machine)] as const]));
}

function withDefaults(entry: MachineEntry): MachineConfig {
  return { ...entry, snapshot: entry.snapshot ?? (entry.vmid === undefined ? defaultMachineSettings : defaultGuestSettings).snapshot };
}

export function listUnifiControllers({ machines }: Pick<RunConfig, 'machines'>): readonly (readonly [string, UnifiControllerConfig])[] {
  return Object.entries(machines).flatMap(([name, machine]) => (machine.kind === 'unifi' ? [[name, machine] as const] : []));
}

export function findMachineConfigByVmid(config: Pick<RunConfig, 'machines'>, vmid: number): readonly [string, MachineConfig] | undefined {
  return listConfiguredMachines(config).find(([, machine]) => machine.vmid === vmid);
}

/**
 * Returns whether the configuration selects this guest for patching. The guest's name must match as well as its VMID, because a VMID can be
 * reused for another guest.
 */
export function isGuestConfiguredForPatching(config: GuestsAndMachinesConfig, guest: PatchCandidate): boolean {
  if (decideGuestSelection(config, guest).kind === 'unselected')
    return findMachineConfigByVmid(config, guest.vmid)?.[1].name === guest.name;
  return (findGuestConfigByVmid(config, guest.vmid)?.name ?? guest.name) === guest.name;
}

export function findMachineConfig(config: Pick<RunConfig, 'machines'>, { machine, guest }: MachineId): MachineConfig | undefined {
  return guest === undefined
    ? listConfiguredMachines(config).find(([name]) => name === machine)?.[1]
    : findMachineConfigByVmid(config, guest.vmid)?.[1];
}

/** A guest that has an entry under `machines` takes nothing from `guests.patch`. */
export function getGuestSettings(config: GuestsAndMachinesConfig, guest: SelectableGuest): MachineSettings {
  const own = findMachineConfigByVmid(config, guest.vmid)?.[1] ?? resolveGuestPatchSettings(config, guest);
  return limitToRun(own, config);
}

function limitToRun(settings: MachineSettings, { spec }: Pick<GuestsAndMachinesConfig, 'spec'>): MachineSettings {
  const limited = limitMachineSettings(settings, spec?.schedule);
  return spec?.overrides?.reboot === undefined ? limited : { ...limited, reboot: spec.overrides.reboot };
}

/** Replaces the name, tags and pool that a guest had at the time of the plan with the current ones, if they are all known. */
export function withCurrentGuest(machine: SelectableMachine, guests: QueryResult<readonly SelectableGuest[]>): SelectableMachine {
  if (machine.kind === 'host') return machine;
  const guest = valueOrDefault(guests, []).find(({ vmid }) => vmid === machine.guest.vmid);
  return guest === undefined || listUnknownSelectorKinds(guest).length > 0 ? machine : { ...machine, guest };
}

/** A host without an entry under `machines`, such as a network device, has the default settings. */
export function getMachineSettings(config: GuestsAndMachinesConfig, machine: SelectableMachine): MachineSettings {
  if (machine.kind === 'guest') return getGuestSettings(config, machine.guest);
  return limitToRun(findMachineConfig(config, machine) ?? defaultMachineSettings, config);
}

/** Returns the configuration with the global settings overridden by those of one machine. */
export function overrideConfigWithMachineSettings<C extends Pick<RunConfig, 'upgrade' | 'hold_paths'>>(
  config: C,
  { upgrade, hold_paths }: MachineSettings,
): C {
  if (upgrade === undefined && hold_paths === undefined) return config;
  return {
    ...config,
    upgrade: upgrade === undefined || upgrade === 'command' || upgrade === 'none' ? config.upgrade : upgrade,
    hold_paths: hold_paths ?? config.hold_paths,
  };
}

/** Returns the maximum allowed age of a guest's newest backup, or `undefined` if the configuration does not require a recent backup. */
export function getMaxBackupAgeMs({ backups }: Pick<RunConfig, 'backups'>): number | undefined {
  return backups.newest === 'any' ? undefined : (parseQuantity(backups.newest, 'minutes') ?? 0) * 60_000;
}

/** Returns what to clean up in guests and other machines. A global `clean_up: none` overrides `guests.clean_up`. */
export function getGuestCleanUpMode({ clean_up, guests }: Pick<RunConfig, 'clean_up' | 'guests'>): Config['clean_up'] {
  return clean_up === 'none' ? 'none' : guests.clean_up;
}

/** Returns the SSH login of a machine, or an empty object for a guest that is reached through its node. */
export function getMachineSshTarget(config: GuestsAndMachinesConfig, machine: MachineId): { readonly ssh?: SshTarget } {
  const { host, port, user: loginName = 'root', ssh } = findMachineConfig(config, machine) ?? {};
  if (host !== undefined) return { ssh: { user: loginName, address: host, ...omitUndefined({ port }) } };
  const [user, hostText = ''] = (findGuestConfigByVmid(config, machine.guest?.vmid ?? 0)?.ssh ?? ssh ?? '').split('@');
  const { host: address, ...portOption } = parseHostAndPort(hostText) ?? {};
  return user === undefined || address === undefined ? {} : { ssh: { user, address, ...portOption } };
}

export interface SshMachine extends SshTarget {
  /** The id is the machine's VMID, or its key under `machines`. */
  readonly id: string;
  readonly name: string;
}

export function listSshMachines(config: GuestsAndMachinesConfig): readonly SshMachine[] {
  const kind = 'qemu';
  const guests = Object.keys(config.guests.patch).flatMap((id) => {
    const entry = findGuestConfigByVmid(config, Number(id));
    return entry === undefined
      ? []
      : [{ id, name: entry.name, ...getMachineSshTarget(config, { machine: id, guest: { kind, vmid: Number(id) } }) }];
  });
  const others = listConfiguredMachines(config).map(([name, { vmid }]) => {
    return { id: name, name, ...getMachineSshTarget(config, { machine: name, ...(vmid === undefined ? {} : { guest: { kind, vmid } }) }) };
  });
  return [...guests, ...others].flatMap(({ ssh, ...machine }) => (ssh === undefined ? [] : [{ ...machine, ...ssh }]));
}

/** Filters the addresses that a machine reports as its own, removing those that the configuration assigns to other machines. */
export function excludeOtherMachinesAddresses(
  claimed: readonly string[],
  machine: MachineId,
  config: GuestsAndMachinesConfig,
): readonly string[] {
  const configured = getMachineSshTarget(config, machine).ssh?.address;
  const taken = new Set(listSshMachines(config).map(({ address }) => address));
  return claimed.filter((address) => address === configured || !taken.has(address));
}

/** A machine that is not a node, and how it is reached. */
import {
  configFor,
  machineByVmid,
  settingsOf,
  sshWayOf,
  type MachineId,
  type MachineSettings,
  type NamedMachine,
} from '../../config/patched-machines.ts';
import type { Config } from '../../config/schema.ts';
import { guestTitle, type GuestFacts } from '../../model/guest.ts';
import type { Snapshot } from '../../model/snapshot.ts';
import type { Host } from '../../ports/shell.ts';
import { guestHost } from '../../run/guest-host.ts';

export interface Machine {
  /** In steps and reports. */
  readonly title: string;
  /** The name that other machines may use. */
  readonly name: string;
  readonly settings: MachineSettings;
  readonly guest?: GuestFacts;
  readonly product?: Product;
}

/** Updated as a whole by its maker. */
export interface Product {
  /** As `applianceOf` returns it. */
  readonly name: string;
}

/** By `kind` in the configuration. */
export const products: Readonly<Partial<Record<NamedMachine['kind'], Product>>> = {
  pbs: { name: 'Proxmox Backup Server' },
  omv: { name: 'OpenMediaVault' },
};

export function machineOfGuest(guest: GuestFacts, config: Pick<Config, 'guests' | 'machines'>): Machine {
  const title = guestTitle(guest);
  const product = products[machineByVmid(config, guest.vmid)?.[1].kind ?? 'linux'];
  const settings = settingsOf(config, { node: title, guest });
  return { title, name: guest.name, guest, settings, ...(product === undefined ? {} : { product }) };
}

export function idOf({ title: node, guest }: Pick<Machine, 'title' | 'guest'>): MachineId {
  return guest === undefined ? { node } : { node, guest: { kind: guest.kind, vmid: guest.vmid } };
}

export function hostOf(machine: Machine, seen: Pick<Snapshot, 'nodes' | 'ownNode'>, config: Config): Host {
  const { title: name, guest } = machine;
  return guest === undefined ? { name, own: false, ...sshWayOf(config, idOf(machine)) } : guestHost(guest, seen, config);
}

export function configOf({ settings }: Machine, config: Config): Config {
  return configFor(config, settings);
}

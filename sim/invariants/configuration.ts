/**
 * Reads the configuration as the manual describes it. The product's own functions are not used, because a fault in them would change the run
 * and its judge in the same way.
 */
import { parseQuantity } from '../../src/config/parsing/quantity.ts';
import { getConfigAt, getSimGuestTags, type RunHistory } from './history.ts';
import { mayGuestBeTiedToNode } from './tied-guests.ts';

type ConfiguredWorld = Pick<RunHistory, 'world' | 'config'>;

/** Tags match in any letter case, so they are compared in lower case. */
export function foldTagCase(key: string): string {
  return key.startsWith('tag:') ? key.toLowerCase() : key;
}

/** Lists the keys that stand for the guest, in groups from the most to the least specific. Compare them after `foldTagCase`. */
export function listGuestKeys(vmid: number, world: RunHistory['world']): readonly (readonly string[])[] {
  const { name, kind, pool } = world.guests.find(vmid) ?? world.spec.guests?.[vmid] ?? {};
  return [
    [`${vmid}`],
    name === undefined ? [] : [name, `name:${name}`],
    ...(world.guests.find(vmid)?.formerNames ?? []).map((former) => [former, `name:${former}`]),
    getSimGuestTags(vmid, world).map((tag) => foldTagCase(`tag:${tag}`)),
    pool === undefined ? [] : [`pool:${pool}`],
    [kind === 'lxc' ? 'type:ct' : 'type:vm'],
    ['all'],
  ];
}

/** Returns the different values that the most specific entries give the guest. More than one is a conflict. */
function readMostSpecific<Value>(
  vmid: number,
  world: RunHistory['world'],
  entries: readonly (readonly [string, Value])[],
): readonly Value[] {
  const groups = listGuestKeys(vmid, world).map((keys) =>
    entries.filter(([key]) => keys.includes(foldTagCase(key))).map(([, value]) => value),
  );
  return [...new Set(groups.find((values) => values.length > 0))];
}

/** Tags that disagree block the guest. */
export function readGuestPolicy(vmid: number, { world, config: { guests } }: ConfiguredWorld): string {
  const [policy = 'migrate', conflicting] = readMostSpecific(vmid, world, Object.entries(guests.policy));
  return conflicting === undefined ? policy : 'block';
}

/** Returns the values of a guest's most specific entries that have the setting. More than one is a conflict. */
function readProtectionSetting(
  vmid: number,
  key: 'snapshot' | 'backup',
  { world, config }: ConfiguredWorld,
): readonly (string | boolean | undefined)[] {
  for (const machine of Object.values(config.machines)) if ('vmid' in machine && machine.vmid === vmid) return [machine[key]];
  const entries = Object.entries(config.guests.patch).flatMap(([selector, entry]) =>
    typeof entry === 'object' && entry[key] !== undefined ? [[selector, entry[key]] as const] : [],
  );
  return readMostSpecific(vmid, world, entries);
}

/**
 * Returns whether the guest is to get a snapshot before it is patched, or `undefined` if its entries disagree. With `if-possible` or a
 * `backup`, a guest that cannot have one may go without.
 */
export function readSnapshotDemand(vmid: number, configured: ConfiguredWorld): 'required' | 'if-possible' | 'none' | undefined {
  const [snapshot = 'if-possible', conflicting] = readProtectionSetting(vmid, 'snapshot', configured);
  if (conflicting !== undefined) return undefined;
  if (snapshot === false) return 'none';
  return snapshot === 'if-possible' || readBackupStorage(vmid, configured) !== undefined ? 'if-possible' : 'required';
}

export function isRollbackLeftToOwner(vmid: number, configured: ConfiguredWorld): boolean {
  const values = readProtectionSetting(vmid, 'snapshot', configured);
  return values.length > 0 && values.every((value) => value === 'keep' || value === false);
}

export function startsIfStopped(vmid: number, { world, config }: ConfiguredWorld): boolean {
  const entries = Object.entries(config.guests.patch).flatMap(([selector, entry]) =>
    typeof entry === 'object' && entry.start_if_stopped !== undefined ? [[selector, entry.start_if_stopped] as const] : [],
  );
  return readMostSpecific(vmid, world, entries).join() === 'true';
}

export function readBackupStorage(vmid: number, configured: ConfiguredWorld): string | undefined {
  const [storage] = readProtectionSetting(vmid, 'backup', configured);
  return typeof storage === 'string' ? storage : undefined;
}

/** Returns the age up to which a backup saves a new one. */
export function readRecentBackupAgeMs({ backups: { newest } }: ConfiguredWorld['config']): number {
  return (newest === 'any' ? 24 * 60 : (parseQuantity(newest, 'minutes') ?? 0)) * 60_000;
}

/** Returns a machine's own setting, by its name in the world's log. */
export function readMachineSetting<Key extends 'upgrade' | 'checks'>(name: string, key: Key, { world, config }: ConfiguredWorld) {
  const vmid = world.guests.all.find(({ inside }) => inside?.name === name)?.vmid;
  for (const machine of Object.values(config.machines)) {
    if ('devices' in machine) continue;
    const isSame = machine.host === undefined ? machine.vmid === vmid : world.machines.at(machine.host)?.name === name;
    if (isSame) return machine[key];
  }
  const entries = Object.entries(config.guests.patch).flatMap(([selector, entry]) =>
    typeof entry === 'object' && entry[key] !== undefined ? [[selector, entry[key]] as const] : [],
  );
  return vmid === undefined ? undefined : readMostSpecific(vmid, world, entries)[0];
}

/** Returns the `upgrade` setting of a guest or another machine, by its name in the world's log. */
export function readMachineUpgrade(name: string, configured: ConfiguredWorld): string {
  return readMachineSetting(name, 'upgrade', configured) ?? configured.config.upgrade;
}

/** Returns the policy that was in effect at the event with this index. `migrate-or-shutdown` counts as the one of the two that it allows. */
export function readGuestPolicyAt(vmid: number, index: number, history: RunHistory): string {
  const atMs = history.facts[index]?.atMs ?? 0;
  const policy = readGuestPolicy(vmid, { world: history.world, config: getConfigAt(history, atMs) });
  if (policy !== 'migrate-or-shutdown') return policy;
  return mayGuestBeTiedToNode(vmid, atMs, history) ? 'shutdown' : 'migrate';
}

/** An entry selects a guest only if the name matches too, because VMIDs are reused. */
export function isListedForPatching(vmid: number, { world, config: { guests, machines } }: ConfiguredWorld): boolean {
  const guest = world.guests.find(vmid);
  const name = guest?.name ?? world.spec.guests?.[vmid]?.name;
  const entry = guests.patch[vmid];
  const listedName = typeof entry === 'object' ? entry.name : entry;
  const others = Object.entries(guests.patch).filter(([key]) => key !== `${vmid}`);
  const keys = listGuestKeys(vmid, world).flat();
  const isForbidden = others.some(([key, value]) => value === 'never' && keys.includes(foldTagCase(key)));
  const choices = readMostSpecific(
    vmid,
    world,
    others.map(([key, value]) => [key, value !== false] as const),
  );
  const isSelected = listedName === undefined ? choices.length === 1 && choices[0] === true : listedName === name;
  if (isSelected && !isForbidden && guest?.template !== true) return true;
  return Object.values(machines).some((machine) => 'vmid' in machine && machine.vmid === vmid && machine.name === name);
}

/** @param name The name of a guest, a machine outside the cluster or a network device in the world's log. */
export function isMachineListed(name: string, { world, config }: ConfiguredWorld): boolean {
  const vmid = /^(?:vm|ct) (\d+) /.exec(name)?.[1];
  if (vmid !== undefined) return isListedForPatching(Number(vmid), { world, config });
  const macs = world.controllers.flatMap(({ devices }) => devices.flatMap((device) => (device.name === name ? [device.mac] : [])));
  return Object.values(config.machines).some((machine) =>
    'devices' in machine
      ? macs.some((mac) => mac in machine.devices)
      : machine.host !== undefined && world.machines.at(machine.host)?.name === name,
  );
}

/** In a pattern, `*` stands for any text. */
export function matchesPackagePattern(name: string, pattern: string): boolean {
  const literals = pattern.split('*').map((part) => part.replace(/\W/g, '\\$&'));
  return new RegExp(`^${literals.join('.*')}$`).test(name);
}

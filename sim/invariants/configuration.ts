/**
 * Reads the configuration as the manual describes it. The product's own functions are not used, because a fault in them would change the run
 * and its judge in the same way.
 */
import { getConfigAt, getSimGuestTags, type RunHistory } from './history.ts';

type ConfiguredWorld = Pick<RunHistory, 'world' | 'config'>;

/** The VMID takes precedence over tags, and tags over the default. Tags that disagree block the guest. */
export function readGuestPolicy(vmid: number, { world, config: { guests } }: ConfiguredWorld): string {
  const tags = getSimGuestTags(vmid, world);
  const [byTag, conflicting] = new Set(Object.entries(guests.by_tag).flatMap(([tag, policy]) => (tags.includes(tag) ? [policy] : [])));
  return guests.by_vmid[vmid] ?? (conflicting === undefined ? byTag : 'block') ?? guests.default;
}

/** Returns the policy that was in effect at the event with this index. */
export function readGuestPolicyAt(vmid: number, index: number, history: RunHistory): string {
  return readGuestPolicy(vmid, { world: history.world, config: getConfigAt(history, history.facts[index]?.atMs ?? 0) });
}

/** An entry selects a guest only if the name matches too, because VMIDs are reused. */
export function isListedForPatching(vmid: number, { world, config: { guests, machines } }: ConfiguredWorld): boolean {
  const guest = world.guests.find(vmid);
  const name = guest?.name ?? world.spec.guests?.[vmid]?.name;
  const entry = guests.patch[vmid];
  if (entry !== undefined) return (typeof entry === 'string' ? entry : entry.name) === name;
  const hasTag = (list: readonly string[]): boolean => getSimGuestTags(vmid, world).some((tag) => list.includes(tag));
  if (hasTag(guests.patch_tags) || (guests.patch_all && guest?.template !== true && !hasTag(guests.never_patch_tags))) return true;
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

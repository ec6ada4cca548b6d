/**
 * Decides from the simulated world whether `migrate-or-shutdown` may shut a guest down. It reads only configuration and hardware, never a
 * state or a fault. Where the exact answer would need the HA manager's choice or a node's files, it allows the shutdown.
 */
import type { SimGuest } from '../guests/guest.ts';
import type { SimNode } from '../hosts/node.ts';
import type { RunHistory } from './history.ts';
import { readNodeSettings } from './node-settings.ts';

export function mayGuestBeTiedToNode(vmid: number, atMs: number, history: RunHistory): boolean {
  const { world } = history;
  const guest = world.guests.findIncludingDeleted(vmid);
  if (guest === undefined) return false;
  const isHa = guest.ha !== undefined;
  // A rule that only prefers some nodes ties no guest.
  const isBound = (world.spec.ha?.rules ?? []).some(
    ({ services, nodes, strict }) => services.some((sid) => sid.endsWith(`:${vmid}`)) && (nodes === undefined || strict === true),
  );
  if (usesOwnNode(guest, world) || (isHa && isBound)) return true;
  const home = world.node(findPresentNode(vmid, atMs, history) ?? guest.home);
  const others = world.nodes.filter((node) => node !== home);
  const isUnsuitable = (node: SimNode): boolean =>
    !readNodeSettings(node.name, history, atMs).receivesGuests || lacksEquipment(guest, home, node, world);
  // Without a rule that could bring it back, an HA guest can be sent to its replica before maintenance.
  const hasRule = (world.spec.ha?.rules ?? []).some(({ services }) => services.some((sid) => sid.endsWith(`:${vmid}`)));
  const withReplica = hasRule ? [] : others.filter(({ name }) => name in (guest.spec.replicas ?? {}));
  return others.every(isUnsuitable) || (isHa && (withReplica.length > 0 ? withReplica : others).some(isUnsuitable));
}

/** Returns the node on which the guest has last arrived or started. A person or the HA manager may have taken it from its first one. */
function findPresentNode(vmid: number, atMs: number, { facts }: RunHistory): string | undefined {
  return facts
    .flatMap(({ event, atMs: eventMs }) =>
      eventMs <= atMs && (event.type === 'guest.moved' || event.type === 'guest.runs') && event.vmid === vmid ? [event.node] : [],
    )
    .at(-1);
}

function usesOwnNode(guest: SimGuest, world: RunHistory['world']): boolean {
  const needsHostFile = Object.entries(guest.configLines).some(
    ([key, value]) =>
      /^(dev\d+|hookscript|lxc\..*)$/.test(key) ||
      (value.includes('media=cdrom') && !value.startsWith('none')) ||
      isLocalExtraVolume(key, value, world),
  );
  const home = world.node(guest.home);
  const hasServerOnSameNode = world.storages.all.some(
    ({ id, server, servedBy }) =>
      guest.disks.some(({ storage }) => storage === id) &&
      (server === home.address ||
        [servedBy, server === undefined ? undefined : world.storages.findRouter(home, server)].some(
          (vmid) => vmid !== undefined && world.guests.find(vmid)?.home === guest.home,
        )),
  );
  const devices = [...guest.localDevices, ...guest.mapped.keys(), ...guest.liveMigrationBlockers, ...guest.bindMounts];
  return needsHostFile || hasServerOnSameNode || devices.length > 0;
}

/** A disk that is given by path, or a detached one, is never replicated. */
function isLocalExtraVolume(key: string, value: string, world: RunHistory['world']): boolean {
  if (/^unused\d+$/.test(key)) return !world.storages.isShared(value.split(':')[0] ?? '');
  return /^(scsi|sata|virtio|ide)\d+$/.test(key) && value.startsWith('/');
}

function lacksEquipment(guest: SimGuest, home: SimNode, node: SimNode, world: RunHistory['world']): boolean {
  const hasReplica = node.name in (guest.spec.replicas ?? {});
  const lacksDisk = guest.disks.some(
    ({ key, storage, replicated }) =>
      world.storages.all.find(({ id }) => id === storage)?.nodes?.includes(node.name) === false ||
      (!world.storages.isShared(storage) && !/^(efidisk|tpmstate)/.test(key) && (!hasReplica || replicated === false)),
  );
  const lacksNetwork =
    Object.values(world.spec.networks ?? {}).some((nodes) => !nodes.includes(node.name)) ||
    world.spec.nodes[home.name]?.links?.join() !== world.spec.nodes[node.name]?.links?.join();
  return lacksDisk || lacksNetwork || node.cpuModel !== home.cpuModel || guest.cores > node.cpus || guest.memoryBytes >= node.memoryBytes;
}

/** Finds the volumes of guests in the pools under them, and keeps each pool's usage in step with its volumes. */
import type { SimGuest, SimGuestDisk } from '../guests/guest.ts';
import type { SimGuests } from '../guests/lifecycle.ts';
import type { VolumeContent } from '../guests/guest-write.ts';
import type { SimVolumeContents } from '../guests/volume-contents.ts';
import { SimVolume } from '../guests/volume.ts';
import type { SimNode } from '../hosts/node.ts';
import type { SimHosts } from '../world/environment.ts';
import type { SimStorages } from './storages.ts';

export interface PoolWorld extends SimHosts {
  readonly guests: SimGuests;
  readonly storages: SimStorages;
  readonly contents: SimVolumeContents;
}

export interface PoolVolume {
  readonly guest: SimGuest;
  readonly disk: SimGuestDisk;
  readonly volume: SimVolume;
  readonly node: SimNode;
  readonly storage: string;
  /** The type of the storage. */
  readonly type: string;
}

/** Lists the volumes that a snapshot of the guest includes. The first has its operating system. */
export function listGuestVolumes(world: PoolWorld, guest: SimGuest): readonly PoolVolume[] {
  const getType = ({ storage }: SimGuestDisk): string => world.storages.find(storage)?.type ?? '';
  const disks = guest.disks.filter(({ key, volume }) => !key.startsWith('unused') && !/^iso\/|cloudinit/.test(volume));
  const [largestZvol] = disks.filter((disk) => getType(disk) === 'zfspool').sort((a, b) => b.bytes - a.bytes);
  return disks.map((disk) => {
    const id = `${disk.storage}:${disk.volume}`;
    const sharers = listSharers(world, guest, disk);
    const volume =
      [guest, ...sharers].find(({ volumes }) => volumes.has(id))?.volumes.get(id) ??
      createVolume(disk, world.contents.getContent(guest, disk), disk === largestZvol ? guest.spec.thickDataBytes : undefined);
    const found = { guest, disk, volume, node: world.node(guest.node), storage: disk.storage, type: getType(disk) };
    // The initial usage of a pool already includes the snapshots that a guest starts with.
    if (guest.volumes.has(id)) changeVolume(world, found, () => followListedSnapshots(world, found, sharers));
    else followListedSnapshots(world, found, sharers);
    guest.volumes.set(id, volume);
    return found;
  });
}

/** Lists the other guests of the node that have the same volume attached. It is one volume, with the snapshots of all of them. */
function listSharers(world: PoolWorld, guest: SimGuest, { key, storage, volume }: SimGuestDisk): readonly SimGuest[] {
  const isSame = (disk: SimGuestDisk): boolean => disk.volume === volume && disk.storage === storage && !disk.key.startsWith('unused');
  // Only further volumes are shared, which spares a search for each guest's main disk.
  if (key === guest.disks[0]?.key) return [];
  return world.guests.on(guest.node).filter((other) => other !== guest && other.disks.some(isSame));
}

/** Lists the volumes that a node has on storages of one type. */
export function listNodeVolumes(world: PoolWorld, node: SimNode, type: 'lvmthin' | 'zfspool'): readonly PoolVolume[] {
  const all = world.guests.on(node.name).flatMap((guest) => listGuestVolumes(world, guest).filter((found) => found.type === type));
  return [...new Map(all.map((found) => [found.volume, found])).values()];
}

/** Changes a volume, and takes the difference in its size from its pool, or returns it. */
export function changeVolume({ storages }: PoolWorld, { volume, storage, node, type }: PoolVolume, change: () => unknown): void {
  const bytesBefore = volume.allocatedBytes;
  change();
  const bytes = volume.allocatedBytes - bytesBefore;
  // A volume on thick LVM has all its space from the start.
  if (bytes === 0 || type === 'lvm' || (bytes < 0 && storages.getPool(storage, node).hasWaitingWriter)) return;
  storages.write(storage, node, bytes, 'volume');
}

/** Restores the guest's operating system if this volume holds it. The lab's real one is restored only once, when the rollback ends. */
export function restoreSystem({ guest, disk }: PoolVolume, snapshot: string): void {
  if (guest.disks[0] !== disk || (guest.lock === 'rollback' && guest.keepSystem !== undefined)) return;
  guest.saved.get(snapshot)?.();
  guest.rolledBackTo = snapshot;
  guest.isFreshlyRolledBack = true;
}

function createVolume({ volume, bytes }: SimGuestDisk, content: VolumeContent, thickDataBytes: number | undefined): SimVolume {
  // The volume ID of a linked clone has its base before a slash.
  const name = volume.split('/').at(-1) ?? volume;
  if (thickDataBytes === undefined) return new SimVolume(name, bytes, 0, content);
  // ZFS also reserves room for a thick zvol's metadata.
  return new SimVolume(name, thickDataBytes, Math.ceil((Math.max(thickDataBytes, bytes) * 65) / 64), content);
}

function hasSnapshot({ snapshots, externalSnapshots }: SimGuest, name: string): boolean {
  return snapshots.includes(name) || externalSnapshots.some((external) => external.name === name);
}

/** A world's description, or a test, lists snapshots without running the storage's commands. */
function followListedSnapshots({ contents }: PoolWorld, { guest, volume, type }: PoolVolume, sharers: readonly SimGuest[]): void {
  const external = type === 'zfspool' ? guest.externalSnapshots : [];
  const listExternalAfter = (previous: string | undefined): readonly string[] =>
    external
      .filter(({ newerThan }) => newerThan.filter((name) => guest.snapshots.includes(name)).at(-1) === previous)
      .map(({ name }) => name);
  const names = [...listExternalAfter(undefined), ...guest.snapshots.flatMap((name) => [name, ...listExternalAfter(name)])];
  for (const name of volume.listedNames) {
    if (names.includes(name) || sharers.some((other) => hasSnapshot(other, name))) continue;
    volume.listedNames.delete(name);
    if (volume.findSnapshot(name) !== undefined) contents.change(true, () => volume.deleteSnapshot(name));
  }
  for (const name of names) {
    if (volume.listedNames.has(name) || guest.incomplete.has(name)) continue;
    volume.listedNames.add(name);
    if (volume.findSnapshot(name) === undefined) volume.takeSnapshot(name);
  }
}

/** Whether a guest's disks can move to a node: by a storage that both share, by a fresh replica, or copied. */
import { formatBytes, gib, formatDuration } from '../text/format.ts';
import type { GuestFacts, GuestVolume, ReplicaFacts } from './guest.ts';
import { knownValue, unknownValue, type QueryResult } from '../query-result.ts';
import type { ClusterState, StorageFacts } from '../cluster/cluster-state.ts';
import { packIntoBins } from './bin-packing.ts';
import type { EvacuationMethod } from './evacuation-method.ts';

/** Settings of the configuration; a missing one has its default. */
export interface DiskMigrationLimits {
  /** The largest total of one guest's local disks that may be copied, in GiB. */
  readonly copied_disks_gib?: number;
  /** The oldest sync of a replica that may be used, in minutes. */
  readonly replica_age_minutes?: number;
}

export const defaultDiskLimits = { copied_disks_gib: 100, replica_age_minutes: 60 } as const;

/** Disks on a storage that only its node has. qm copies cloud-init and TPM state by itself. */
export function listLocalDisks(guest: GuestFacts, snapshot: ClusterState): readonly GuestVolume[] {
  if (!guest.config.known) return [];
  return guest.config.value.volumes.filter(
    (volume) =>
      volume.use === 'disk' &&
      volume.storage !== undefined &&
      !volume.declaredShared &&
      !isOnSharedStorage(volume, guest.node, snapshot.storages),
  );
}

/** The firmware settings of a VM have a few megabytes and may always be copied. */
export function isEfiDisk({ key }: GuestVolume): boolean {
  return /^efidisk\d+$/.test(key);
}

/** Whether its disks have to be copied when it moves: `qm migrate` needs `--with-local-disks` then. */
export function hasLocalDisks(guest: GuestFacts, snapshot: ClusterState): boolean {
  return listLocalDisks(guest, snapshot).length > 0;
}

/** Whether all its local disks are replicated, so that hardly anything is copied. */
export function isFullyReplicated(guest: GuestFacts, snapshot: ClusterState): boolean {
  const disks = listLocalDisks(guest, snapshot);
  return disks.length > 0 && isReplicated(guest) && disks.every((disk) => disk.replicated !== false);
}

export function isReplicated(guest: GuestFacts): boolean {
  return guest.replicas !== undefined && (!guest.replicas.known || guest.replicas.value.length > 0);
}

export function listUnreplicatedDisks(guest: GuestFacts, snapshot: ClusterState): readonly GuestVolume[] {
  const disks = listLocalDisks(guest, snapshot);
  return isReplicated(guest) ? disks.filter(({ replicated }) => replicated === false) : disks;
}

/** @returns why these local disks must not be copied, whatever the target; empty if they may */
export function findDiskCopyObstacles(
  guest: GuestFacts,
  disks: readonly GuestVolume[],
  snapshot: ClusterState,
  limits: DiskMigrationLimits,
): readonly string[] {
  const live = guest.kind === 'qemu';
  if (disks.length === 0 || !guest.config.known) return [];
  const bytes = disks.reduce((sum, disk) => sum + (disk.bytes ?? 0), 0);
  const limit = limits.copied_disks_gib ?? defaultDiskLimits.copied_disks_gib;
  const { snapshots = [] } = guest.config.value;
  const foreign = disks.filter(
    (disk) => !isCopyableStorageType(findVolumeStorage(disk, guest.node, snapshot.storages)?.plugin, snapshots.length > 0, live),
  );
  return [
    ...disks.filter((disk) => disk.bytes === undefined).map((disk) => `the size of ${disk.key} is unknown`),
    ...(bytes > limit * gib ? [`its local disks are ${formatBytes(bytes)} together, and ${limit} GiB may be copied`] : []),
    ...(snapshots.length > 0 && live ? [`it has snapshots (${snapshots.join(', ')}) of disks on local storage`] : []),
    ...foreign
      .filter(() => snapshots.length === 0 || !live)
      .map(
        (disk) =>
          `${disk.key} is on a storage that ${snapshots.length > 0 ? 'cannot be copied with its snapshots' : 'cannot be copied from'} (${disk.storage ?? ''})`,
      ),
  ];
}

/** Storage types that can be copied from one node to another; with snapshots only some, and never live. */
function isCopyableStorageType(plugin: string | undefined, snapshots: boolean, live: boolean): boolean {
  if (plugin === undefined) return true;
  return snapshots && !live ? /^(zfspool|btrfs|dir)$/.test(plugin) : /^(dir|btrfs|zfspool|lvmthin|lvm)$/.test(plugin);
}

/** @returns why its replica on that node cannot be used; empty if it can, or if nothing is replicated */
export function findReplicaObstacles(
  guest: GuestFacts,
  target: string,
  snapshot: ClusterState,
  limits: DiskMigrationLimits,
): readonly string[] {
  const { replicas } = guest;
  if (replicas === undefined) return [];
  if (!replicas.known) return [`its replicas are unknown (${replicas.why})`];
  if (replicas.value.length === 0) return [];
  const replica = replicas.value.find((candidate) => candidate.target === target);
  return replica === undefined ? ['it has no replica there'] : checkReplicaAge(replica, snapshot.takenAtMs, limits);
}

function checkReplicaAge({ lastSyncS, switchedOff }: ReplicaFacts, nowMs: number, limits: DiskMigrationLimits): readonly string[] {
  if (switchedOff === true) return ['its replica there is not kept up (it is switched off)'];
  if (!lastSyncS.known) return [`the age of its replica there is unknown (${lastSyncS.why})`];
  if (lastSyncS.value === 0) return ['its replica there was never synced'];
  const ageMs = nowMs - lastSyncS.value * 1000;
  const limit = limits.replica_age_minutes ?? defaultDiskLimits.replica_age_minutes;
  return ageMs > limit * 60_000 ? [`its replica there is ${formatDuration(ageMs)} old, and ${limit} min are the limit`] : [];
}

export function isOnSharedStorage(volume: GuestVolume, node: string, storages: QueryResult<readonly StorageFacts[]>): boolean {
  return findVolumeStorage(volume, node, storages)?.shared === true;
}

function findVolumeStorage(
  { storage = '' }: GuestVolume,
  node: string,
  storages: QueryResult<readonly StorageFacts[]>,
): StorageFacts | undefined {
  return storages.known ? indexStoragesByNode(storages.value).get(`${node}/${storage}`) : undefined;
}

/** Built once for each snapshot: thousands of guests are checked against dozens of nodes. */
const storageIndexCache = new WeakMap<readonly StorageFacts[], ReadonlyMap<string, StorageFacts>>();

/** By `NODE/STORAGE`. */
export function indexStoragesByNode(storages: readonly StorageFacts[]): ReadonlyMap<string, StorageFacts> {
  const before = storageIndexCache.get(storages);
  if (before !== undefined) return before;
  const rows = new Map(storages.map((row) => [`${row.node}/${row.storage}`, row]));
  storageIndexCache.set(storages, rows);
  return rows;
}

/**
 * Room for disks that are copied to another node. Proxmox VE does not check it: a thin pool or a sparse file takes data until the storage is full,
 * and then every guest on it gets I/O errors.
 */
export interface DiskCapacityOptions {
  readonly way?: EvacuationMethod;
  /** What copies under way will write, in bytes by `NODE/STORAGE`. */
  readonly copying?: Readonly<Record<string, number>>;
  /** Whether a nearly full storage is refused. `allow` is for a guest that goes back: its disks were there before. */
  readonly nearlyFull?: 'refuse' | 'allow';
}

/** Kept free for the guests there, which write during a copy; and the broadcast free space is some seconds old. */
const reservedShare = 0.1;
const maxReservedBytes = 50 * gib;

/** What the guest's local disks will take on that node, in bytes by storage. An existing replica needs no more room. */
export function getBytesToCopyByStorage(guest: GuestFacts, target: string, snapshot: ClusterState): ReadonlyMap<string, number> {
  const replica = guest.replicas?.known === true && guest.replicas.value.some((one) => one.target === target);
  const bytes = new Map<string, number>();
  for (const disk of listLocalDisks(guest, snapshot)) {
    if (disk.storage === undefined || (replica && disk.replicated !== false)) continue;
    // A disk of unknown size is not copied at all (`findDiskCopyObstacles`).
    bytes.set(disk.storage, (bytes.get(disk.storage) ?? 0) + (disk.bytes ?? 0));
  }
  return bytes;
}

/** @returns for each storage that the guest's disks would fill on that node how much they need, and what is free there */
export function findDiskCapacityObstacles(
  guest: GuestFacts,
  target: string,
  snapshot: ClusterState,
  options: DiskCapacityOptions,
): readonly string[] {
  const { way } = options;
  // Without a way it is the HA manager, which copies local disks without asking.
  if (way !== undefined && way !== 'ha-manager' && way !== 'disk-migration') return [];
  return [...getBytesToCopyByStorage(guest, target, snapshot)].flatMap(([storage, bytes]) => {
    const room = getDiskCapacity(target, storage, snapshot, options);
    if (room === undefined) return [];
    if (!room.known) return [`the free space of storage ${storage} there is unknown (${room.why})`];
    return bytes <= room.value.bytes ? [] : [`its disks need ${formatBytes(bytes)} on storage ${storage}, and ${room.value.text}`];
  });
}

export interface DiskCopyCandidate {
  readonly guest: GuestFacts;
  readonly targets: readonly string[];
}

/** @returns the guests whose disks have no room once the others' are copied too, by vmid, with the reason for each node */
export function findGuestsWithoutDiskSpace(
  guests: readonly DiskCopyCandidate[],
  snapshot: ClusterState,
  options: DiskCapacityOptions,
): ReadonlyMap<number, readonly string[]> {
  const out = new Map<number, readonly string[]>();
  const wanted = guests.flatMap(({ guest, targets }) =>
    targets.flatMap((target) =>
      [...getBytesToCopyByStorage(guest, target, snapshot)].map(([storage, bytes]) => ({ guest, target, storage, bytes })),
    ),
  );
  for (const storage of new Set(wanted.map((copy) => copy.storage))) {
    const here = wanted.filter((copy) => copy.storage === storage && copy.bytes > 0);
    const rooms = new Map(here.map(({ target }) => [target, getDiskCapacity(target, storage, snapshot, options)]));
    const bins = [...rooms].flatMap(([name, room]) => (room?.known === true ? [{ name, roomBytes: room.value.bytes }] : []));
    const parcels = [...new Set(here.map(({ guest }) => guest))].flatMap(({ vmid }) => {
      const own = here.filter((copy) => copy.guest.vmid === vmid);
      // A guest with a replica on some node needs no room there.
      const free = guests.some(({ guest, targets }) => guest.vmid === vmid && targets.length > own.length);
      return free ? [] : [{ id: vmid, bytes: Math.max(...own.map(({ bytes }) => bytes)), allowed: own.map(({ target }) => target) }];
    });
    for (const { id, bytes, allowed } of packIntoBins(parcels, bins).unplaced)
      out.set(
        id,
        allowed.map((node) => {
          const room = rooms.get(node);
          const text = room?.known === true ? room.value.text : 'its free space is unknown';
          return `${node}: its disks need ${formatBytes(bytes)} on storage ${storage} besides those of other guests, and ${text}`;
        }),
      );
  }
  return out;
}

interface DiskCapacity {
  /** For disks that are copied; negative if less than the reserve is free. */
  readonly bytes: number;
  readonly text: string;
}

/** @returns nothing if the storage is not available there, which is reported elsewhere */
function getDiskCapacity(
  node: string,
  storage: string,
  { storages }: ClusterState,
  { copying = {}, nearlyFull }: DiskCapacityOptions,
): QueryResult<DiskCapacity> | undefined {
  const row = storages.known ? indexStoragesByNode(storages.value).get(`${node}/${storage}`) : undefined;
  if (row?.available !== true) return undefined;
  if (row.room === undefined) return unknownValue(`${node} does not broadcast it`);
  const { totalBytes, freeBytes } = row.room;
  const kept = nearlyFull === 'allow' ? 0 : Math.min(maxReservedBytes, totalBytes * reservedShare);
  const coming = copying[`${node}/${storage}`] ?? 0;
  const notes = [
    ...(kept > 0 ? [`${formatBytes(kept)} are kept free`] : []),
    ...(coming > 0 ? [`${formatBytes(coming)} are being copied there`] : []),
  ];
  return knownValue({
    bytes: freeBytes - kept - coming,
    text: `${formatBytes(freeBytes)} are free there${notes.length === 0 ? '' : ` (${notes.join(', ')})`}`,
  });
}

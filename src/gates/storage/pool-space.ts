/**
 * Decides whether the storages under a guest have room for its snapshot and upgrade. The guest's own file system may look empty while the
 * pool under it is full, and a full pool stops the writes of every guest on it.
 */
import type { StorageFacts } from '../../model/cluster/cluster-state.ts';
import { findThinPoolProblem, type ThinPoolUsage } from '../../model/storage/thin-pool.ts';
import type { GuestVolume } from '../../model/guests/guest.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { formatBytes } from '../../model/text/format.ts';
import { isVolumeInSnapshots } from '../../model/migration/local-disks.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface PoolFacts {
  readonly node: string;
  readonly storage: string;
  /** The space that a snapshot takes at once. It is set only for a preallocated storage, where nothing else needs room. */
  readonly snapshotBytes?: number;
  /** The space that a snapshot of thick zvols takes at once. Beside it, the pool needs the reserve, and room for a rollback of what the upgrade writes. */
  readonly usedReservationBytes?: number;
  readonly usage: QueryResult<{ readonly freeBytes: number; readonly thinPool?: ThinPoolUsage }>;
}

export type PoolVerdict =
  | { readonly kind: 'enough' }
  | { readonly kind: 'short' | 'unknown'; readonly why: string; readonly remedy: RichText };

/** A disk of these storage types has all its space from the start, so writing to it takes nothing from other guests. */
const preallocatedTypes: readonly string[] = ['lvm', 'iscsi', 'iscsidirect'];

/** An archive is unpacked to about three times its size. A snapshot keeps the replaced files, so they free nothing. */
const unpackedBytesPerArchiveByte = 3;

/** @param archives - The size of an upgrade's packages, and of those that are still to be downloaded. */
export function estimateUpgradeWriteBytes(archives: { readonly missingBytes: number; readonly totalBytes: number }): number {
  return archives.missingBytes + unpackedBytesPerArchiveByte * archives.totalBytes;
}

export function allocatesOnWrite({ plugin }: Pick<StorageFacts, 'plugin'>): boolean {
  return !preallocatedTypes.includes(plugin);
}

/**
 * Returns the space that a snapshot of these volumes allocates at once. On thick LVM, each qcow2 disk gets a new volume of its full size.
 * Other disks there cannot have snapshots.
 */
export function getSnapshotAllocationBytes(
  { plugin, storage }: Pick<StorageFacts, 'plugin' | 'storage'>,
  volumes: readonly GuestVolume[],
): number {
  if (plugin !== 'lvm') return 0;
  return volumes
    .filter((one) => one.storage === storage && one.use === 'disk' && !one.key.startsWith('unused') && one.volume.endsWith('.qcow2'))
    .reduce((sum, { bytes = 0 }) => sum + bytes, 0);
}

/** On RAIDZ, the reservation of a zvol includes parity and padding, and so exceeds its size. */
const maxReservedBytesPerByte = 4;

/** Returns false if a snapshot fits even if all volumes are thick and full, so that ZFS need not be asked. */
export function mayReservationsExceedPool(
  { plugin, storage, capacity }: Pick<StorageFacts, 'plugin' | 'storage' | 'capacity'>,
  volumes: readonly GuestVolume[],
  reserveBytes: number,
): boolean {
  if (plugin !== 'zfspool' || capacity === undefined) return false;
  const own = volumes.filter((volume) => volume.storage === storage && isVolumeInSnapshots(volume));
  const sizeBytes = own.reduce((sum, { bytes = Number.POSITIVE_INFINITY }) => sum + bytes, 0);
  return capacity.freeBytes < sizeBytes * maxReservedBytesPerByte + reserveBytes;
}

/**
 * A pool that is known to be short is reported before one that could not be read.
 *
 * @param writeBytes - What is still going to be written to each pool.
 */
export function assessPoolSpace(pools: readonly PoolFacts[], reserveBytes: number, writeBytes: number): PoolVerdict {
  const verdicts = pools.map((pool) => assessPool(pool, reserveBytes + writeBytes));
  return verdicts.find(({ kind }) => kind === 'short') ?? verdicts.find(({ kind }) => kind === 'unknown') ?? { kind: 'enough' };
}

function assessPool({ node, storage, usage, snapshotBytes, usedReservationBytes = 0 }: PoolFacts, neededBytes: number): PoolVerdict {
  const subject = `storage ${storage} on ${node}`;
  if (!usage.known)
    return {
      kind: 'unknown',
      why: `cannot tell how full ${subject} is: ${usage.why}`,
      remedy: rich`on ${node}: ${cmd`pvesm status`}; make storage ${storage} available on ${node}`,
    };
  const { freeBytes, thinPool } = usage.value;
  if (snapshotBytes !== undefined)
    return freeBytes >= snapshotBytes
      ? { kind: 'enough' }
      : {
          kind: 'short',
          why: `${subject} has ${formatBytes(freeBytes)} free, and a snapshot of this guest takes the full size of its disks, ${formatBytes(snapshotBytes)}`,
          remedy: 'delete old snapshots or unused disks on that storage, enlarge it, or set snapshot: false for this guest',
        };
  if (freeBytes < neededBytes)
    return {
      kind: 'short',
      why: `${subject} has ${formatBytes(freeBytes)} free, and patching this guest needs ${formatBytes(neededBytes)}`,
      remedy: 'delete old snapshots or unused disks on that storage, or enlarge it; limits.pool_free_mib sets the reserve',
    };
  if (freeBytes < usedReservationBytes + neededBytes)
    return {
      kind: 'short',
      why: `${subject} has ${formatBytes(freeBytes)} free, and a snapshot of this guest's thick zvols needs ${formatBytes(usedReservationBytes + neededBytes)}`,
      remedy: 'free space on that storage, or name a storage in the setting backup for this guest',
    };
  const problem = thinPool === undefined ? undefined : findThinPoolProblem(thinPool, { node, storage });
  return problem === undefined ? { kind: 'enough' } : { kind: 'short', ...problem };
}

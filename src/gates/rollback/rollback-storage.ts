/**
 * Decides whether a guest's storages can carry a rollback to its end. Proxmox VE checks little beforehand, and rolls back one disk after
 * another. Source: `volume_snapshot_rollback` of each plugin in pve-storage.
 *
 * | storage                  | a rollback                              | needs                                                   |
 * | ------------------------ | --------------------------------------- | ------------------------------------------------------- |
 * | LVM-thin                 | removes the disk, then creates it again | a healthy pool below LVM's threshold                    |
 * | volume chains            | removes the disk, then creates it again | the newest snapshot; with `saferemove`, the disk's size |
 * | ZFS                      | is atomic for each disk                 | the newest snapshot; for thick zvols, what they wrote   |
 * | qcow2 files, Btrfs, Ceph | keeps the disk                          | a storage that is not full                              |
 */
import { findThinPoolProblem, findThinThresholdExcess, type ThinPoolLimits } from '../../model/storage/thin-pool.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { formatBytes, formatShortList } from '../../model/text/format.ts';
import { findPoolFault, minPoolFreeBytes, type PoolState } from '../storage/pool-fault.ts';
import { listRollbackBlockers } from './zfs-rollback.ts';
import { formatZfsSnapshot, type ZfsSnapshot } from '../../model/guests/zfs-snapshot.ts';
import type { RichText } from '../../model/text/rich-text.ts';

export type RollbackRequirement =
  | { readonly kind: 'thin'; readonly limits: ThinPoolLimits }
  | { readonly kind: 'free-space'; readonly neededBytes: number; readonly freeBytes: number }
  | { readonly kind: 'newest-on-zfs'; readonly snapshots: readonly ZfsSnapshot[] }
  /** @param snapshots - The guest's snapshots, oldest first. */
  | { readonly kind: 'newest'; readonly snapshots: readonly string[] };

export interface RollbackStorage extends PoolState {
  readonly requirements: readonly QueryResult<RollbackRequirement>[];
  /** The guest's snapshots from before proxroll's updates. A rollback deletes those that are in its way. */
  readonly ownSnapshots?: readonly string[];
}

export type RollbackStorageVerdict =
  | { readonly kind: 'possible' }
  | { readonly kind: 'unknown'; readonly why: string }
  /** The storage must be repaired or get room. Until then, a rollback by hand is just as dangerous. */
  | { readonly kind: 'not-ready'; readonly why: string; readonly remedy: RichText }
  /** Only the administrator may give the newer snapshots up. */
  | { readonly kind: 'newer-snapshots'; readonly why: string };

export function assessRollbackStorages(storages: readonly RollbackStorage[], snapshot: string): RollbackStorageVerdict {
  const fault = findPoolFault(storages.filter((storage) => !isOffline(storage)));
  if (fault !== undefined) return { kind: 'not-ready', why: fault.why, remedy: fault.remedy };
  const verdicts = storages.flatMap((storage) => assessStorage(storage, snapshot));
  const order = ['not-ready', 'newer-snapshots', 'unknown'];
  return order.flatMap((wanted) => verdicts.filter(({ kind }) => kind === wanted))[0] ?? { kind: 'possible' };
}

/** The tables of a snapshot, and the copies of shared ones that the next writes need. This is generous. */
const snapshotMetadataBytes = 128 * 1024;

/**
 * Says why a storage could not finish a rollback after a second snapshot. That snapshot takes metadata, and keeps the data that the rollback
 * would have freed for the guest's boot.
 *
 * @param limits - Only a thin pool has them.
 */
export function findSecondSnapshotObstacle(pool: PoolState, limits: ThinPoolLimits | undefined, volumeCount: number): string | undefined {
  const { condition, storage, node } = pool;
  const neededBytes = 2 * minPoolFreeBytes;
  const noRoom = `storage ${storage} on ${node} has no space for a second snapshot`;
  if (findPoolFault([pool], neededBytes) !== undefined) return noRoom;
  if (limits === undefined || !condition.known || condition.value.kind !== 'thin') return undefined;
  const metadataPercent = condition.value.metadataPercent + (100 * volumeCount * snapshotMetadataBytes) / limits.metadataBytes;
  const after = { ...condition.value, metadataPercent };
  return (findThinPoolProblem(after, pool) ?? findThinThresholdExcess(after, limits, pool, neededBytes)) && noRoom;
}

/** A node reports its storages only some time after its boot, so that is no reason to give up. */
function isOffline({ condition }: PoolState): boolean {
  return condition.known && condition.value.kind === 'offline';
}

function assessStorage(pool: RollbackStorage, snapshot: string): readonly RollbackStorageVerdict[] {
  const { node, storage, condition, requirements } = pool;
  const toUnknown = ({ why }: { readonly why: string }): RollbackStorageVerdict => ({
    kind: 'unknown',
    why: `cannot tell whether storage ${storage} on ${node} can finish a rollback: ${why}`,
  });
  if (!condition.known) return [toUnknown(condition)];
  if (isOffline(pool)) return [toUnknown({ why: 'it is offline' })];
  return requirements.map((one) => (one.known ? assessRequirement(one.value, pool, snapshot) : toUnknown(one)));
}

function assessRequirement(requirement: RollbackRequirement, pool: RollbackStorage, snapshot: string): RollbackStorageVerdict {
  const { node, storage, condition } = pool;
  switch (requirement.kind) {
    case 'thin': {
      const usage = condition.known && condition.value.kind === 'thin' ? condition.value : undefined;
      const excess = usage && findThinThresholdExcess(usage, requirement.limits, pool, minPoolFreeBytes);
      return excess === undefined ? { kind: 'possible' } : { kind: 'not-ready', ...excess };
    }
    case 'free-space': {
      const { neededBytes, freeBytes } = requirement;
      if (neededBytes === 0 || freeBytes >= neededBytes + minPoolFreeBytes) return { kind: 'possible' };
      const needed = formatBytes(neededBytes + minPoolFreeBytes);
      return {
        kind: 'not-ready',
        why: `storage ${storage} on ${node} has ${formatBytes(freeBytes)} free, and the rollback needs ${needed}`,
        remedy: `free space on that storage until it has ${needed}`,
      };
    }
    case 'newest-on-zfs':
    case 'newest':
      return refuseIfNewer(
        requirement.kind === 'newest' ? 'snapshots' : 'ZFS snapshots',
        listNewerSnapshots(requirement, pool, snapshot).flatMap(({ title, ownName }) => (ownName === undefined ? title : [])),
      );
  }
}

/** @returns The snapshots that are in the way, oldest first. `ownName` is set if the rollback may delete one. */
function listNewerSnapshots(
  requirement: RollbackRequirement,
  { ownSnapshots = [] }: RollbackStorage,
  target: string,
): readonly { readonly title: string; readonly ownName: string | undefined }[] {
  if (requirement.kind === 'newest')
    return requirement.snapshots
      .slice(requirement.snapshots.indexOf(target) + 1)
      .map((name) => ({ title: name, ownName: ownSnapshots.includes(name) ? name : undefined }));
  if (requirement.kind !== 'newest-on-zfs') return [];
  return listRollbackBlockers(requirement.snapshots, target).map((newer) => ({
    title: formatZfsSnapshot(newer),
    ownName: isDeletedByRollback(newer, ownSnapshots) ? newer.name : undefined,
  }));
}

/** ZFS cannot delete a snapshot that somebody has cloned or holds. */
export function isDeletedByRollback({ name, isBookmark, isHeld, clones }: ZfsSnapshot, ownSnapshots: readonly string[]): boolean {
  return ownSnapshots.includes(name) && isBookmark !== true && isHeld !== true && clones === undefined;
}

/** Lists the snapshots that a rollback deletes, oldest first. */
export function listOwnNewerSnapshots(storages: readonly RollbackStorage[], target: string): readonly string[] {
  const newer = storages.flatMap((storage) =>
    storage.requirements.flatMap((one) => (one.known ? listNewerSnapshots(one.value, storage, target) : [])),
  );
  return [...new Set(newer.flatMap(({ ownName }) => ownName ?? []))];
}

function refuseIfNewer(what: string, names: readonly string[]): RollbackStorageVerdict {
  return names.length === 0
    ? { kind: 'possible' }
    : { kind: 'newer-snapshots', why: `a rollback would destroy newer ${what}: ${formatShortList(names)}` };
}

/**
 * Decides which snapshots and bookmarks are in the way of a rollback on ZFS, which can only return to the newest snapshot of a volume.
 * Proxmox VE checks only the snapshots, so a bookmark fails the rollback after the guest has been locked. Source:
 * `volume_rollback_is_possible` in PVE::Storage::ZFSPoolPlugin, and `dsl_dataset_rollback_check` in OpenZFS.
 */
import { isZfsSnapshotNamed, type ZfsSnapshot } from '../../model/guests/zfs-snapshot.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { formatBytes } from '../../model/text/format.ts';
import { minPoolFreeBytes } from '../storage/pool-fault.ts';

/** Proxmox VE removes these itself, if it can: those of replication for a rollback, and the others when their task ends. */
function isTemporary({ name, isBookmark, isHeld, clones }: ZfsSnapshot): boolean {
  if (isBookmark === true || isHeld === true || clones !== undefined) return false;
  return name.startsWith('__replicate_') || name === '__migration__' || name === 'vzdump';
}

/** @param snapshots - The snapshots and bookmarks of all of a guest's volumes, oldest first. */
export function listRollbackBlockers(snapshots: readonly ZfsSnapshot[], target: string): readonly ZfsSnapshot[] {
  return snapshots.flatMap((own, index) => {
    if (!isZfsSnapshotNamed(own, target)) return [];
    const isBookmarkOfTarget = ({ transaction }: ZfsSnapshot): boolean => transaction !== undefined && transaction === own.transaction;
    return snapshots.slice(index + 1).filter((newer) => newer.dataset === own.dataset && !isTemporary(newer) && !isBookmarkOfTarget(newer));
  });
}

/** Returns true if a tool such as sanoid snapshots the volumes, so that a newer snapshot may appear at any time. */
export function hasExternalSnapshots(snapshots: readonly ZfsSnapshot[]): boolean {
  return snapshots.some((snapshot) => !snapshot.isInConfig && !isTemporary(snapshot));
}

/** A save leaves this much of its pool free, for the rollback and the guest's boot. */
export const zfsSaveReserveBytes = 2 * minPoolFreeBytes;

/** A stream adds a header to each block. This is generous even for the 8 KiB blocks of older zvols. */
const streamBytesPerByte = 1.1;

/** @param space - `reservedBytes` is what the save's snapshot takes from the pool for thick zvols. */
export function findZfsSaveShortage(
  storage: string,
  space: { readonly writtenBytes: number; readonly reservedBytes: number; readonly freeBytes: number },
): SkipReason | undefined {
  const neededBytes = space.writtenBytes * streamBytesPerByte + space.reservedBytes + zfsSaveReserveBytes;
  if (space.freeBytes >= neededBytes) return undefined;
  return {
    why: `storage ${storage} has ${formatBytes(space.freeBytes)} free, and the save needs ${formatBytes(neededBytes)}`,
    remedy: `free space on storage ${storage}`,
  };
}

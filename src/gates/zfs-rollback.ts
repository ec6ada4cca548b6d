/**
 * Decides which snapshots are in the way of a rollback on ZFS, which can only return to the newest snapshot of a volume. Source:
 * `volume_rollback_is_possible` in PVE::Storage::ZFSPoolPlugin, and `snapshot_rollback` in PVE::AbstractConfig.
 */

export interface ZfsSnapshot {
  readonly dataset: string;
  readonly name: string;
  /** True if the guest's configuration lists it, so that it must be deleted through Proxmox VE. */
  readonly isInConfig: boolean;
}

/** Proxmox VE removes these itself: those of replication for a rollback, and the others when their task ends. */
function isTemporary({ name }: ZfsSnapshot): boolean {
  return name.startsWith('__replicate_') || name === '__migration__' || name === 'vzdump';
}

/** @param snapshots - The snapshots of all of a guest's volumes, oldest first. */
export function listRollbackBlockers(snapshots: readonly ZfsSnapshot[], target: string): readonly ZfsSnapshot[] {
  return snapshots.flatMap(({ dataset, name }, index) =>
    name === target ? snapshots.slice(index + 1).filter((newer) => newer.dataset === dataset && !isTemporary(newer)) : [],
  );
}

/** Returns true if a tool such as sanoid snapshots the volumes, so that a newer snapshot may appear at any time. */
export function hasExternalSnapshots(snapshots: readonly ZfsSnapshot[]): boolean {
  return snapshots.some((snapshot) => !snapshot.isInConfig && !isTemporary(snapshot));
}

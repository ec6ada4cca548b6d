/** Finds out whether a guest can keep the snapshot of a verified update. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { hasCheapSnapshots, isPoolRunningShort, wouldSnapshotPinGuest } from '../../../gates/storage/kept-snapshots.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SnapshotKeeping } from '../../../model/plan/step.ts';
import { mib } from '../../../model/text/format.ts';
import { listGuestStorages, type GuestStorage } from '../storage/read-pools.ts';
import { readThinPools } from '../storage/snapshot-space.ts';
import { mayHaveThickZvols } from '../storage/zfs-volumes.ts';

/** Returns `undefined` if the configuration keeps no snapshots. */
export async function planSnapshotKeeping(
  guest: GuestFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<SnapshotKeeping | undefined> {
  if (config.keep_snapshot_days === 0) return undefined;
  const why = await findKeepObstacle(guest, cluster, { ports, config });
  return why === undefined ? { days: config.keep_snapshot_days } : { days: 0, why };
}

export async function findKeepObstacle(
  guest: GuestFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<string | undefined> {
  if (wouldSnapshotPinGuest(guest, cluster)) return 'it would keep the guest from moving';
  for (const one of listGuestStorages(guest, cluster, ports.shell)) {
    if (one.row === undefined || !hasCheapSnapshots(one.row) || (await mayHaveThickZvols(guest, one)))
      return `that is costly on storage ${one.storage}`;
    if (await isStorageRunningShort(one, config)) return `storage ${one.storage} is running short`;
  }
  return undefined;
}

export async function isStorageRunningShort(storage: GuestStorage, { limits }: Runtime['config']): Promise<boolean> {
  const [thin] = await readThinPools([storage]);
  return storage.row !== undefined && isPoolRunningShort(storage.row, limits.pool_free_mib * mib, thin);
}

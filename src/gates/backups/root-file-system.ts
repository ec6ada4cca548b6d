/** Keeps backups from filling a node's root file system, on which the installer puts the only storage that accepts them. */
import type { Config } from '../../config/schema.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { formatBytes, mib } from '../../model/text/format.ts';
import { getSpareBytes } from '../storage/kept-snapshots.ts';

/** A storage's free space includes the blocks that ext4 reserves for root, which the check of the node counts as used. */
const reservedPercent = 5;

/**
 * Another folder counts if it has reported the size and usage of the root file system, as that of a disk does that is not mounted.
 *
 * @param cluster - Has the figures of the storage and of the node from the same moment.
 */
export function isOnRootFileSystem({ node, storage, plugin }: StorageFacts, cluster: Pick<ClusterState, 'nodes' | 'storages'>): boolean {
  if (storage === 'local') return true;
  const host = cluster.nodes.find(({ name }) => name === node)?.host;
  const capacity = valueOrDefault(cluster.storages, []).find((row) => row.node === node && row.storage === storage)?.capacity;
  if (!['dir', 'btrfs'].includes(plugin) || host?.answered !== true || capacity === undefined) return false;
  const root = valueOrDefault(host.facts.fileSystems, []).find(({ mountPoint }) => mountPoint === '/');
  const toleranceBytes = (capacity.totalBytes * (reservedPercent + 1)) / 100;
  return root?.totalBytes === capacity.totalBytes && Math.abs(root.freeBytes - capacity.freeBytes) <= toleranceBytes;
}

/**
 * After the backup, the node must still be patched, and its guests must keep their snapshots, because on ZFS they share the pool.
 *
 * @param maxBytes - The most that the backup can write.
 */
export function findRootShortage(
  { node, storage, capacity }: StorageFacts,
  maxBytes: number,
  { limits }: Pick<Config, 'limits'>,
): SkipReason | undefined {
  const place = `storage ${storage} is on the root file system of ${node}`;
  const remedy = `free space on storage ${storage}, or name another storage in the setting backup`;
  if (capacity === undefined) return { blocker: 'backup-space', why: `${place}, and its free space is unknown`, remedy };
  const { totalBytes, freeBytes } = capacity;
  const spareBytes = Math.max(
    (totalBytes * (100 - limits.root_used_percent + reservedPercent)) / 100,
    limits.pool_free_mib * mib + getSpareBytes(totalBytes),
  );
  if (freeBytes - maxBytes >= spareBytes) return undefined;
  const need = Number.isFinite(maxBytes) ? `may take ${formatBytes(maxBytes)}` : 'has an unknown size';
  return {
    blocker: 'backup-space',
    why: `${place}, which has ${formatBytes(freeBytes)} free and must keep ${formatBytes(spareBytes)}, and the guest's backup ${need}`,
    remedy,
  };
}

/** LVM's view of a thin pool. The pool of a storage is `pve/STORAGE`, and its volume group has no room to extend it. */
import type { SimNode } from '../hosts/node.ts';
import { MiB } from '../world/spec.ts';
import type { SimStorages } from './storages.ts';

export const volumeGroup = 'pve';

export interface ThinPoolStatus {
  readonly totalBytes: number;
  readonly dataPercent: number;
  readonly metadataBytes: number;
  readonly metadataPercent: number;
  readonly health: '' | 'out_of_data' | 'metadata_read_only';
}

export function formatThinSnapshotName(volume: string, snapshot: string): string {
  return `snap_${volume}_${snapshot}`;
}

/** @param freedBytes Gives the status that the pool would have with this much less data. */
export function getThinPoolStatus(storages: SimStorages, id: string, node: SimNode, freedBytes = 0): ThinPoolStatus {
  const { totalBytes, usedBytes } = storages.getUsage(id, node);
  const { isUnhealthy, metadataPercent: usualPercent } = storages.getPool(id, node);
  const metadataPercent = isUnhealthy ? 100 : usualPercent;
  const dataPercent = (100 * (usedBytes - freedBytes)) / totalBytes;
  const health = isUnhealthy ? 'metadata_read_only' : dataPercent >= 100 ? 'out_of_data' : '';
  return { totalBytes, dataPercent, metadataBytes: (node.spec.thinMetadataMib?.[id] ?? 1024) * MiB, metadataPercent, health };
}

/** Returns LVM's error if it creates no volume in the pool. The rule is `thin_pool_below_threshold` in LVM 2.03.31. */
export function findThinVolumeRefusal(storages: SimStorages, id: string, node: SimNode, freedBytes = 0): readonly string[] | undefined {
  const { dataPercent, metadataBytes, metadataPercent, health } = getThinPoolStatus(storages, id, node, freedBytes);
  const threshold = node.spec.thinProfileThreshold?.[id] ?? node.spec.thinThreshold ?? 100;
  const metadataLimit = 100 - Math.min(25, (100 * 4 * MiB) / metadataBytes);
  const pool = `${volumeGroup}/${id}`;
  const warnings: string[] = [];
  if (health !== '')
    warnings.push(`  WARNING: Thin pool ${pool} ${health === 'out_of_data' ? 'is out of data space' : 'has read-only metadata'}.`);
  if (metadataPercent >= metadataLimit)
    warnings.push(
      `  WARNING: Remaining free space in metadata of thin pool ${pool} is too low (${metadataPercent.toFixed(2)}% >= ${metadataLimit.toFixed(2)}%). Resize is recommended.`,
    );
  if (warnings.length === 0 && Math.max(dataPercent, metadataPercent) <= threshold) return undefined;
  return [...warnings, `  Cannot create new thin volume, free space in thin pool ${pool} reached threshold.`];
}

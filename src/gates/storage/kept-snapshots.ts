/** Decides where the snapshot of a verified update may stay. It goes well before any other gate would notice it. */
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestVolume } from '../../model/guests/guest.ts';
import { isOnSharedStorage, wouldSnapshotPreventMigration } from '../../model/migration/local-disks.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { findThinPoolProblem, findThinThresholdExcess, type ThinPoolLimits, type ThinPoolUsage } from '../../model/storage/thin-pool.ts';
import { gib } from '../../model/text/format.ts';

/** On thick LVM, a snapshot takes the disk's full size. Deleting one from a qcow2 file can stall its VM, which only a run may risk. */
export function hasCheapSnapshots({ plugin }: Pick<StorageFacts, 'plugin'>): boolean {
  return ['lvmthin', 'zfspool', 'rbd', 'btrfs'].includes(plugin);
}

const metadataMarginPercent = 10;

/** A tenth of a pool stays free, and room for any upgrade unless that is over a quarter of the pool. */
export function getSpareBytes(totalBytes: number): number {
  return Math.max(totalBytes / 10, Math.min(16 * gib, totalBytes / 4));
}

export function isPoolRunningShort(
  row: Pick<StorageFacts, 'node' | 'storage' | 'capacity'>,
  reserveBytes: number,
  thin?: { readonly usage: ThinPoolUsage; readonly limits: ThinPoolLimits },
): boolean {
  if (row.capacity === undefined) return false;
  const { totalBytes, freeBytes } = row.capacity;
  const neededBytes = reserveBytes + getSpareBytes(totalBytes);
  if (thin === undefined) return freeBytes < neededBytes;
  const usage = { ...thin.usage, metadataPercent: thin.usage.metadataPercent + metadataMarginPercent };
  return (
    usage.freeBytes < neededBytes ||
    (findThinPoolProblem(usage, row) ?? findThinThresholdExcess(usage, thin.limits, row, neededBytes)) !== undefined
  );
}

/** A run deletes a kept snapshot right before a migration of its own. That is too late for the HA manager, and for an ejected image. */
export function wouldSnapshotPinGuest(guest: GuestFacts, { storages }: Pick<ClusterState, 'storages'>): boolean {
  if (!guest.config.known || valueOrDefault(storages, []).every(({ node }) => node === guest.node)) return false;
  const { volumes, heldImages = [] } = guest.config.value;
  const isEjectedLocalImage = (image: GuestVolume): boolean =>
    image.storage !== undefined &&
    !isOnSharedStorage(image, guest.node, storages) &&
    volumes.every(({ volume }) => volume !== image.volume);
  return heldImages.some(isEjectedLocalImage) || (guest.ha !== undefined && wouldSnapshotPreventMigration(guest, storages));
}

/** Decides when a guest's saves become a problem. Until then they are only mentioned, however old they are. */
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { getSaveKind, type Save } from '../../model/copies/saves.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { listGuestDiskStorages } from '../../model/storage/mounts.ts';
import { isPoolRunningShort, wouldSnapshotPinGuest } from './kept-snapshots.ts';

type Site = Pick<ClusterState, 'storages'>;

/** @param guest - It is missing once the guest has been destroyed. */
export function findSaveObstruction(
  saves: readonly Save[],
  guest: GuestFacts | undefined,
  site: Site,
  reserveBytes: number,
): string | undefined {
  if (guest !== undefined && saves.some((save) => getSaveKind(save) !== 'backup') && wouldSnapshotPinGuest(guest, site))
    return 'what its rollbacks have saved keeps it from migrating';
  const short = saves.flatMap((save) => listSaveStorages(save, guest, site)).find((row) => isPoolRunningShort(row, reserveBytes));
  return short && `storage ${short.storage} is running short of space, and holds what its rollbacks have saved`;
}

function listSaveStorages(save: Save, guest: GuestFacts | undefined, { storages }: Site): readonly StorageFacts[] {
  const rows = valueOrDefault(storages, []);
  switch (getSaveKind(save)) {
    case 'snapshot':
      return rows.filter(({ node, storage }) => node === guest?.node && listGuestDiskStorages(guest).includes(storage));
    case 'zfs':
      return rows.filter(
        ({ node, storage }) =>
          save.zfs?.parts.some((part) => part.node === node) === true && save.zfs.volumes.some((one) => one.storage === storage),
      );
    case 'backup':
      return rows.filter(({ node, storage }) => node === save.backup?.node && storage === save.backup.storage);
  }
}

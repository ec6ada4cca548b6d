/** Reads what ZFS knows about a guest's volumes. */
import { tryQuery, type Query } from '../../../clients/core/query.ts';
import { listRollbackBlockers } from '../../../gates/rollback/zfs-rollback.ts';
import { formatZfsSnapshot, type ZfsSnapshot } from '../../../model/guests/zfs-snapshot.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { isProxrollSnapshot } from '../clients/guest-snapshots.ts';
import { zfsReservationQuery, zfsHoldsQuery, zfsSnapshotsQuery, zfsUsedReservationQuery } from '../clients/zfs.ts';
import { getVolumeName, readPoolName, type GuestStorage } from './read-pools.ts';

async function queryDatasets<T>(storage: GuestStorage, buildQuery: (dataset: string) => Query<T>): Promise<QueryResult<readonly T[]>> {
  if (storage.row?.plugin !== 'zfspool') return knownValue([]);
  const parent = await readPoolName(storage, 'zfsPools');
  if (!parent.known) return parent;
  const answers: T[] = [];
  for (const volume of storage.volumes) {
    const answer = await tryQuery(storage.hostShell, buildQuery(`${parent.value}/${getVolumeName(volume)}`));
    if (!answer.known) return answer;
    answers.push(answer.value);
  }
  return knownValue(answers);
}

export async function readZfsSnapshotsOnStorage(guest: GuestFacts, storage: GuestStorage): Promise<QueryResult<readonly ZfsSnapshot[]>> {
  const configured = valueOrDefault(guest.config, undefined)?.snapshots ?? [];
  return mapQueryResult(await queryDatasets(storage, zfsSnapshotsQuery), (lists) =>
    lists
      .flat()
      .map((one) => ({ ...one, isInConfig: one.isBookmark !== true && (configured.includes(one.name) || isProxrollSnapshot(one.name)) })),
  );
}

/** This only words a plan or advice, so a storage that cannot be read is left out. */
export async function readZfsSnapshots(guest: GuestFacts, storages: readonly GuestStorage[]): Promise<readonly ZfsSnapshot[]> {
  const lists = await Promise.all(storages.map((storage) => readZfsSnapshotsOnStorage(guest, storage)));
  return lists.flatMap((list) => valueOrDefault(list, []));
}

/** Adds the tags of the holds that are in the way of a rollback. */
export async function readZfsSnapshotsWithHolds(
  guest: GuestFacts,
  storages: readonly GuestStorage[],
  target: string,
): Promise<readonly ZfsSnapshot[]> {
  const [snapshots, hostShell] = [await readZfsSnapshots(guest, storages), storages[0]?.hostShell];
  const held = listRollbackBlockers(snapshots, target).filter(({ isHeld }) => isHeld === true);
  const addHolds = async (snapshot: ZfsSnapshot): Promise<ZfsSnapshot> =>
    hostShell === undefined || !held.includes(snapshot)
      ? snapshot
      : { ...snapshot, holds: valueOrDefault(await tryQuery(hostShell, zfsHoldsQuery(formatZfsSnapshot(snapshot))), []) };
  return Promise.all(snapshots.map(addHolds));
}

/** Returns what the guest's thick zvols have written since their last snapshot. Proxmox VE reserves space only for the disks of VMs. */
export async function readUsedReservationOnStorage({ kind }: GuestFacts, storage: GuestStorage): Promise<QueryResult<number>> {
  if (kind !== 'qemu') return knownValue(0);
  return mapQueryResult(await queryDatasets(storage, zfsUsedReservationQuery), (sizes) => sizes.reduce((sum, bytes) => sum + bytes, 0));
}

export async function mayHaveThickZvols({ kind }: GuestFacts, storage: GuestStorage): Promise<boolean> {
  if (kind !== 'qemu') return false;
  const sizes = await queryDatasets(storage, zfsReservationQuery);
  return !sizes.known || sizes.value.some((bytes) => bytes > 0);
}

/** Returns the space that a snapshot takes at once. A storage that cannot be read is left out, because ZFS refuses a snapshot without harm. */
export async function readUsedReservationBytes(guest: GuestFacts, storages: readonly GuestStorage[]): Promise<number> {
  const sizes = await Promise.all(storages.map((storage) => readUsedReservationOnStorage(guest, storage)));
  return sizes.reduce((sum, bytes) => sum + valueOrDefault(bytes, 0), 0);
}

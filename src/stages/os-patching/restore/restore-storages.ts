/** Reads the room on the storages to which a restore writes, and what it needs there. */
import { tryQuery } from '../../../clients/core/query.ts';
import type { RestoreRefusal, RestoreStorage } from '../../../gates/rollback/guest-restore.ts';
import { findPoolFault } from '../../../gates/storage/pool-fault.ts';
import { allocatesOnWrite } from '../../../gates/storage/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import type { ReplacedVolume } from '../../../model/guests/guest-restore.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import type { Shell } from '../../../ports/shell.ts';
import { storageFreeBytesQuery } from '../clients/guest-restore.ts';
import { readUsedBytes } from '../storage/backup-size.ts';
import { listVolumeStorages, readPoolState, type GuestStorage } from '../storage/read-pools.ts';
import { mayHaveThickZvols, readZfsSnapshotsOnStorage } from '../storage/zfs-volumes.ts';

/** @param volumes - The volumes that are replaced, with the sizes that they have in the backup. */
export async function readRestoreStorages(
  guest: GuestFacts,
  volumes: readonly GuestVolume[],
  cluster: ClusterState,
  shell: Shell,
): Promise<readonly RestoreStorage[] | ({ readonly kind: 'refused' | 'unknown' } & RestoreRefusal)> {
  const read: RestoreStorage[] = [];
  for (const one of listVolumeStorages(guest.node, volumes, cluster, shell)) {
    const { storage, node } = one;
    const fault = isPool(one) ? findPoolFault([await readPoolState(one)]) : undefined;
    if (fault !== undefined) return { kind: 'refused', why: fault.why, remedy: fault.remedy };
    const unreadable = (why: string) => ({ kind: 'unknown', why: `storage ${storage} on ${node} cannot be read: ${why}` }) as const;
    if (one.row === undefined) return unreadable('the node does not list it');
    const free = await readFreeBytes(one);
    if (!free.known) return unreadable(free.why);
    const snapshots = await readZfsSnapshotsOnStorage(guest, one);
    if (!snapshots.known) return unreadable(snapshots.why);
    read.push({ storage, freeBytes: free.value, neededBytes: await estimateNeededBytes(guest, one), zfsSnapshots: snapshots.value });
  }
  return read;
}

/** These have their own tools. For any other storage, `readPoolState` has only a broadcast, which is out of date after a boot. */
function isPool({ row }: GuestStorage): boolean {
  return row?.plugin === 'lvmthin' || row?.plugin === 'zfspool';
}

async function readFreeBytes(storage: GuestStorage): Promise<QueryResult<number | undefined>> {
  if (!isPool(storage)) return tryQuery(storage.hostShell, storageFreeBytesQuery(storage.storage));
  const { condition } = await readPoolState(storage);
  // A pool that has stopped, or whose metadata is full, takes no writes.
  const isFaulty = findPoolFault([{ ...storage, condition }], 0) !== undefined;
  return mapQueryResult(condition, (pool) => (!isFaulty && 'freeBytes' in pool ? pool.freeBytes : 0));
}

/** A thin volume takes about as much as the present one, and at most its size. `findFillingStorage` covers a backup that holds more. */
async function estimateNeededBytes(guest: GuestFacts, storage: GuestStorage): Promise<number> {
  const isThick = storage.row === undefined || !allocatesOnWrite(storage.row) || (await mayHaveThickZvols(guest, storage));
  let sum = 0;
  for (const volume of storage.volumes) {
    const usedBytes = isThick ? undefined : await readUsedBytes(guest, storage, volume);
    const { bytes = 0 } = volume;
    // A container's dataset or folder without a quota has the size 0.
    sum += bytes === 0 ? (usedBytes ?? 0) : Math.min(bytes, usedBytes ?? bytes);
  }
  return sum;
}

/**
 * Names a storage that has less than `reserveBytes` left. A full one stops its other guests, and loses what the restore writes.
 *
 * @throws UnreadableStateError
 */
export async function findFillingStorage(
  node: string,
  replaced: readonly ReplacedVolume[],
  reserveBytes: number,
  cluster: ClusterState,
  shell: Shell,
): Promise<string | undefined> {
  const volumes = replaced.map((one): GuestVolume => ({ ...one, use: 'disk', declaredShared: false }));
  for (const storage of listVolumeStorages(node, volumes, cluster, shell)) {
    if (storage.row !== undefined && !allocatesOnWrite(storage.row)) continue;
    if ((unwrapQueryResultOrThrow(await readFreeBytes(storage)) ?? reserveBytes) < reserveBytes) return storage.storage;
  }
  return undefined;
}

/** Asks each storage of a guest whether it can carry a rollback to its end. `gates/rollback/rollback-storage.ts` decides. */
import { tryQuery } from '../../../clients/core/query.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import type { PoolState } from '../../../gates/storage/pool-fault.ts';
import { getSnapshotAllocationBytes } from '../../../gates/storage/pool-space.ts';
import {
  assessRollbackStorages,
  findSecondSnapshotObstacle,
  type RollbackRequirement,
  type RollbackStorage,
  type RollbackStorageVerdict,
} from '../../../gates/rollback/rollback-storage.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { guestSnapshotsQuery, isSnapshotBeforeUpdate } from '../clients/guest-snapshots.ts';
import { findGuest, listGuestStorages, readCurrentCluster, readPoolState, readThinPoolLimits, type GuestStorage } from './read-pools.ts';
import { readUsedReservationOnStorage, readZfsSnapshotsOnStorage } from './zfs-volumes.ts';

export interface GuestWithStorages {
  readonly guest: GuestFacts;
  readonly storages: readonly GuestStorage[];
}

/** @throws UnreadableStateError */
export async function readGuestWithStorages(vmid: number | undefined, context: RunContext): Promise<GuestWithStorages> {
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, vmid);
  if (guest?.config.known !== true) throw new UnreadableStateError(`cannot read the configuration of guest ${vmid}`);
  return { guest, storages: listGuestStorages(guest, cluster, context.runtime.ports.shell) };
}

export async function assessRollbackOnStorages(current: GuestWithStorages, snapshot: string): Promise<RollbackStorageVerdict> {
  return assessRollbackStorages(await readRollbackStorages(current), snapshot);
}

export function listOwnSnapshots({ config }: GuestFacts): readonly string[] {
  return valueOrDefault(config, undefined)?.snapshots?.filter(isSnapshotBeforeUpdate) ?? [];
}

export function readRollbackStorages({ guest, storages }: GuestWithStorages): Promise<readonly RollbackStorage[]> {
  const read = async (storage: GuestStorage): Promise<RollbackStorage> => {
    const state = await readPoolState(storage);
    const requirements = state.condition.known ? await readRequirements(guest, storage, state) : [];
    return { ...state, requirements, ownSnapshots: listOwnSnapshots(guest) };
  };
  return Promise.all(storages.map(read));
}

/** Returns what forbids a second snapshot. A storage that cannot be read is left to `assessRollbackOnStorages`, which comes before it. */
export async function assessSecondSnapshotOnStorages(storages: readonly GuestStorage[]): Promise<string | undefined> {
  const assess = async (storage: GuestStorage): Promise<string | undefined> => {
    const limits = storage.row?.plugin === 'lvmthin' ? valueOrDefault(await readThinPoolLimits(storage), undefined) : undefined;
    return findSecondSnapshotObstacle(await readPoolState(storage), limits, storage.volumes.length);
  };
  return (await Promise.all(storages.map(assess))).find((why) => why !== undefined);
}

type Requirements = Promise<readonly QueryResult<RollbackRequirement>[]>;

async function readRequirements(guest: GuestFacts, storage: GuestStorage, state: PoolState): Requirements {
  const { row } = storage;
  if (row?.plugin === 'lvmthin') return [mapQueryResult(await readThinPoolLimits(storage), (limits) => ({ kind: 'thin', limits }))];
  return row?.plugin === 'zfspool' ? readZfsRequirements(guest, storage, state) : readVolumeChainRequirements(guest, storage);
}

async function readZfsRequirements(guest: GuestFacts, storage: GuestStorage, { condition }: PoolState): Requirements {
  if (!condition.known || condition.value.kind !== 'plain') return [];
  const { freeBytes } = condition.value;
  const [snapshots, written] = await Promise.all([readZfsSnapshotsOnStorage(guest, storage), readUsedReservationOnStorage(guest, storage)]);
  return [
    mapQueryResult(snapshots, (value) => ({ kind: 'newest-on-zfs', snapshots: value })),
    mapQueryResult(written, (neededBytes) => ({ kind: 'free-space', neededBytes, freeBytes })),
  ];
}

/** ZFS over iSCSI can only return to the newest snapshot too, but its datasets are out of reach. */
async function readVolumeChainRequirements(
  guest: GuestFacts,
  { storage, row, volumes, hostShell, readConfig }: GuestStorage,
): Requirements {
  const config = await readConfig();
  if (!config.known) return [config];
  const chain = config.value.volumeChains.find((one) => one.storage === storage);
  if (row === undefined || (chain === undefined && row.plugin !== 'zfs')) return [];
  const neededBytes = chain?.wipesRemovedVolumes === true ? getSnapshotAllocationBytes(row, volumes) : 0;
  return [
    mapQueryResult(await tryQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest)), (snapshots) => ({
      kind: 'newest',
      snapshots,
    })),
    knownValue({ kind: 'free-space', neededBytes, freeBytes: row.capacity?.freeBytes ?? 0 }),
  ];
}

/** Finds out whether the storages under a guest have room for its snapshot. A guest whose snapshot does not fit gets its backup instead. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { minPoolFreeBytes } from '../../../gates/storage/pool-fault.ts';
import {
  assessPoolSpace,
  getSnapshotAllocationBytes,
  mayReservationsExceedPool,
  type PoolFacts,
} from '../../../gates/storage/pool-space.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { findThinThresholdExcess, type ThinPoolLimits, type ThinPoolUsage } from '../../../model/storage/thin-pool.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { InspectedSystem } from '../../../model/plan/planning-record.ts';
import { knownValue } from '../../../model/query-result.ts';
import { mib } from '../../../model/text/format.ts';
import type { Shell } from '../../../ports/shell.ts';
import { readUsedReservationBytes } from './zfs-volumes.ts';
import { listGuestStorages, readThinPoolLimits, readThinPoolUsage, type GuestStorage } from './read-pools.ts';
import { ampleBytes } from './upgrade-writes.ts';

type SnapshotNeeds = Pick<PoolFacts, 'snapshotBytes' | 'usedReservationBytes'>;

/** @param readWriteBytes - Estimates the upgrade. It is called only if the answer depends on that. */
export async function findSnapshotSpaceShortage(
  guest: GuestFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
  readWriteBytes: () => Promise<number> = () => Promise.resolve(0),
): Promise<SkipReason | undefined> {
  const reserveBytes = config.limits.pool_free_mib * mib;
  for (const storage of listGuestStorages(guest, cluster, ports.shell)) {
    const capacity = storage.row?.capacity;
    const needs = capacity && (await readSnapshotNeeds(guest, storage, reserveBytes + ampleBytes));
    if (capacity === undefined || needs === undefined) continue;
    const pools = [{ node: storage.node, storage: storage.storage, ...needs, usage: knownValue(capacity) }];
    if (assessPoolSpace(pools, reserveBytes, ampleBytes).kind === 'enough') continue;
    const verdict = assessPoolSpace(pools, reserveBytes, needs.snapshotBytes === undefined ? await readWriteBytes() : 0);
    if (verdict.kind === 'short') return { blocker: 'pool-space', why: verdict.why, remedy: verdict.remedy };
  }
  return findThinSnapshotRefusal(guest, cluster, ports.shell);
}

/**
 * Says why LVM would refuse a snapshot of the guest, or a rollback to it. A pool that cannot be read is left to the check of its free
 * space, and a snapshot that LVM refuses after all does no harm.
 */
export async function findThinSnapshotRefusal(guest: GuestFacts, cluster: ClusterState, shell: Shell): Promise<SkipReason | undefined> {
  const pools = await readThinPools(listGuestStorages(guest, cluster, shell));
  return pools.flatMap(({ storage, usage, limits }) => findThinThresholdExcess(usage, limits, storage, minPoolFreeBytes) ?? [])[0];
}

export async function readThinPools(
  storages: readonly GuestStorage[],
): Promise<readonly { storage: GuestStorage; usage: ThinPoolUsage; limits: ThinPoolLimits }[]> {
  const pools = storages
    .filter(({ row }) => row?.plugin === 'lvmthin')
    .map(async (storage) => {
      const [usage, limits] = await Promise.all([readThinPoolUsage(storage), readThinPoolLimits(storage)]);
      return usage.known && limits.known ? [{ storage, usage: usage.value, limits: limits.value }] : [];
    });
  return (await Promise.all(pools)).flat();
}

/** A rehearsal needs these to know whether a snapshot fits. */
export async function readSnapshotSpaceFacts(
  guest: GuestFacts | undefined,
  cluster: ClusterState,
  shell: Shell,
): Promise<Pick<InspectedSystem, 'usedReservationBytes' | 'thinPools'>> {
  if (guest === undefined) return {};
  const storages = listGuestStorages(guest, cluster, shell);
  const thinPools = (await readThinPools(storages)).map(({ storage: { storage }, usage, limits }) => ({
    storage,
    metadataPercent: usage.metadataPercent,
    limits,
  }));
  return { usedReservationBytes: await readUsedReservationBytes(guest, storages), ...(thinPools.length === 0 ? {} : { thinPools }) };
}

/** Returns `undefined` if the space that a snapshot takes at once is none, or certainly leaves `otherBytes` free. */
export async function readSnapshotNeeds(guest: GuestFacts, storage: GuestStorage, otherBytes: number): Promise<SnapshotNeeds | undefined> {
  const { row, volumes } = storage;
  if (row === undefined) return undefined;
  const snapshotBytes = getSnapshotAllocationBytes(row, volumes);
  if (snapshotBytes > 0) return { snapshotBytes };
  if (!mayReservationsExceedPool(row, volumes, otherBytes)) return undefined;
  const usedReservationBytes = await readUsedReservationBytes(guest, [storage]);
  return usedReservationBytes === 0 ? undefined : { usedReservationBytes };
}

/**
 * Deletes the copies that stay for a fixed time, when that is over. The snapshot of a verified update also goes if it is in the way. This
 * covers all guests, whichever the run has selected, and `inventory/expire-copies.ts` does the same between runs.
 */
import { Mutex } from 'async-mutex';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { isRunOver, type RunState } from '../../../engine/journal/run-state.ts';
import { hasWave } from '../../../engine/journal/turn-waves.ts';
import { withStoreLock } from '../../../engine/locks/store-lock.ts';
import { readMachineRecords, readRecordsBeforeRun } from '../../../engine/records/record-store.ts';
import { readLatestAndUnfinishedRuns } from '../../../engine/stored-runs/stored-runs.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { wouldSnapshotPinGuest } from '../../../gates/storage/kept-snapshots.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { HealthProblem } from '../../../model/health/health.ts';
import { wouldSnapshotPreventMigration } from '../../../model/migration/local-disks.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { findExpiryMs, isSameCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { listTimedCopies } from '../../../model/copies/decide-copies.ts';
import { isIntervention, readStoredPurpose } from '../../../model/run/purpose.ts';
import type { StateStore } from '../../../ports/store.ts';
import { getNodeHoldSkipReason } from '../machine/node-hold.ts';
import { findGuest, listGuestStorages, type GuestStorage } from '../storage/read-pools.ts';
import { CopyTracker } from './copy-tracker.ts';
import { isStorageRunningShort } from './keep-obstacles.ts';
import { pruneCopies } from './prune-copies.ts';
import { listSaves } from '../../../model/copies/saves.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    poolRelease?: Mutex;
  }
}

export interface TrackedGuest {
  readonly guest: GuestFacts;
  readonly tracker: CopyTracker;
}

/** It is held during a deletion between runs, which locks its guest. */
export const copyExpiryLock = 'copies';

/** Returns whether any of them is gone. */
export async function deleteTimedCopies({ tracker, guest }: TrackedGuest, copies: readonly GuestCopy[]): Promise<boolean> {
  if (copies.length > 0) await pruneCopies(tracker, guest, copies);
  return copies.some((copy) => !tracker.list().some((other) => isSameCopy(other, copy)));
}

/** Remembers the answers for one pass over the guests, so that a pool is read again only after something on it was deleted. */
export type ShortageCache = Map<string, boolean>;

/** The guest's lock would fail its backup, so a mere date waits while a backup job is running. */
export async function expireCopiesOfGuest(tracked: TrackedGuest, cluster: ClusterState, cache: ShortageCache): Promise<void> {
  await releaseObstructingSnapshots(tracked, cluster, cache);
  if (!valueOrDefault(cluster.tasks, []).some(({ type, node }) => type === 'vzdump' && node === tracked.guest.node))
    await deleteTimedCopies(tracked, tracked.tracker.listExpired());
}

async function releaseObstructingSnapshots(tracked: TrackedGuest, cluster: ClusterState, cache: ShortageCache): Promise<boolean> {
  const { ports, config } = tracked.tracker.context.runtime;
  if (tracked.tracker.listKeptSnapshots().length === 0) return false;
  let isPoolShort = false;
  for (const storage of listGuestStorages(tracked.guest, cluster, ports.shell)) {
    const isShort = cache.get(getPoolKey(storage)) ?? (await isStorageRunningShort(storage, config));
    cache.set(getPoolKey(storage), isShort);
    isPoolShort ||= isShort;
  }
  const obstructing = tracked.tracker.listKeptSnapshots({ isPoolShort, isSnapshotInTheWay: wouldSnapshotPinGuest(tracked.guest, cluster) });
  if (obstructing.length === 0) return false;
  cache.clear();
  return deleteTimedCopies(tracked, obstructing);
}

function getPoolKey({ node, storage, row }: GuestStorage): string {
  return row?.shared === true ? storage : `${node}/${storage}`;
}

/** Lists the guests whose copies an unfinished run may still need. */
export async function listGuestsInTurn(store: StateStore, current?: RunState): Promise<readonly string[]> {
  const others = (await readLatestAndUnfinishedRuns(store)).flatMap((stored) =>
    stored.readable && !isRunOver(stored.state) && stored.state.run !== current?.run ? stored.state : [],
  );
  return others.concat(current ?? []).flatMap((state) =>
    (state.plan?.machines ?? [])
      .map(({ machine }) => machine)
      .filter((title) => isIntervention(readStoredPurpose(state)) || hasWave(state, 'turn', title))
      .filter((title) => state.nodesDone.every(({ machine }) => machine !== title)),
  );
}

/** @param asking - The guest whose turn asks. */
async function trackIdleGuests(
  cluster: ClusterState,
  context: RunContext,
  { unhealthy, asking }: { readonly unhealthy?: readonly HealthProblem[]; readonly asking?: string } = {},
): Promise<readonly TrackedGuest[]> {
  const fresh = new Set(context.state().copyChecks?.flatMap(({ subject, copy }) => (findExpiryMs(copy) === undefined ? [] : subject)));
  const records = (await readRecordsBeforeRun(context)).filter(
    (record) =>
      record.isGone !== true && (fresh.has(record.title) || record.copies?.some((copy) => findExpiryMs(copy) !== undefined) === true),
  );
  if (records.length === 0) return [];
  const busy = (await listGuestsInTurn(context.runtime.ports.store, context.state())).filter((title) => title !== asking);
  const tracked: TrackedGuest[] = [];
  for (const record of records.filter(({ title }) => !busy.includes(title))) {
    const guest = findGuest(cluster, record.guest?.vmid);
    if (guest !== undefined && mayDeleteCopiesOf(guest, cluster))
      tracked.push({ guest, tracker: await CopyTracker.open(record.title, context, unhealthy) });
  }
  return tracked;
}

export function mayDeleteCopiesOf(guest: GuestFacts, cluster: ClusterState): boolean {
  return (
    cluster.nodes.some(({ name, host }) => name === guest.node && host.answered) && getNodeHoldSkipReason(guest, cluster) === undefined
  );
}

/** A plan that a person has just confirmed must not change, and their rollback needs its snapshot. */
export async function releaseSnapshotsBeforePlanning(context: RunContext): Promise<void> {
  const [{ ports }, state] = [context.runtime, context.state()];
  const guests = valueOrDefault(context.getClusterState().guests, []);
  if (!guests.some(({ config }) => config.known && config.value.snapshots !== undefined)) return;
  const release = async (): Promise<void> => {
    if (guests.some(({ lock }) => lock === 'snapshot-delete')) await context.refreshClusterState();
    if (isIntervention(readStoredPurpose(state)) || (state.approved !== undefined && state.trigger !== 'timer')) return;
    const [cluster, cache] = [context.getClusterState(), new Map<string, boolean>()];
    let hasDeleted = false;
    for (const tracked of await trackIdleGuests(cluster, context))
      if (await releaseObstructingSnapshots(tracked, cluster, cache)) hasDeleted = true;
    if (!hasDeleted) return;
    await waitForFreedSpace(context);
    await context.refreshClusterState();
  };
  if ((await readMachineRecords(ports.store)).some((record) => listTimedCopies(record).length + listSaves(record).length > 0))
    await withStoreLock(ports, copyExpiryLock, release, () => undefined);
}

/** ZFS and Ceph free space in the background, and a node reports it only every ten seconds. */
function waitForFreedSpace(context: RunContext): Promise<void> {
  const poll = (): Promise<PollResult<void>> =>
    Promise.resolve({ waitingFor: 'the storage to report its free space', onTimeout: () => undefined });
  return waitUntil({ purpose: 'optional', timeoutMs: 20_000, pollMs: 10_000, poll }, context);
}

export async function expireCopiesAfterRun(unhealthy: readonly HealthProblem[], context: RunContext): Promise<void> {
  const [cluster, cache] = [context.getClusterState(), new Map<string, boolean>()];
  for (const tracked of await trackIdleGuests(cluster, context, { unhealthy })) await expireCopiesOfGuest(tracked, cluster, cache);
}

/** Deletes all kept snapshots on the pools of a guest that would otherwise be skipped. Returns whether there were any. */
export async function releaseSnapshotsOnPools(asking: string, vmid: number, context: RunContext): Promise<boolean> {
  const cluster = context.getClusterState();
  const listPools = (guest: GuestFacts | undefined): readonly string[] =>
    guest === undefined ? [] : listGuestStorages(guest, cluster, context.runtime.ports.shell).map(getPoolKey);
  const pools = listPools(findGuest(cluster, vmid));
  const neighbours = (await trackIdleGuests(cluster, context, { asking })).filter(
    ({ guest, tracker }) => tracker.listKeptSnapshots().length > 0 && listPools(guest).some((pool) => pools.includes(pool)),
  );
  if (neighbours.length === 0) return false;
  await (context.perRun.poolRelease ??= new Mutex()).runExclusive(async () => {
    for (const tracked of neighbours) await deleteTimedCopies(tracked, tracked.tracker.listKeptSnapshots());
    await waitForFreedSpace(context);
  });
  return true;
}

export async function releaseSnapshotsBeforeMigration(vmid: number, context: RunContext): Promise<void> {
  const cluster = context.getClusterState();
  const guest = findGuest(cluster, vmid);
  if (guest === undefined || !wouldSnapshotPreventMigration(guest, cluster.storages)) return;
  const record = (await readRecordsBeforeRun(context)).find((one) => one.guest?.vmid === vmid && one.isGone !== true);
  if (record === undefined) return;
  const tracker = await CopyTracker.open(record.title, context);
  await deleteTimedCopies({ guest, tracker }, tracker.listKeptSnapshots());
}

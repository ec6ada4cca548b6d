/**
 * Ends timed copies between runs, with the code that a run uses. The results go straight into the records. No journal is needed, because a
 * deletion finishes in its own unit, and every copy is looked up before it is used.
 */
import type { RunContext } from '../engine/context/run-context.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { withStoreLock } from '../engine/locks/store-lock.ts';
import { readMachineRecords, updateMachineRecords } from '../engine/records/record-store.ts';
import { applyCopyCheck } from '../engine/records/run-copies.ts';
import { readRun } from '../engine/stored-runs/stored-runs.ts';
import { isPoolRunningShort, wouldSnapshotPinGuest } from '../gates/storage/kept-snapshots.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../model/query-result.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import { listExpiredCopies, listKeptSnapshots, listTimedCopies } from '../model/copies/decide-copies.ts';
import type { RunEventPayload } from '../model/run/event.ts';
import { listGuestDiskStorages } from '../model/storage/mounts.ts';
import { mib } from '../model/text/format.ts';
import { CopyTracker } from '../stages/os-patching/copies/copy-tracker.ts';
import {
  copyExpiryLock,
  expireCopiesOfGuest,
  listGuestsInTurn,
  mayDeleteCopiesOf,
  type ShortageCache,
} from '../stages/os-patching/copies/expire-copies.ts';
import { storeOutsideRollbacks } from '../stages/os-patching/rollback/outside-rollbacks.ts';
import { findGuest } from '../stages/os-patching/storage/read-pools.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import { readGuestAndHaState } from '../stages/pve/discovery/guests/observe-guests.ts';
import { tryRead } from '../stages/pve/discovery/try-read.ts';
import { createEndedRunContext } from './problems/ended-run-context.ts';

/** The hourly check contacts the nodes only if the records or the cluster's own files show that something is due. */
export async function expireCopiesIfDue(runtime: Runtime, isServiceActive: () => Promise<boolean>): Promise<void> {
  if (!(await isExpiryDue(runtime)) || (await isServiceActive())) return;
  const cluster = await tryRead(() => discoverCluster(runtime));
  if (!cluster.known) return;
  await storeOutsideRollbacks(runtime.ports, cluster.value);
  await expireCopiesBetweenRuns(runtime, cluster.value, isServiceActive);
}

async function isExpiryDue({ ports: { store, shell, clock }, config }: Runtime): Promise<boolean> {
  const records = (await readMachineRecords(store)).filter(({ isGone }) => isGone !== true);
  const expired = records.flatMap((record) => listExpiredCopies(record, clock.now(), config.keep_snapshot_days));
  if (expired.some(({ state }) => state === 'kept')) return true;
  const vmids = new Set(records.filter((record) => listKeptSnapshots(record).length > 0).map(({ guest }) => guest?.vmid));
  if (vmids.size === 0) return false;
  const view = await readGuestAndHaState({ shell, host: { name: 'this node', own: true } }, clock.now());
  const short = valueOrDefault(view.storages, []).filter((row) => isPoolRunningShort(row, config.limits.pool_free_mib * mib));
  return valueOrDefault(view.guests, [])
    .filter(({ vmid }) => vmids.has(vmid))
    .some(
      (guest) =>
        wouldSnapshotPinGuest(guest, view) ||
        short.some(({ node, storage }) => node === guest.node && listGuestDiskStorages(guest).includes(storage)),
    );
}

export async function expireCopiesBetweenRuns(
  runtime: Runtime,
  cluster: ClusterState,
  isServiceActive: () => Promise<boolean>,
): Promise<void> {
  const { lock } = cluster;
  // A drain may keep the cluster lock for days.
  if (!lock.known || (lock.value !== 'free' && lock.value.manualNode === undefined)) return;
  const expire = async (): Promise<void> => {
    const [busy, cache] = [await listGuestsInTurn(runtime.ports.store), new Map<string, boolean>()];
    for (const record of (await readRecordsWithTimedCopies(runtime, cluster)).filter(({ title }) => !busy.includes(title))) {
      if (await isServiceActive()) return;
      await expireCopiesOfRecord(record, runtime, cluster, cache);
    }
  };
  if ((await readRecordsWithTimedCopies(runtime, cluster)).length > 0)
    await withStoreLock(runtime.ports, copyExpiryLock, expire, () => undefined);
}

async function readRecordsWithTimedCopies({ ports }: Runtime, cluster: ClusterState): Promise<readonly MachineRecord[]> {
  return (await readMachineRecords(ports.store, cluster)).filter((record) => record.isGone !== true && listTimedCopies(record).length > 0);
}

/** A copy whose journal cannot be read is left to the next run. */
async function expireCopiesOfRecord(record: MachineRecord, runtime: Runtime, cluster: ClusterState, cache: ShortageCache): Promise<void> {
  const { ports } = runtime;
  const [guest, newest] = [findGuest(cluster, record.guest?.vmid), listTimedCopies(record).at(-1)];
  if (guest === undefined || newest === undefined || !mayDeleteCopiesOf(guest, cluster)) return;
  const stored = await readRun(ports.store, newest.run);
  if (!stored.readable) return;
  const copyChecks: RunEventPayload<'copy.checked'>[] = [];
  const context: RunContext = {
    ...createEndedRunContext(runtime, cluster, { ...stored.state, copyChecks }),
    // A warning needs no place here, because a copy's check carries its problem.
    record: (event) => Promise.resolve(void (event.type === 'copy.checked' && copyChecks.push(event))),
  };
  await expireCopiesOfGuest({ guest, tracker: CopyTracker.afterRun(record, context) }, cluster, cache);
  const addChecks = (one: MachineRecord): MachineRecord =>
    one.title !== record.title || one.isGone === true
      ? one
      : { ...one, copies: copyChecks.reduce((copies, { copy }) => applyCopyCheck(copies, copy, ports.clock.now()), one.copies ?? []) };
  if (copyChecks.length > 0) await updateMachineRecords(ports, (records) => records.map(addChecks), cluster);
}

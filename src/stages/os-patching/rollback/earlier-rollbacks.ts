/**
 * Completes a rollback that an earlier run had to give up while one of the guest's disks was missing. A guest cannot start without that disk,
 * so it has not run since, and the rollback discards nothing more.
 */
import { readHaState, requestHaServiceStateChange } from '../../../clients/proxmox/ha-manager.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { isPauseOrCancelRequested } from '../../../engine/requests/control-requests.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { listUnpassedTurns } from '../../../model/records/machine-record.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatRollbackCompletion, listRemovedDisks, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import { findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { buildStoppedChange } from '../../pve/guest-decisions/power.ts';
import { isSnapshotBeforeUpdate, repairSnapshotArgv } from '../clients/guest-snapshots.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { getNodeHoldSkipReason } from '../machine/node-hold.ts';
import { listGuestStorages } from '../storage/read-pools.ts';
import { listMissingChainImages, listMissingDisks, recreateDisks } from '../storage/missing-disks.ts';
import { assessRollbackOnStorages, readGuestWithStorages } from '../storage/storage-readiness.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** Covers the guests that the run has selected, and has skipped because they are stopped. */
export async function completeEarlierRollbacks(context: RunContext): Promise<void> {
  const skipped =
    context.state().plan?.skippedMachines.filter(({ isOnHold, isReserved }) => isOnHold !== true && isReserved !== true) ?? [];
  const cluster = context.getClusterState();
  for (const guest of valueOrDefault(cluster.guests, [])) {
    const title = formatGuestTitle(guest);
    if (valueOrDefault(guest.status, undefined)?.kind !== 'stopped' || skipped.every(({ subject }) => subject !== title)) continue;
    if (getNodeHoldSkipReason(guest, cluster) !== undefined) continue;
    const error = await catchTransientError(() => completeRollback(guest, title, context));
    if (error !== undefined) {
      const headline = `its unfinished rollback was not completed: ${error.message}`;
      await context.record({ type: 'warned', subject: title, headline, advice: 'the next run tries again' });
    }
  }
}

async function completeRollback(guest: GuestFacts, title: string, context: RunContext): Promise<void> {
  const { snapshot, changes = [] } = (await findEarlierRollback(guest, title, context)) ?? {};
  if (snapshot === undefined) return warnOfMissingDisks(guest, title, context);
  if (context.stop.aborted || (await isPauseOrCancelRequested(context))) return;
  const current = await readGuestWithStorages(guest.vmid, context);
  const { lock } = current.guest;
  if ((lock ?? 'rollback') !== 'rollback' || (await listMissingChainImages(current.storages, snapshot)).length > 0) return;
  const missing = await listMissingDisks(current.storages, snapshot);
  // An attempt like this one may have been interrupted after it had recreated the disks.
  const wasRecreated =
    lock === 'rollback' && changes.some((one) => one.kind === 'guest-stopped' && one.vmid === guest.vmid && one.missingDisks !== undefined);
  if ((missing.length === 0 && !wasRecreated) || (await assessRollbackOnStorages(current, snapshot)).kind !== 'possible') return;
  const hostShell = getHostShell(context, current.guest.node);
  if (missing.length > 0) await recreateDisks(title, missing, snapshot, hostShell, context);
  else
    await context.record({
      type: 'warned',
      subject: title,
      headline: `its rollback to ${snapshot} did not finish; repeating it`,
      advice: '',
    });
  const job = await finishGuestJob({ hostShell, guest }, context, repairSnapshotArgv(guest, snapshot, 'roll-back-and-start'));
  if (job.kind === 'succeeded') return handBackToHa(title, changes, context);
  const headline = `its rollback has failed again${job.kind === 'failed' ? `: ${job.cause}` : ''}`;
  await context.record({ type: 'warned', subject: title, headline, advice: "check the guest's task log in Proxmox VE" });
}

/** A rollback that the administrator has begun is theirs to complete, because it may have been meant for another snapshot. */
async function warnOfMissingDisks(guest: GuestFacts, title: string, context: RunContext): Promise<void> {
  const snapshot = valueOrDefault(guest.config, undefined)?.snapshots?.filter(isSnapshotBeforeUpdate).at(-1);
  if (snapshot === undefined) return;
  const storages = listGuestStorages(guest, context.getClusterState(), context.runtime.ports.shell);
  const disks = {
    missingDisks: await listMissingDisks(storages, snapshot),
    missingImages: await listMissingChainImages(storages, snapshot),
  };
  const removed = listRemovedDisks(disks);
  if (removed.length === 0) return;
  const completion = formatRollbackCompletion({ ...buildStoppedChange({ ...guest, title }), ...disks }, snapshot);
  await context.record({
    type: 'warned',
    subject: title,
    headline: `a rollback has removed ${removed.join(', ')}, so do not delete any of its snapshots`,
    advice: rich`to go back to ${snapshot} once the pool has room, ${completion}`,
  });
}

/** The journal of a run is kept for as long as the damage that it has left is open. */
async function findEarlierRollback(
  { vmid }: GuestFacts,
  title: string,
  context: RunContext,
): Promise<{ readonly snapshot: string; readonly changes: readonly TemporaryChange[] } | undefined> {
  const turn = listUnpassedTurns(await readRecordBeforeRun(title, context)).at(-1);
  const stored = turn && (await readRun(context.runtime.ports.store, turn.run));
  if (stored?.readable !== true) return undefined;
  const snapshot = findUnfinishedRollback(stored.state, vmid);
  return snapshot === undefined ? undefined : { snapshot, changes: stored.state.temporaryChanges };
}

/** The earlier run has kept the guest outside HA. Any state but `ignored` is the administrator's choice. */
async function handBackToHa(title: string, changes: readonly TemporaryChange[], context: RunContext): Promise<void> {
  const change = changes.find((one) => one.kind === 'ha-ignored' && one.node === title);
  if (change?.kind !== 'ha-ignored') return;
  const { resources } = await readHaState(getLocalShell(context));
  if (resources.some(({ sid, requested }) => sid === change.sid && requested === 'ignored'))
    await requestHaServiceStateChange(getLocalShell(context), change.sid, change.requested ?? 'started');
}

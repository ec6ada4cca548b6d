/**
 * Finishes the rollbacks and restores that earlier runs had to give up, from the guests' records. A rollback to a snapshot is repeated only
 * while one of the guest's disks is missing. A guest cannot start without that disk, so it has not run since.
 */
import { readHaState, requestHaServiceStateChange } from '../../../clients/proxmox/ha-manager.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { isPauseOrCancelRequested } from '../../../engine/requests/control-requests.ts';
import { readRecordBeforeRun, updateMachineRecords } from '../../../engine/records/record-store.ts';
import { endUnfinishedRollback } from '../../../engine/records/unfinished-rollback.ts';
import { findMachineReservation } from '../../../gates/run-control/reservations.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { UnfinishedRollback } from '../../../model/records/unfinished-rollback.ts';
import { isIntervention, readStoredPurpose } from '../../../model/run/purpose.ts';
import { formatAdviceLine } from '../../../model/text/advice-steps.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatRollbackCompletion, listRemovedDisks } from '../../../model/run/temporary-change.ts';
import { buildStoppedChange } from '../../pve/guest-decisions/power.ts';
import { isSnapshotBeforeUpdate, repairSnapshotArgv } from '../clients/guest-snapshots.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { getNodeHoldSkipReason } from '../machine/node-hold.ts';
import { listGuestStorages } from '../storage/read-pools.ts';
import { listMissingChainImages, listMissingDisks, recreateDisks } from '../storage/missing-disks.ts';
import { assessRollbackOnStorages, readGuestWithStorages } from '../storage/storage-readiness.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { finishEarlierRestore, type EarlierRollback, type RollbackCompletion } from './earlier-restore.ts';
import { findUnsavedData } from './unsaved-data.ts';

/** A restore takes its guest's tags away, so it is finished whether or not the run has selected the guest. */
export async function completeEarlierRollbacks(context: RunContext): Promise<void> {
  const [state, cluster] = [context.state(), context.getClusterState()];
  for (const guest of valueOrDefault(cluster.guests, [])) {
    const title = formatGuestTitle(guest);
    if (valueOrDefault(guest.status, undefined)?.kind !== 'stopped' || getNodeHoldSkipReason(guest, cluster) !== undefined) continue;
    const skip = state.plan?.skippedMachines.find(({ subject }) => subject === title);
    const isReserved = skip?.isReserved ?? findMachineReservation({ title, guest }, context.runtime.config.reservations ?? [], cluster);
    if (skip?.isOnHold === true || isReserved !== undefined) continue;
    const record = await readRecordBeforeRun(title, context);
    if (skip === undefined && (record?.unfinishedRollback?.restore === undefined || isIntervention(readStoredPurpose(state)))) continue;
    const error = await catchTransientError(() =>
      record?.unfinishedRollback === undefined
        ? warnOfMissingDisks(guest, title, context)
        : completeRollback(guest, record, record.unfinishedRollback, context),
    );
    if (error !== undefined) {
      const headline = `its unfinished rollback was not completed: ${error.message}`;
      await context.record({ type: 'warned', subject: title, headline, advice: 'the next run tries again' });
    }
  }
}

async function completeRollback(
  guest: GuestFacts,
  record: MachineRecord,
  rollback: UnfinishedRollback,
  context: RunContext,
): Promise<void> {
  if (rollback.isTakenOver === true || context.stop.aborted || (await isPauseOrCancelRequested(context))) return;
  const { ports } = context.runtime;
  const stored = await readRun(ports.store, rollback.run);
  const earlier = { guest, record, rollback, state: stored.readable ? stored.state : undefined };
  const completion =
    rollback.restore === undefined
      ? await repeatRollback(earlier, context)
      : await finishEarlierRestore(earlier, rollback.restore, context);
  if (completion === undefined) return;
  if (completion.isComplete) await handBackToHa(rollback, context);
  const isOwn = (one: MachineRecord): boolean => one.title === record.title && one.unfinishedRollback?.run === rollback.run;
  await updateMachineRecords(ports, (records) => records.map((one) => (isOwn(one) ? completion.update(one) : one)));
}

async function repeatRollback(
  { guest, record: { title }, rollback, state }: EarlierRollback,
  context: RunContext,
): Promise<RollbackCompletion | undefined> {
  const { copy: snapshot } = rollback;
  if (state === undefined) return void (await warnOfMissingDisks(guest, title, context));
  const changes = state.temporaryChanges;
  const current = await readGuestWithStorages(guest.vmid, context);
  const { lock } = current.guest;
  if ((lock ?? 'rollback') !== 'rollback' || (await listMissingChainImages(current.storages, snapshot)).length > 0) return undefined;
  const missing = await listMissingDisks(current.storages, snapshot);
  // An attempt like this one may have been interrupted after it had recreated the disks.
  const wasRecreated =
    lock === 'rollback' && changes.some((one) => one.kind === 'guest-stopped' && one.vmid === guest.vmid && one.missingDisks !== undefined);
  if ((missing.length === 0 && !wasRecreated) || (await assessRollbackOnStorages(current, snapshot)).kind !== 'possible') return undefined;
  const gap = await findUnsavedData(rollback.title, current.guest, state, context);
  if (gap !== undefined) {
    const headline = `its unfinished rollback was not completed, because ${gap.why}`;
    return void (await context.record({ type: 'warned', subject: title, headline, advice: formatAdviceLine(rollback.byHand) }));
  }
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
  if (job.kind === 'succeeded') return { update: endUnfinishedRollback, isComplete: true };
  const headline = `its rollback has failed again${job.kind === 'failed' ? `: ${job.cause}` : ''}`;
  await context.record({ type: 'warned', subject: title, headline, advice: "check the guest's task log in Proxmox VE" });
  return undefined;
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
    advice: rich`to go back to ${snapshot} once the pool has free space, ${completion}`,
  });
}

/** The earlier run has kept the guest outside HA. Any state but `ignored` is the administrator's choice. */
async function handBackToHa({ ha }: UnfinishedRollback, context: RunContext): Promise<void> {
  if (ha === undefined) return;
  const { resources } = await readHaState(getLocalShell(context));
  if (resources.some(({ sid, requested }) => sid === ha.sid && requested === 'ignored'))
    await requestHaServiceStateChange(getLocalShell(context), ha.sid, ha.requested);
}

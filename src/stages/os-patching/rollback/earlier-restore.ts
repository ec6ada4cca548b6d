/** Finishes a restore that an earlier run had to give up, and starts its guest. The present disks go only if the guest has not run since. */
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { addOutsideRollback } from '../../../engine/records/requested-rollback.ts';
import { endUnfinishedRollback } from '../../../engine/records/unfinished-rollback.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { UnfinishedRestore } from '../../../model/guests/guest-restore.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { UnfinishedRollback } from '../../../model/records/unfinished-rollback.ts';
import { formatGuestRollbackCommand, listRollbackSuspects } from '../../../model/run/guest-rollback.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { readSystemdJobState, removeSystemdJob } from '../../debian/systemd-job.ts';
import { requestPowerGoal } from '../../pve/migration/round.ts';
import { finishGuestJob } from '../copies/own-snapshots.ts';
import { isGuestStopped } from '../guest-tasks/guest-jobs.ts';
import { describeEarlierRestore, endRestore } from '../restore/end-restore.ts';
import { listStartedSinceSave } from './unsaved-data.ts';

export interface EarlierRollback {
  readonly guest: GuestFacts;
  readonly record: MachineRecord;
  readonly rollback: UnfinishedRollback;
  /** It is missing if the journal of the earlier run cannot be read. */
  readonly state: RunState | undefined;
}

export interface RollbackCompletion {
  readonly update: (record: MachineRecord) => MachineRecord;
  /** True if the guest may return to HA. */
  readonly isComplete: boolean;
}

export async function finishEarlierRestore(
  earlier: EarlierRollback,
  restore: UnfinishedRestore,
  context: RunContext,
): Promise<RollbackCompletion> {
  const { record, rollback, state } = earlier;
  const [{ title }, { kind, vmid }, { node, copy: archive }] = [record, earlier.guest, rollback];
  const [hostShell, guest] = [getHostShell(context, node), { kind, vmid, node }];
  // Nothing has watched its storage since its run ended.
  if ((await readSystemdJobState(hostShell, restore.unit)).kind === 'working') await stopUnit(hostShell, restore.unit);
  const job = await readSystemdJobState(hostShell, restore.unit);
  if (job.kind === 'working') throw new UnreadableStateError(`${restore.unit} is still running on ${node}`);
  const site = {
    hostShell,
    guest,
    restore,
    title,
    archive,
    ...(await describeEarlierRestore(record, rollback, { hostShell, guest, restore }, context)),
  };
  const { state: end, wasLocked } = await endRestore(site, job, context);
  if (end === 'foreign')
    return { update: (one) => ({ ...one, unfinishedRollback: { ...rollback, isTakenOver: true } }), isComplete: false };
  if (job.kind !== 'absent') await removeSystemdJob(hostShell, restore.unit, job.kind);
  // A guest that has run with its complete configuration was stopped by somebody else.
  const hasRun =
    wasLocked !== true && state !== undefined && (await listStartedSinceSave(rollback.title, [guest], state, context)).length > 0;
  const isOurs = !hasRun && earlier.guest.node === node && (await isGuestStopped(hostShell, guest));
  if (isOurs) await requestPowerGoal({ goal: 'running', guest: { ...guest, title } }, context);
  const start = isOurs ? await finishGuestJob({ hostShell, guest }, context) : undefined;
  const outcome = end === 'restored' ? 'it has the disks and settings of its backup' : 'it keeps its present disks and settings';
  await context.record({
    type: 'warned',
    subject: title,
    headline: `its interrupted restore has ended, and ${outcome}${start?.kind === 'failed' ? `, but it failed to start: ${start.cause}` : ''}`,
    advice: end === 'restored' ? '' : rich`to restore its backup: ${formatGuestRollbackCommand({ guest: `${vmid}`, snapshot: archive })}`,
  });
  const [request, atMs] = [state?.guestRollback, context.runtime.ports.clock.now()];
  const undone = request && { title, vmid, atMs, snapshot: archive, runs: request.runs, suspects: listRollbackSuspects(request) };
  return {
    update: (one) =>
      endUnfinishedRollback(
        end === 'restored' && undone !== undefined ? addOutsideRollback(one, undone) : one,
        end,
        start?.kind === 'succeeded',
      ),
    isComplete: !hasRun,
  };
}

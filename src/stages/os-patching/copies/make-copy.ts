/** Makes the snapshot or backup of a guest that is stopped for its rollback. Both run as systemd units, and outlive an interruption. */
import { runQuery } from '../../../clients/core/query.ts';
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import { backupUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { findNewest } from '../../../gates/backups/backup-before-update.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { measureAge } from '../../../model/time/age.ts';
import { pollSystemdJob, readSystemdJobState, removeSystemdJob, startSystemdJob } from '../../debian/systemd-job.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { removeBackupLeftovers } from './backup-locks.ts';
import { getSavedSnapshotName, guestSnapshotsQuery, takeSnapshotArgv } from '../clients/guest-snapshots.ts';
import { findBackupFailureCause, findRunInBackupNotes, hasLostRaceForNode, vzdumpArgv } from '../clients/vzdump.ts';
import { getStepStartMs, type GuestJobTargetAndState } from '../guest-tasks/guest-jobs.ts';
import { readSnapshotLeftovers, repairSnapshotLeftovers } from '../snapshot-repair/snapshot-repair.ts';

export type SaveProgress =
  | { readonly kind: 'absent' }
  | { readonly kind: 'working'; readonly result: StepProbeResult }
  | { readonly kind: 'saved'; readonly name: string }
  | { readonly kind: 'failed'; readonly why: string };

export async function startSaveSnapshot({ hostShell, unit, guest }: GuestJobTargetAndState, context: RunContext): Promise<void> {
  const name = getSavedSnapshotName(context.state().run);
  if (!(await runQuery(hostShell, guestSnapshotsQuery(guest))).includes(name))
    await startSystemdJob(hostShell, unit, takeSnapshotArgv(guest, name));
}

export async function readSnapshotProgress(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<SaveProgress> {
  const [{ hostShell, guest, job }, name] = [tool, getSavedSnapshotName(context.state().run)];
  if (!(await runQuery(hostShell, guestSnapshotsQuery(guest))).includes(name))
    return job.kind === 'failed' ? { kind: 'failed', why: `its second snapshot failed: ${job.cause}` } : { kind: 'absent' };
  // An unfinished snapshot is listed like any other.
  const leftovers = await readSnapshotLeftovers(tool, name, 'create');
  if (leftovers.kind === 'none') return { kind: 'saved', name };
  const staysStopped = leftovers.kind === 'repairable' && leftovers.repair === 'start-and-remove';
  const result = await repairSnapshotLeftovers(
    step,
    tool,
    name,
    staysStopped ? { ...leftovers, repair: 'unlock-and-remove' } : leftovers,
    context,
  );
  return result === undefined ? { kind: 'failed', why: `snapshot ${name} is incomplete` } : { kind: 'working', result };
}

export async function startSaveBackup({ hostShell, guest }: GuestJobTargetAndState, storage: string, context: RunContext): Promise<void> {
  const { run } = context.state();
  const unit = backupUnitName(guest.vmid, run);
  if ((await readSystemdJobState(hostShell, unit)).kind === 'absent')
    await startSystemdJob(hostShell, unit, vzdumpArgv(guest.vmid, storage, 'snapshot', run, 'saved-state'));
}

/** Stops a backup that has outlasted its limit. vzdump then removes its lock and its unfinished archive. */
export async function readBackupProgress(
  step: MachineStep,
  { hostShell, guest }: GuestJobTargetAndState,
  { storage, limitMs }: { readonly storage: string; readonly limitMs: number },
  context: RunContext,
): Promise<SaveProgress> {
  const [{ run }, { name: node }] = [context.state(), hostShell.host];
  const unit = backupUnitName(guest.vmid, run);
  const job = await pollSystemdJob(hostShell, unit, context);
  const isLate = measureAge(readTimeline(context), getStepStartMs(step, context)).ms > limitMs;
  if (job.kind === 'working') {
    if (isLate) await stopUnit(hostShell, unit);
    return { kind: 'working', result: { yes: false, evidence: `vzdump is still running on ${node}`, alsoMs: limitMs } };
  }
  const result = await removeBackupLeftovers(step, job, context);
  if (result !== undefined) return { kind: 'working', result };
  // A storage that has failed the backup may be unreadable too.
  const listed = job.kind === 'failed' ? [] : await runQuery(hostShell, guestBackupsQuery(node, storage, guest.vmid));
  if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
  const made = findNewest(listed.filter((backup) => findRunInBackupNotes(backup) === run && backup.isCorrupt !== true));
  if (made !== undefined) return { kind: 'saved', name: made.volume };
  if (isLate) return { kind: 'failed', why: `its backup did not finish within ${formatDuration(limitMs)}` };
  if (job.kind === 'absent') return { kind: 'absent' };
  if (job.kind === 'succeeded') return { kind: 'failed', why: `storage ${storage} lists no new backup of it` };
  if (hasLostRaceForNode(job.log)) return { kind: 'failed', why: `another backup is running on ${node}` };
  return { kind: 'failed', why: `its backup failed: ${findBackupFailureCause(job.log) ?? job.cause}` };
}

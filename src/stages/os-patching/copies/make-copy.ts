/**
 * Makes every snapshot and backup, whether it precedes an update or saves what a rollback discards. `startCopy` is the action of a step,
 * and `readCopyProgress` its probe. The work runs as a systemd unit on the guest's node, so it finishes and releases its lock even if
 * proxroll is interrupted.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { stopUnit } from '../../../clients/linux/systemd/systemd.ts';
import { backupUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import { StepNotStartedError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { findNewest, findUnusableBackupStorage, predictBackup } from '../../../gates/backups/backup-before-update.ts';
import type { BackupMode, BackupVolume } from '../../../model/guests/backup.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { measureAge } from '../../../model/time/age.ts';
import { pollSystemdJob, readSystemdJobState, removeSystemdJob, startSystemdJob } from '../../debian/systemd-job.ts';
import { getSavedSnapshotName, guestSnapshotsQuery, takeSnapshotArgv } from '../clients/guest-snapshots.ts';
import { getTurnSnapshotName } from '../machine/snapshot-name.ts';
import { findBackupFailureCause, findRunInBackupNotes, hasLostRaceForNode, vzdumpArgv } from '../clients/vzdump.ts';
import { getStepStartMs, type GuestJobTargetAndState } from '../guest-tasks/guest-jobs.ts';
import { getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { readSnapshotLeftovers, repairSnapshotLeftovers } from '../snapshot-repair/snapshot-repair.ts';
import { BackupFailedError, listGuestBackups, readGuestOnNode, type CopyPurpose, type GuestOnNode } from './backup-facts.ts';
import { removeBackupLeftovers, waitForOtherTasks } from './backup-locks.ts';
import { findBackupRoom, type BackupRoom } from './backup-room.ts';
import { deleteSpareBackups, makeRoomForBackup } from './earlier-backups.ts';
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import { writeArchiveHookCommand } from '../clients/private-archive.ts';
import { findBackupConsentObstacle } from './backup-consent.ts';

export type CopyOrder = SnapshotOrder | BackupOrder;

interface SnapshotOrder {
  readonly kind: 'snapshot';
  readonly purpose: CopyPurpose;
  readonly tool: GuestJobTargetAndState;
}

interface BackupOrder {
  readonly kind: 'backup';
  readonly purpose: CopyPurpose;
  readonly storage: string;
  readonly mode?: BackupMode;
  /** The backup is stopped when its step has taken this long. */
  readonly limitMs?: number;
  /** What the caller has just read, so that it need not be read again. */
  readonly known?: BackupSituation;
}

export interface BackupSituation extends GuestOnNode {
  readonly existing: readonly BackupVolume[];
}

export interface CopyFailure extends SkipReason {
  readonly code: 'refused' | 'lost-race' | 'failed' | 'incomplete' | 'too-slow' | 'unreadable' | 'corrupt' | 'missing';
}

/** `existing` has the guest's backups on the storage. `isFoundAgain` means that the backup's job is gone, so its age is unknown. */
export type CopyProgress =
  | { readonly kind: 'absent'; readonly existing?: readonly BackupVolume[] }
  | { readonly kind: 'working'; readonly result: StepProbeResult }
  | { readonly kind: 'made'; readonly name: string; readonly existing?: readonly BackupVolume[]; readonly isFoundAgain?: true }
  | { readonly kind: 'failed'; readonly failure: CopyFailure; readonly existing?: readonly BackupVolume[] };

/**
 * Does nothing if the copy has been started before.
 *
 * @returns Why the copy cannot be started.
 */
export async function startCopy(step: MachineStep, order: CopyOrder, context: RunContext): Promise<CopyFailure | undefined> {
  const { run } = context.state();
  if (order.kind === 'snapshot') {
    const [{ hostShell, unit, guest }, name] = [order.tool, getSnapshotName(step, order, context)];
    if (!(await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest))).includes(name))
      await startSystemdJob(hostShell, unit, takeSnapshotArgv(guest, name));
    return undefined;
  }
  if (order.known === undefined && (await wrapQueryErrorAsStepNotStarted(hasBackupStarted(step, context)))) return undefined;
  const refusal = await wrapQueryErrorAsStepNotStarted(prepareBackup(step, order, context)).catch(toObstacle);
  if (refusal !== undefined) return { code: 'refused', ...refusal };
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const argv = vzdumpArgv(guest.vmid, order.storage, order.mode ?? 'snapshot', run, order.purpose);
  await startSystemdJob(hostShell, backupUnitName(guest.vmid, run), argv);
  return undefined;
}

export async function readCopyProgress(step: MachineStep, order: CopyOrder, context: RunContext): Promise<CopyProgress> {
  if (order.kind === 'snapshot') return readSnapshotProgress(step, order, context);
  return readBackupProgress(step, order, context).catch((error: unknown) => ({
    kind: 'failed',
    failure: { code: 'unreadable', ...toObstacle(error) },
  }));
}

function toObstacle(error: unknown): SkipReason {
  if (error instanceof BackupFailedError) return error.obstacle;
  throw error;
}

function getSnapshotName(step: MachineStep, { purpose }: SnapshotOrder, context: RunContext): string {
  return purpose === 'update' ? getTurnSnapshotName(step, context) : getSavedSnapshotName(context.state().run);
}

async function readSnapshotProgress(step: MachineStep, order: SnapshotOrder, context: RunContext): Promise<CopyProgress> {
  const [{ tool, purpose }, name] = [order, getSnapshotName(step, order, context)];
  const { hostShell, guest, job } = tool;
  const failed = job.kind === 'failed' ? ({ kind: 'failed', failure: { code: 'failed', why: job.cause } } as const) : undefined;
  // The undo of a failed update removes what its snapshot has left. A save is part of an undo, and must clean up itself.
  if (failed !== undefined && purpose === 'update') return failed;
  if (!(await runQuery(hostShell, guestSnapshotsQuery(hostShell.host.name, guest))).includes(name)) return failed ?? { kind: 'absent' };
  if (job.kind === 'succeeded' && purpose === 'update') return { kind: 'made', name };
  // An unfinished snapshot is listed like any other.
  const leftovers = await readSnapshotLeftovers(tool, name, 'create');
  if (leftovers.kind === 'none') return { kind: 'made', name };
  const staysStopped = purpose === 'saved-state' && leftovers.kind === 'repairable' && leftovers.repair === 'start-and-remove';
  const repair = staysStopped ? ({ ...leftovers, repair: 'unlock-and-remove' } as const) : leftovers;
  const result = await repairSnapshotLeftovers(step, tool, name, repair, context);
  return result === undefined
    ? { kind: 'failed', failure: { code: 'incomplete', why: `snapshot ${name} is incomplete` } }
    : { kind: 'working', result };
}

export async function hasBackupStarted(step: MachineStep, context: RunContext): Promise<boolean> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  return (await readSystemdJobState(hostShell, backupUnitName(guest.vmid, context.state().run))).kind !== 'absent';
}

/** @throws BackupFailedError if the storage stays unreadable. */
export async function readBackupSituation(step: MachineStep, storage: string, context: RunContext): Promise<BackupSituation> {
  return { existing: await listGuestBackups(step, storage, context), ...(await readGuestOnNode(step, context)) };
}

/** Returns why the backup cannot be made, or `undefined` once it may start. */
async function prepareBackup(step: MachineStep, order: BackupOrder, context: RunContext): Promise<SkipReason | undefined> {
  const situation = order.known ?? (await readBackupSituation(step, order.storage, context));
  const { shortage, toDelete } = await checkStorage(order, situation, context);
  if (shortage !== undefined) return shortage;
  if (await waitForOtherTasks(step, order.purpose, context)) {
    // The other task may have backed the guest up, moved it or filled the storage, so everything is read again.
    if (order.known !== undefined) throw new StepNotStartedError('another task has delayed the backup');
    return prepareBackup(step, order, context);
  }
  const noRoom = (await makeRoomForBackup(step, order, situation, context)) ?? (await deleteSpareBackups(toDelete, context));
  if (noRoom !== undefined) return noRoom;
  await runCommandOrThrow(getShellOnNodeHostingGuest(step, context).hostShell, writeArchiveHookCommand(situation.guest.vmid));
  await confirmStepAllowed(step, context);
  return undefined;
}

async function checkStorage(
  { storage, mode, purpose }: BackupOrder,
  { guest, storages, existing }: BackupSituation,
  context: RunContext,
): Promise<BackupRoom> {
  const [{ runtime }, cluster] = [context, context.getClusterState()];
  const row = storages.find((other) => other.node === guest.node && other.storage === storage);
  // Only a running guest has a mode. A stopped one is read in place.
  const hasTemporaryCopy =
    mode !== undefined &&
    guest.config.known &&
    predictBackup(guest, guest.config.value, storage, storages, mode === 'suspend').freeze === 'copy';
  // The listing has just succeeded, whereas the node's report may be from before the storage's server was back.
  const shortage =
    findUnusableBackupStorage(storage, guest.node, row && { ...row, available: true }) ??
    (await findBackupConsentObstacle(guest, storage, cluster, runtime));
  if (shortage !== undefined || row === undefined) return { shortage, toDelete: [] };
  return findBackupRoom({ guest, row, purpose, existing, hasTemporaryCopy }, cluster, runtime);
}

/** vzdump also succeeds without doing anything, so only a volume in the storage's list counts. */
async function readBackupProgress(step: MachineStep, { storage, limitMs }: BackupOrder, context: RunContext): Promise<CopyProgress> {
  const [{ hostShell, guest }, { run }] = [getShellOnNodeHostingGuest(step, context), context.state()];
  const [unit, { name: node }] = [backupUnitName(guest.vmid, run), hostShell.host];
  const job = await pollSystemdJob(hostShell, unit, context);
  const isLate = limitMs !== undefined && measureAge(readTimeline(context), getStepStartMs(step, context)).ms > limitMs;
  if (job.kind === 'working') {
    // vzdump then removes its lock and its unfinished archive.
    if (isLate) await stopUnit(hostShell, unit);
    const extension = limitMs === undefined ? {} : { alsoMs: limitMs };
    return { kind: 'working', result: { yes: false, evidence: `vzdump is still running on ${node}`, ...extension } };
  }
  // The unit stays until then, because it is the proof that a lock is this run's.
  const result = await removeBackupLeftovers(step, job, context);
  if (result !== undefined) return { kind: 'working', result };
  // A storage that has failed the backup may be unreadable too.
  const existing = job.kind === 'failed' ? [] : await listGuestBackups(step, storage, context);
  if (job.kind !== 'absent') await removeSystemdJob(hostShell, unit, job.kind);
  const fail = (code: CopyFailure['code'], why: string): CopyProgress => ({ kind: 'failed', failure: { code, why }, existing });
  const made = findNewest(existing.filter((backup) => findRunInBackupNotes(backup) === run));
  if (made !== undefined && made.isCorrupt !== true)
    return { kind: 'made', name: made.volume, existing, ...(job.kind === 'absent' ? { isFoundAgain: true } : {}) };
  if (isLate) return fail('too-slow', `its backup did not finish within ${formatDuration(limitMs)}`);
  if (job.kind === 'absent') return { kind: 'absent', existing };
  if (job.kind === 'failed')
    return hasLostRaceForNode(job.log)
      ? fail('lost-race', `another backup is running on ${node}`)
      : fail('failed', findBackupFailureCause(job.log) ?? job.cause);
  return made === undefined
    ? fail('missing', `storage ${storage} lists no new backup of the guest`)
    : fail('corrupt', `${made.volume} has failed verification`);
}

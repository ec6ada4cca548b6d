/**
 * Makes sure that a guest has a recent backup before its first change. vzdump runs as a systemd unit on the guest's node, so it finishes and
 * releases its lock even if proxroll is interrupted.
 *
 * The step is planned even if a recent backup exists, and decides itself whether that one counts. A nightly backup job therefore does not
 * change the plan's digest.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { backupUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { GuestSkippedError } from '../../../engine/machines/skipped-turns.ts';
import { listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import {
  StepNotStartedError,
  UnreadableStateError,
  unwrapQueryResultOrThrow,
  wrapQueryErrorAsStepNotStarted,
} from '../../../engine/errors/transient-errors.ts';
import {
  chooseBackupMode,
  findBackupSpaceShortage,
  findNewest,
  findRecentBackup,
  findUnusableBackupStorage,
  predictBackup,
} from '../../../gates/backups/backup-before-update.ts';
import type { StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { BackupMode, BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { mib } from '../../../model/text/format.ts';
import { isAtOrAfter, measureAge } from '../../../model/time/age.ts';
import { pollSystemdJob, readSystemdJobState, removeSystemdJob, startSystemdJob } from '../../debian/systemd-job.ts';
import { readGuestAndHaState } from '../../pve/discovery/guests/observe-guests.ts';
import {
  findBackupFailureCause,
  findOwningRun,
  findRunInBackupNotes,
  hasLostRaceForNode,
  omitSavedStates,
  vzdumpArgv,
} from '../clients/vzdump.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { readDependenciesDisruptedByOutage } from '../dependencies/dependencies.ts';
import { getStepStartMs } from '../guest-tasks/guest-jobs.ts';
import { createBackupFailure, getPlannedBackup, listGuestBackups } from '../copies/backup-facts.ts';
import { hasNodeRebootedDuringStep, removeBackupLeftovers, waitForOtherTasks } from '../copies/backup-locks.ts';
import { deleteUnusedBackups, makeRoomForBackup } from '../copies/earlier-backups.ts';
import { isBackupSnapshotRefused } from './plan-backup.ts';
import { readTrackedJobs } from '../../../engine/backup-jobs/backup-job-gate.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

export const backUpGuestHandler = defineMachineStep(
  // One limit is for another backup on the node, and one for this backup.
  { deadlineKeys: ['drain', 'drain'], attempts: 'other', usuallyS: 120, work: 'settings of the cluster', awaited: 'the backup to finish' },
  {
    remember: async (step, context) => {
      const { hostShell } = getShellOnNodeHostingGuest(step, context);
      return { node: hostShell.host.name, boot: await runQuery(hostShell, bootIdAndPid1StartTimeQuery) };
    },
    dependencies: (step, _memo, context) => readDependenciesDisruptedByOutage(step, context),
    run: async (step, _memo, context) => {
      const mode = await wrapQueryErrorAsStepNotStarted(prepareBackup(step, context));
      if (mode === undefined) return;
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      const { run } = context.state();
      await startSystemdJob(hostShell, backupUnitName(guest.vmid, run), vzdumpArgv(guest.vmid, getPlannedBackup(step).storage, mode, run));
    },
    probe: (step, _memo, context) => probeBackup(step, context),
    onTimeout: createPauseOnTimeoutHandler(
      'protect.failed',
      (node) => `the backup of ${node} did not finish in time, so the guest was not patched`,
      (_node, retry) => rich`wait for the backup or stop its task in Proxmox VE, then: ${retry}`,
    ),
    onAttemptsExhausted: createPauseOnTimeoutHandler(
      'protect.failed',
      (node) => `the backup of ${node} could not be made, so the guest was not patched`,
      (_node, retry) => rich`fix the cause, then: ${retry}`,
    ),
  },
);

interface GuestOnNode {
  readonly guest: GuestFacts;
  readonly storages: readonly StorageFacts[];
}

/** The guest may have been moved or reconfigured since the cluster was last read. */
async function readGuest(step: MachineStep, context: RunContext): Promise<GuestOnNode> {
  const { guests, storages } = await readGuestAndHaState(getLocalShell(context), context.runtime.ports.clock.now());
  const guest = unwrapQueryResultOrThrow(guests).find(({ vmid }) => vmid === step.guest?.vmid);
  if (guest === undefined) throw new UnreadableStateError(`${step.node} is not in the list of guests`);
  return { guest, storages: unwrapQueryResultOrThrow(storages) };
}

function toSkip({ code, draft }: PauseError): GuestSkippedError {
  return new GuestSkippedError(code, draft);
}

/** @throws GuestSkippedError if the storage is offline. */
function listBackupsOrSkip(step: MachineStep, context: RunContext): Promise<readonly BackupVolume[]> {
  return listGuestBackups(step, context).catch((error: unknown) => {
    throw error instanceof PauseError && error.code === 'protect.failed' ? toSkip(error) : error;
  });
}

/** A backup does not name its job, so none of the owner's counts for a container whose files a job may have left out. */
async function findRecent(
  step: MachineStep,
  guest: GuestFacts,
  existing: readonly BackupVolume[],
  context: RunContext,
): Promise<BackupVolume | undefined> {
  const [{ config, ports }, { nodes, mayHaveBackupJobs }] = [context.runtime, context.getClusterState()];
  const findAmong = (backups: readonly BackupVolume[]): BackupVolume | undefined =>
    findRecentBackup(guest, omitSavedStates(backups), { nodes, takenAtMs: ports.clock.now() }, config);
  const recent = findAmong(existing);
  if (recent === undefined || guest.kind !== 'lxc' || mayHaveBackupJobs !== true) return recent;
  const [jobs, { storage }] = [await readTrackedJobs(context), getPlannedBackup(step)];
  const mayBePartial =
    !jobs.known ||
    jobs.value.some((job) => job.excludesPaths === true && job.vmids.includes(guest.vmid) && (job.storage ?? storage) === storage);
  return mayBePartial ? findAmong(existing.filter((backup) => findOwningRun(backup) !== undefined)) : recent;
}

/** Returns vzdump's mode once it may start, and `undefined` if it has already been started or the guest has a recent backup. */
async function prepareBackup(step: MachineStep, context: RunContext): Promise<BackupMode | undefined> {
  const { hostShell, guest: ref } = getShellOnNodeHostingGuest(step, context);
  if ((await readSystemdJobState(hostShell, backupUnitName(ref.vmid, context.state().run))).kind !== 'absent') return undefined;
  const existing = await listBackupsOrSkip(step, context);
  const current = await readGuest(step, context);
  if ((await findRecent(step, current.guest, existing, context)) !== undefined) return undefined;
  const isSnapshotRefused = await isBackupSnapshotRefused(current.guest, context.getClusterState(), context.runtime.ports);
  const obstacle = findObstacle(step, current, isSnapshotRefused, existing, context) ?? findEndlessRepetition(step, context);
  if (obstacle !== undefined) throw toSkip(createBackupFailure(step, 'was not started', obstacle));
  // The other task may have backed the guest up, moved it or filled the storage, so the attempt begins again.
  if (await waitForOtherTasks(step, context)) throw new StepNotStartedError('another task has delayed the backup');
  const noRoom = await makeRoomForBackup(step, current.guest, current.storages, context);
  if (noRoom !== undefined) throw toSkip(createBackupFailure(step, 'was not started', noRoom));
  await confirmStepAllowed(step, context);
  return chooseBackupMode(current.guest, unwrapQueryResultOrThrow(current.guest.config), current.storages, isSnapshotRefused);
}

function findObstacle(
  step: MachineStep,
  { guest, storages }: GuestOnNode,
  isSnapshotRefused: boolean,
  existing: readonly BackupVolume[],
  { runtime: { config } }: RunContext,
): SkipReason | undefined {
  const planned = getPlannedBackup(step);
  const { leftOut, freeze } = predictBackup(guest, unwrapQueryResultOrThrow(guest.config), planned.storage, storages, isSnapshotRefused);
  const unplanned = leftOut.filter((volume) => !planned.leftOut.includes(volume));
  const remedy = rich`check the new plan with ${cmd`proxroll plan`}`;
  if (unplanned.length > 0) return { why: `it would leave out ${unplanned.join(', ')}, which the plan did not say`, remedy };
  if (freeze === 'copy' && planned.freeze !== 'copy') return { why: 'it would freeze the guest, which the plan did not say', remedy };
  const row = storages.find(({ node, storage }) => node === guest.node && storage === planned.storage);
  // The listing has just succeeded, whereas the node's report may be from before the storage's server was back.
  return (
    findUnusableBackupStorage(planned.storage, guest.node, row && { ...row, available: true }) ??
    (row?.available === true ? findBackupSpaceShortage(row, existing, config.limits.pool_free_mib * mib) : undefined)
  );
}

/** A backup that outlasts its window can be too old by the next one, and so would each further backup. */
function findEndlessRepetition({ node }: MachineStep, context: RunContext): SkipReason | undefined {
  const state = context.state();
  const [first] = listTurnSteps(node, state);
  const firstState = first && state.steps.get(first.id);
  if (context.runtime.config.windows.length === 0 || state.waitedForWindow !== true || firstState?.status !== 'done') return undefined;
  const timeline = readTimeline(context);
  if (state.pauses.filter(({ startedAtMs }) => isAtOrAfter(timeline, startedAtMs, firstState.startedAtMs)).length < 2) return undefined;
  return {
    why: 'the run has paused twice before its upgrade, and the guest again has no recent backup',
    remedy: 'make the maintenance window longer than the backup takes, or let your backup job end before the window opens',
  };
}

/** vzdump also succeeds without doing anything, so only a volume in the storage's list counts. */
async function probeBackup(step: MachineStep, context: RunContext): Promise<StepProbeResult> {
  const { hostShell, guest: ref } = getShellOnNodeHostingGuest(step, context);
  const { run } = context.state();
  const unit = backupUnitName(ref.vmid, run);
  const job = await pollSystemdJob(hostShell, unit, context);
  if (job.kind === 'working') return { yes: false, evidence: `vzdump is still running on ${hostShell.host.name}` };
  // The unit stays until then, because it is the proof that a lock is this run's.
  const repair = await removeBackupLeftovers(step, job, context);
  if (repair !== undefined) return repair;
  if (job.kind === 'failed') {
    await removeSystemdJob(hostShell, unit, job.kind);
    if (hasLostRaceForNode(job.log)) return { yes: false, evidence: 'another backup started first', again: true, hadNoEffect: true };
    const why = findBackupFailureCause(job.log) ?? job.cause;
    throw createBackupFailure(step, 'failed', { why, remedy: "check the guest's task log in Proxmox VE" });
  }
  const existing = await listBackupsOrSkip(step, context);
  const made = job.kind === 'succeeded' ? findNewest(existing.filter((backup) => findRunInBackupNotes(backup) === run)) : undefined;
  if (made?.isCorrupt === true) {
    await removeSystemdJob(hostShell, unit, 'succeeded');
    throw createBackupFailure(step, 'is corrupt', { why: `${made.volume} has failed verification`, remedy: 'check the backup server' });
  }
  // A backup may take longer than `backups.newest` allows it to be old, but the run may also have been down for days since it ended.
  const stepAgeMs = measureAge(readTimeline(context), getStepStartMs(step, context)).ms;
  const isFresh = stepAgeMs <= 2 * minutesToMs(context.runtime.config.deadlines.drain);
  const backup = (await findRecent(step, (await readGuest(step, context)).guest, existing, context)) ?? (isFresh ? made : undefined);
  if (made !== undefined) await deleteUnusedBackups(step, existing, context);
  if (job.kind === 'succeeded') await removeSystemdJob(hostShell, unit, job.kind);
  if (backup !== undefined) return { yes: true, detail: backup.volume };
  const evidence = `storage ${getPlannedBackup(step).storage} lists no new backup of the guest`;
  if (job.kind === 'absent' && (await hasNodeRebootedDuringStep(step, context)))
    return { yes: false, evidence: `${hostShell.host.name} has rebooted, and ${evidence}`, again: true };
  if (job.kind === 'absent' || made !== undefined) return { yes: false, evidence, again: true };
  throw createBackupFailure(step, 'is missing', { why: evidence, remedy: "check the guest's task log in Proxmox VE" });
}

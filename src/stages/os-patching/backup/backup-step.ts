/**
 * Backs a guest up before its first change. Only this run's own backup counts: any other may lack files, hold a state that has been
 * discarded since, or be pruned while the guest needs it.
 */
import { runQuery } from '../../../clients/core/query.ts';
import { bootIdAndPid1StartTimeQuery } from '../../../clients/linux/os-facts.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { GuestSkippedError } from '../../../engine/machines/skipped-turns.ts';
import { listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type StepProbeResult } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { unwrapQueryResultOrThrow, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { chooseBackupMode, findRecentBackup, predictBackup } from '../../../gates/backups/backup-before-update.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PauseError } from '../../../model/run/pause.ts';
import { isAtOrAfter, measureAge } from '../../../model/time/age.ts';
import { findOwningRun, omitSavedStates } from '../clients/vzdump.ts';
import { defineMachineStep, getShellOnNodeHostingGuest } from '../machine/define-step.ts';
import { readDependenciesDisruptedByOutage } from '../dependencies/dependencies.ts';
import { getStepStartMs } from '../guest-tasks/guest-jobs.ts';
import { BackupFailedError, getPlannedBackup, readGuestOnNode, type GuestOnNode } from '../copies/backup-facts.ts';
import { hasNodeRebootedDuringStep } from '../copies/backup-locks.ts';
import { deleteUnusedBackups } from '../copies/earlier-backups.ts';
import { isBackupSnapshotRefused } from './plan-backup.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import {
  hasBackupStarted,
  readBackupSituation,
  readCopyProgress,
  startCopy,
  type CopyFailure,
  type CopyOrder,
} from '../copies/make-copy.ts';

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
      const order = await wrapQueryErrorAsStepNotStarted(planBackupOrder(step, context));
      const refusal = order && (await startCopy(step, order, context));
      if (refusal !== undefined) throw toBackupError(step, refusal);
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

function toSkip({ code, draft }: PauseError): GuestSkippedError {
  return new GuestSkippedError(code, draft);
}

/** A run that has paused after its backup repeats this step, and keeps that backup while it is recent. */
async function findRecent(
  step: MachineStep,
  guest: GuestFacts,
  existing: readonly BackupVolume[],
  context: RunContext,
): Promise<BackupVolume | undefined> {
  const [{ config, ports }, { nodes }] = [context.runtime, context.getClusterState()];
  const own = omitSavedStates(existing).filter((backup) => findOwningRun(backup) === context.state().run);
  const lastTurnAtMs = (await readRecordBeforeRun(step.machine, context))?.lastTurn?.atMs;
  return findRecentBackup(guest, own, { nodes, takenAtMs: ports.clock.now() }, config, lastTurnAtMs);
}

/** Returns `undefined` if the backup has already been started, or this run has made a recent one. */
async function planBackupOrder(step: MachineStep, context: RunContext): Promise<CopyOrder | undefined> {
  if (await hasBackupStarted(step, context)) return undefined;
  const { storage } = getPlannedBackup(step);
  const known = await readBackupSituation(step, storage, context).catch((error: unknown) => {
    throw error instanceof BackupFailedError ? toSkip(error) : error;
  });
  const { guest, storages, existing } = known;
  if ((await findRecent(step, guest, existing, context)) !== undefined) return undefined;
  const isSnapshotRefused = await isBackupSnapshotRefused(guest, context.getClusterState(), context.runtime.ports);
  const obstacle = findDepartureFromPlan(step, known, isSnapshotRefused) ?? findEndlessRepetition(step, context);
  if (obstacle !== undefined) throw toSkip(new BackupFailedError(step, 'was not started', obstacle));
  const mode = chooseBackupMode(guest, unwrapQueryResultOrThrow(guest.config), storages, isSnapshotRefused);
  return { kind: 'backup', purpose: 'update', storage, mode, known };
}

function findDepartureFromPlan(step: MachineStep, { guest, storages }: GuestOnNode, isSnapshotRefused: boolean): SkipReason | undefined {
  const planned = getPlannedBackup(step);
  const { leftOut, freeze } = predictBackup(guest, unwrapQueryResultOrThrow(guest.config), planned.storage, storages, isSnapshotRefused);
  const unplanned = leftOut.filter((volume) => !planned.leftOut.includes(volume));
  const remedy = rich`check the new plan with ${cmd`proxroll plan`}`;
  if (unplanned.length > 0) return { why: `it would exclude ${unplanned.join(', ')}, which the plan did not say`, remedy };
  if (freeze === 'copy' && planned.freeze !== 'copy') return { why: 'it would freeze the guest, which the plan did not say', remedy };
  return undefined;
}

/** A backup that outlasts its window can be too old by the next one, and so would each further backup. */
function findEndlessRepetition({ machine }: MachineStep, context: RunContext): SkipReason | undefined {
  const state = context.state();
  const [first] = listTurnSteps(machine, state);
  const firstState = first && state.steps.get(first.id);
  if (context.runtime.config.windows.length === 0 || state.waitedForWindow !== true || firstState?.status !== 'done') return undefined;
  const timeline = readTimeline(context);
  if (state.pauses.filter(({ startedAtMs }) => isAtOrAfter(timeline, startedAtMs, firstState.startedAtMs)).length < 2) return undefined;
  return {
    why: 'the run has paused twice before its upgrade, and the guest again has no recent backup',
    remedy: 'make the maintenance window longer than the backup takes',
  };
}

async function probeBackup(step: MachineStep, context: RunContext): Promise<StepProbeResult> {
  const { storage } = getPlannedBackup(step);
  const progress = await readCopyProgress(step, { kind: 'backup', purpose: 'update', storage }, context);
  if (progress.kind === 'working') return progress.result;
  const failure = progress.kind === 'failed' ? progress.failure : undefined;
  if (failure?.code === 'lost-race') return { yes: false, evidence: 'another backup started first', again: true, hadNoEffect: true };
  if (failure !== undefined && failure.code !== 'missing') throw toBackupError(step, failure);
  const { existing = [] } = progress;
  const made = progress.kind === 'made' && progress.isFoundAgain !== true ? progress.name : undefined;
  // A backup may take longer than `backups.newest` allows it to be old, but the run may also have been down for days since it ended.
  const stepAgeMs = measureAge(readTimeline(context), getStepStartMs(step, context)).ms;
  const isFresh = stepAgeMs <= 2 * minutesToMs(context.runtime.config.deadlines.drain);
  const recent = await findRecent(step, (await readGuestOnNode(step, context)).guest, existing, context);
  const volume = recent?.volume ?? (isFresh ? made : undefined);
  if (made !== undefined) await deleteUnusedBackups(step, existing, context);
  if (volume !== undefined) return { yes: true, detail: volume };
  if (failure !== undefined) throw toBackupError(step, failure);
  const evidence = `storage ${storage} lists no new backup of the guest`;
  if (made !== undefined || !(await hasNodeRebootedDuringStep(step, context))) return { yes: false, evidence, again: true };
  const { name: node } = getShellOnNodeHostingGuest(step, context).hostShell.host;
  return { yes: false, evidence: `${node} has rebooted, and ${evidence}`, again: true };
}

function toBackupError(step: MachineStep, failure: CopyFailure): PauseError {
  const { code, why } = failure;
  if (code === 'refused') return toSkip(new BackupFailedError(step, 'was not started', failure));
  if (code === 'unreadable') return toSkip(new BackupFailedError(step, 'cannot be confirmed', failure));
  if (code === 'corrupt') return new BackupFailedError(step, 'is corrupt', { why, remedy: 'check the backup server' });
  const remedy = "check the guest's task log in Proxmox VE";
  return new BackupFailedError(step, code === 'missing' ? 'is missing' : 'failed', { why, remedy });
}

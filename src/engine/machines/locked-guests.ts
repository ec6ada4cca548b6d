/**
 * Keeps a locked guest from holding up the others. It goes to the end of its stage, and is then waited for as long as its turn still fits
 * into the window and the run. The lock is usually that of a long backup. So it goes with a guest that such a backup has yet to reach.
 */
import { getMachineTurnScope } from '../../gates/backups/backup-jobs.ts';
import { moveScheduleAdvice } from '../../model/guests/backup-job.ts';
import { formatUnlockCommand, type GuestFacts } from '../../model/guests/guest.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { betweenMachines } from '../requests/control-requests.ts';
import type { RunContext } from '../context/run-context.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import {
  describeLastingBackup,
  findBackupObstacle,
  getMaxRunningBackupWaitMs,
  getSpareMs,
  hasMetRunningJob,
} from '../backup-jobs/backup-job-gate.ts';
import type { BackupObstacle, PendingTurn } from '../backup-jobs/backup-job-gate.ts';
import { toPauseReason } from '../../model/run/pause.ts';
import { formatMachineRetryCommand } from '../turns/retry-command.ts';
import { estimateMachineTurn } from '../time-budget/time-left.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { isMachineFinishedOrSkipped } from './turn-outcome.ts';
import { readRecordBeforeRun } from '../records/record-store.ts';
import type { Cause } from '../../model/run/cause.ts';
import { rich } from '../../model/text/rich-text.ts';
import { toMachineRef } from '../../model/guests/guest-identities.ts';

const staleLockWaitMs = 5 * 60_000;

export interface LockedGuest {
  readonly turn: MachinePlan;
  readonly guest: GuestFacts;
  readonly lock: string;
  /** Set if the guest is not locked yet, and waits for this backup. */
  readonly awaitedBackup?: BackupObstacle;
  readonly isInBackupJob: boolean;
  readonly isStale: boolean;
  readonly sinceMs: number;
}

export function toPendingTurn(turn: MachinePlan, context: RunContext): PendingTurn {
  return { machine: turn.machine, scope: getMachineTurnScope(turn, context.getClusterState()), estimateMs: estimateTurnsMs([turn]) };
}

function estimateTurnsMs(turns: readonly MachinePlan[]): number {
  return estimateMachineTurn(turns.flatMap(({ steps }) => steps)).reduce((sum, { ms }) => sum + ms, 0);
}

/**
 * Reads the lock only if there is a sign of one. The steps of the turn wait for any other.
 *
 * @param backup - The backup that is in the turn's way, although the time for waiting is used up.
 */
export async function findLockedGuest(
  turn: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
  backup?: BackupObstacle,
): Promise<LockedGuest | undefined> {
  const guest = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === turn.steps[0]?.guest?.vmid);
  if (guest === undefined) return undefined;
  const lock = guest.lock === undefined && !hasMetRunningJob(context) ? undefined : await stage.readForeignLock?.(guest, context);
  const sinceMs = context.runtime.ports.clock.elapsed();
  if (lock === undefined)
    return backup && { turn, guest, lock: 'backup', awaitedBackup: backup, isInBackupJob: true, isStale: false, sinceMs };
  const isInBackupJob = lock === 'backup' && (await findBackupObstacle(toPendingTurn(turn, context), context))?.kind === 'running';
  const isStale = lock === guest.lock && (await isLockStale(turn.machine, guest, context));
  return { turn, guest, lock, isInBackupJob: isInBackupJob && !isStale, isStale, sinceMs };
}

/** A script can hold a lock without a task, so a lock counts as stale only if an earlier run has had to skip the guest too. */
async function isLockStale(title: string, { node, vmid, lock }: GuestFacts, context: RunContext): Promise<boolean> {
  const { tasks } = context.getClusterState();
  if (!tasks.known) return false;
  if (tasks.value.some((task) => task.id === `${vmid}` || (lock === 'backup' && task.type === 'vzdump' && task.node === node)))
    return false;
  return (await readRecordBeforeRun(title, context))?.unfinished?.some(({ result }) => result === 'skipped') === true;
}

/**
 * Returns the first guest that becomes free, or `undefined` when the time is up.
 *
 * @throws PauseError or CancelRequestedError, only on request.
 */
export function waitForAnyUnlock(
  locked: readonly LockedGuest[],
  stage: MachinePatchStage,
  context: RunContext,
): Promise<LockedGuest | undefined> {
  const { config, ports } = context.runtime;
  const endsMs = locked.map(({ sinceMs, isInBackupJob, isStale, awaitedBackup }) => {
    if (awaitedBackup?.kind === 'unknown') return sinceMs;
    if (isStale) return sinceMs + staleLockWaitMs;
    return sinceMs + (isInBackupJob ? getMaxRunningBackupWaitMs(config) : minutesToMs(config.deadlines.drain));
  });
  // The machines of later stages need their time too.
  const remaining = (context.state().plan?.machines ?? []).filter(({ machine }) => !isMachineFinishedOrSkipped(machine, context));
  const timeoutMs = Math.max(0, Math.min(Math.max(...endsMs) - ports.clock.elapsed(), getSpareMs(estimateTurnsMs(remaining), context)));
  const readObstacle = ({ turn, guest, awaitedBackup }: LockedGuest) =>
    awaitedBackup === undefined
      ? stage.readForeignLock?.(guest, context)
      : findBackupObstacle(toPendingTurn(turn, context), context, 30_000);
  const poll = async (): Promise<PollResult<LockedGuest | undefined>> => {
    for (const one of locked) if ((await readObstacle(one)) === undefined) return { value: one };
    const waitingFor =
      locked[0]?.awaitedBackup === undefined ? `the task that has locked the guest (${locked[0]?.lock ?? ''})` : 'a backup to end';
    return { waitingFor, onTimeout: () => undefined };
  };
  const cleared = `${locked[0]?.awaitedBackup === undefined ? 'a lock' : 'the backup'} has ended, and the run continues`;
  const notice = { subject: locked[0]?.turn.machine ?? '', afterMs: 60_000, cleared };
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs: 5000, maxPollMs: 60_000, notice, poll }, betweenMachines(context));
}

export function describeLastingLock({ turn, guest, lock, isInBackupJob, awaitedBackup }: LockedGuest, context: RunContext): Cause {
  if (awaitedBackup !== undefined) {
    const retry = formatMachineRetryCommand(turn.machine, context.state());
    const { headline, evidence, advice } = toPauseReason(
      describeLastingBackup(toMachineRef(turn.machine, context.state()), awaitedBackup),
      retry,
    );
    return { code: 'guest.locked', headline, evidence, advice };
  }
  if (isInBackupJob)
    return { code: 'guest.locked', headline: 'its backup lasted longer than the run could wait', advice: moveScheduleAdvice };
  const unlock = formatUnlockCommand(guest);
  return {
    code: 'guest.locked',
    headline: 'it stayed locked',
    evidence: lock,
    advice: rich`make sure that no task is using it, then on ${guest.node}: ${unlock}`,
  };
}

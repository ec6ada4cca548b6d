/** Holds a turn back while a backup of the owner is running or due. When the time for waiting is used up, the turn is postponed. */
import { tryQuery } from '../../clients/core/query.ts';
import { chooseTasksQuery, filterRunningTasks, type ClusterTask } from '../../clients/proxmox/tasks.ts';
import { findBackupConflict, getRemainingWaitMs, isJobAffected, schedulerLagMs, trackBackupJob } from '../../gates/backups/backup-jobs.ts';
import type { BackupConflict, TrackedBackupJob, TurnScope } from '../../gates/backups/backup-jobs.ts';
import { formatBackupJob, moveScheduleAdvice } from '../../model/guests/backup-job.ts';
import { getInterruptionId, isInterruptionAccepted, offerInterruption } from '../../model/run/interruption.ts';
import type { PauseReasonTemplate } from '../../model/run/pause.ts';
import { rich } from '../../model/text/rich-text.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { formatDuration } from '../../model/text/format.ts';
import { readBackupJobs } from './backup-jobs.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { getTimeLeftMs } from '../time-budget/time-left.ts';
import type { Config } from '../../config/schema.ts';
import { toMachineRef, type MachineRef } from '../../model/guests/guest-identities.ts';

interface BackupJobState {
  jobs: readonly TrackedBackupJob[];
  readAtMs: number;
  busyAtMs: number;
  waitedMs: number;
  /** The last answer about the tasks, with its monotonic time. */
  tasks?: { readonly readAtMs: number; readonly result: QueryResult<readonly ClusterTask[]> };
}

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    backupJobs?: BackupJobState;
  }
}

export interface PendingTurn {
  readonly machine: string;
  readonly scope: TurnScope;
  readonly estimateMs: number;
}

export type BackupObstacle = BackupConflict | { readonly kind: 'unknown'; readonly why: string };

/** A turn may take this much longer than estimated, for example in the queue for restarts. */
const marginMs = 5 * 60_000;
const maxJobListAgeMs = 5 * 60_000;
const maxUnreadableWaitMs = 2 * 60_000;
const pollMs = 30_000;

function getState({ perRun }: RunContext): BackupJobState {
  return (perRun.backupJobs ??= { jobs: [], readAtMs: Number.NEGATIVE_INFINITY, busyAtMs: 0, waitedMs: 0 });
}

export async function readTrackedJobs(context: RunContext): Promise<QueryResult<readonly TrackedBackupJob[]>> {
  const state = getState(context);
  const { clock } = context.runtime.ports;
  if (clock.elapsed() - state.readAtMs > maxJobListAgeMs || state.jobs.some(({ nextRunAtMs }) => nextRunAtMs <= clock.now())) {
    const jobs = await readBackupJobs(context.getClusterState(), context.runtime);
    if (!jobs.known) return jobs;
    const earlier = new Map(state.jobs.map((job) => [job.id, job]));
    state.jobs = jobs.value.map((job) => trackBackupJob(job, earlier.get(job.id), clock.now()));
    state.readAtMs = clock.elapsed();
  }
  return knownValue(state.jobs);
}

/** @param maxTaskAgeMs - Lets the turns that wait together share one query. */
export async function findBackupObstacle(
  { machine, scope, estimateMs }: PendingTurn,
  context: RunContext,
  maxTaskAgeMs = 0,
): Promise<BackupObstacle | undefined> {
  if (isInterruptionAccepted(toMachineRef(machine, context.state()), 'backup-jobs', context.state())) return undefined;
  const mayMeetJobs = context.getClusterState().mayHaveBackupJobs === true && scope.guests.length + scope.storages.length > 0;
  const jobs = mayMeetJobs ? await readTrackedJobs(context) : knownValue([]);
  if (!jobs.known) return { kind: 'unknown', why: jobs.why };
  const isExpected = scope.backupNode !== undefined || jobs.value.some((job) => isJobAffected(job, scope));
  if (!isExpected && !mayMeetUnlistedBackup(scope, context)) return undefined;
  const nowMs = context.runtime.ports.clock.now();
  const tasks = await readTasks(maxTaskAgeMs, context);
  if (!tasks.known) return isExpected ? { kind: 'unknown', why: tasks.why } : undefined;
  const state = getState(context);
  const activity = { nowMs, jobs: jobs.value, runningTasks: filterRunningTasks(tasks.value), busyAtMs: state.busyAtMs };
  const conflict = findBackupConflict(scope, estimateMs + marginMs, activity);
  if (conflict?.kind === 'running') state.busyAtMs = nowMs;
  return conflict;
}

/** A backup that was started by hand or by cron shows only as a task. Listing the tasks costs a second of CPU, so a recent answer counts. */
function mayMeetUnlistedBackup({ guests }: TurnScope, context: RunContext): boolean {
  const { tasks: last } = getState(context);
  const ageMs = context.runtime.ports.clock.elapsed() - (last?.readAtMs ?? Number.NEGATIVE_INFINITY);
  const seen = [
    ...valueOrDefault(context.getClusterState().tasks, []),
    ...filterRunningTasks(last?.result.known === true ? last.result.value : []),
  ];
  const isOutdated = Math.min(ageMs, context.getClusterStateAgeMs()) > maxJobListAgeMs;
  return guests.some((guest) => isOutdated || seen.some(({ type, node }) => type === 'vzdump' && node === guest.node));
}

async function readTasks(maxAgeMs: number, context: RunContext): Promise<QueryResult<readonly ClusterTask[]>> {
  const [state, { clock }] = [getState(context), context.runtime.ports];
  if (state.tasks !== undefined && clock.elapsed() - state.tasks.readAtMs < maxAgeMs) return state.tasks.result;
  const result = await tryQuery(getLocalShell(context), chooseTasksQuery(context.getClusterState()));
  state.tasks = { readAtMs: clock.elapsed(), result };
  return result;
}

/** Returns the time after which work of this length no longer fits into the window or the run. */
export function getSpareMs(estimateMs: number, context: RunContext): number {
  return getTimeLeftMs(context) - estimateMs - marginMs;
}

/** A machine cannot be patched during its own backup, and the next run would meet the same job, so this wait may take a whole night. */
export function getMaxRunningBackupWaitMs({ deadlines }: Config): number {
  return 4 * minutesToMs(deadlines.drain);
}

export function hasMetRunningJob(context: RunContext): boolean {
  return getState(context).busyAtMs > 0;
}

/** Returns how long the turn may wait, or 0 if that is in vain, because the time would be up before the job starts. */
export function getBackupWaitLimitMs(obstacle: BackupObstacle, { estimateMs }: PendingTurn, context: RunContext): number {
  const maxWaitMs = obstacle.kind === 'unknown' ? maxUnreadableWaitMs : minutesToMs(context.runtime.config.deadlines.drain);
  const limitMs = getRemainingWaitMs(getState(context).waitedMs, maxWaitMs, getSpareMs(estimateMs, context));
  return limitMs > (obstacle.kind === 'due' ? obstacle.inMs + schedulerLagMs : pollMs) ? limitMs : 0;
}

/** Says why a machine's work is postponed. The headline completes "because". */
export function describeLastingBackup(machine: MachineRef, obstacle: BackupObstacle): PauseReasonTemplate {
  const remedy = obstacle.kind === 'unknown' ? 'fix that' : `if that happens every time, ${moveScheduleAdvice}`;
  return {
    headline: obstacle.kind === 'unknown' ? 'the backup jobs cannot be read' : 'a backup lasts longer than the run can wait',
    evidence: obstacle.kind === 'unknown' ? obstacle.why : describeObstacle(obstacle),
    advice: (retry) => rich`${remedy}; ${offerInterruption([getInterruptionId(machine, 'backup-jobs')], retry)}`,
  };
}

/**
 * Waits until no job is in the turn's way or the time is up. All earlier checks are stale afterwards.
 *
 * @throws PauseError or CancelRequestedError, only on request.
 */
export async function waitForBackupJobs(turn: PendingTurn, timeoutMs: number, context: RunContext): Promise<void> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const poll = async (): Promise<PollResult<void>> => {
    const obstacle = await findBackupObstacle(turn, context);
    return obstacle === undefined ? { value: undefined } : { waitingFor: describeObstacle(obstacle), onTimeout: () => undefined };
  };
  const notice = { subject: turn.machine, afterMs: 0, cleared: 'no backup job is in the way any more, and the run continues' };
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs, maxPollMs: 2 * pollMs, notice, poll }, context);
  getState(context).waitedMs += clock.elapsed() - beganMs;
}

function describeObstacle(obstacle: BackupObstacle): string {
  if (obstacle.kind === 'unknown') return `the backup jobs to be readable: ${obstacle.why}`;
  if (obstacle.kind === 'running') return `the backup job that is running on ${obstacle.node}`;
  return `the backup job ${formatBackupJob(obstacle.job)}, which starts ${obstacle.inMs < 1000 ? 'now' : `in ${formatDuration(obstacle.inMs)}`}`;
}

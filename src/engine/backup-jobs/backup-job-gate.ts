/** Holds a turn back while a backup job of the owner is running or due. When the time for waiting is used up, the turn goes ahead. */
import { tryQuery } from '../../clients/core/query.ts';
import { clusterTasksQuery, filterRunningTasks } from '../../clients/proxmox/pvesh.ts';
import { findBackupConflict, getRemainingWaitMs, isJobAffected, schedulerLagMs, trackBackupJob } from '../../gates/backups/backup-jobs.ts';
import type { BackupConflict, TrackedBackupJob, TurnScope } from '../../gates/backups/backup-jobs.ts';
import { formatBackupJob } from '../../model/guests/backup-job.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';
import { formatDuration } from '../../model/text/format.ts';
import { readBackupJobs } from './backup-jobs.ts';
import { getLocalShell, type RunContext } from '../context/run-context.ts';
import { minutesToMs } from '../waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';
import { getTimeLeftMs } from '../time-budget/time-left.ts';
import type { Config } from '../../config/schema.ts';

interface BackupJobState {
  jobs: readonly TrackedBackupJob[];
  readAtMs: number;
  busyAtMs: number;
  waitedMs: number;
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

type BackupObstacle = BackupConflict | { readonly kind: 'unknown'; readonly why: string };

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

export async function findBackupObstacle({ scope, estimateMs }: PendingTurn, context: RunContext): Promise<BackupObstacle | undefined> {
  const mayMeetJobs = context.getClusterState().mayHaveBackupJobs === true && scope.guests.length + scope.storages.length > 0;
  const jobs = mayMeetJobs ? await readTrackedJobs(context) : knownValue([]);
  if (!jobs.known) return { kind: 'unknown', why: jobs.why };
  if (scope.backupNode === undefined && !jobs.value.some((job) => isJobAffected(job, scope))) return undefined;
  const nowMs = context.runtime.ports.clock.now();
  const tasks = await tryQuery(getLocalShell(context), clusterTasksQuery);
  if (!tasks.known) return { kind: 'unknown', why: tasks.why };
  const state = getState(context);
  const activity = { nowMs, jobs: jobs.value, runningTasks: filterRunningTasks(tasks.value), busyAtMs: state.busyAtMs };
  const conflict = findBackupConflict(scope, estimateMs + marginMs, activity);
  if (conflict?.kind === 'running') state.busyAtMs = nowMs;
  return conflict;
}

function getWaitLimitMs({ kind }: BackupObstacle, { estimateMs }: PendingTurn, context: RunContext): number {
  const maxWaitMs = kind === 'unknown' ? maxUnreadableWaitMs : minutesToMs(context.runtime.config.deadlines.drain);
  return getRemainingWaitMs(getState(context).waitedMs, maxWaitMs, getSpareMs(estimateMs, context));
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

/** Returns how long the turn may wait, or 0 if it begins now. A wait that ends before the job starts would only bring the two closer. */
export async function readBackupWaitLimitMs(turn: PendingTurn, context: RunContext): Promise<number> {
  const obstacle = await findBackupObstacle(turn, context);
  if (obstacle === undefined) return 0;
  const limitMs = getWaitLimitMs(obstacle, turn, context);
  return limitMs > (obstacle.kind === 'due' ? obstacle.inMs + schedulerLagMs : pollMs) ? limitMs : 0;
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

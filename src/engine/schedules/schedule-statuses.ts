/** Reads the state of each schedule. `proxroll status`, the web UI and the metrics all show this answer. */
import { hasSchedule, applyRunSchedule, listSchedules, type Schedule } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { triggerRequiresPlanApproval } from '../../gates/admission/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isScheduleHeldUp, isScheduleStale, type LastScheduleRun, type ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import { findNextStartMs } from '../../model/schedules/schedule-times.ts';
import type { StateStore } from '../../ports/store.ts';
import { readMetricsHistory } from '../stored-runs/metrics-history.ts';
import { getRunOutcome, markIfInterrupted, isUnhealthyAtEnd } from '../outcome/outcome.ts';
import type { RunHeader } from '../stored-runs/run-header.ts';
import { isRunOver, type RunState } from '../journal/run-state.ts';
import { findLastSuccess, listRunHeaders, readLatestAndUnfinishedRuns, readRun } from '../stored-runs/stored-runs.ts';
import { hadNothingToDo, listUnpatchedMachines } from '../outcome/unpatched-machines.ts';
import { readApproval } from '../approval/approval.ts';
import { getConfiguredWindowStatus, getFollowingWindowMs } from '../time-budget/time-left.ts';
import { describePausedRun, findScheduleOfRun } from '../paused-runs/holding-run.ts';
import { holdsUpSchedule } from '../paused-runs/reservations.ts';
import { describeInterruptedStart } from './interrupted-start.ts';
import { readScheduleQueue } from './queue.ts';
import { listUnreportedStarts, readLastFailedStart } from './failed-starts.ts';
import { readResumeTimeMs } from './unfinished-runs.ts';
import { findFirstUnheldMs, isHeldAt, type ClusterHold } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { noScheduleFinding } from './missed-starts.ts';
import { listRetries, readCompletedMachines } from './retries.ts';
import type { ScheduleEnvironment } from './timer-state.ts';
import { findMachineRecord, listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { isSkippedAsUpToDate, listPlannedMachines } from '../../model/plan/plan.ts';
import { listDueMachines } from '../outcome/work-due.ts';
import { readMachineRecords } from '../records/record-store.ts';
import { isCaughtUp, listMachinesPatchedSince } from './catching-up.ts';
import { isTimerWithoutSchedule } from './update-queue.ts';
import { findDoubt } from '../turns/remaining-work.ts';
import { readScheduleHolds } from './schedule-holds.ts';
import type { ScheduleHold } from '../../model/holds-and-freezes/schedule-hold.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

/** A schedule becomes stale this long after the start at which it should have succeeded again. For a weekly one, that makes 8 days. */
const staleGraceMs = 86_400_000;

export interface ServiceState {
  readonly isTimerOn: boolean;
  readonly isServiceActive: boolean;
  readonly hold?: ClusterHold | undefined;
}

export async function readScheduleStatuses(
  environment: ScheduleEnvironment,
  { isTimerOn, isServiceActive, hold }: ServiceState,
): Promise<readonly ScheduleStatus[]> {
  const { config, ports } = environment;
  const { store, clock } = ports;
  const headers = await listRunHeaders(store);
  const unfinished = (await readLatestAndUnfinishedRuns(store)).flatMap((stored) => (stored.readable ? [stored.state] : [])).reverse();
  const queue = await readScheduleQueue(store);
  const retries = isTimerOn ? await listRetries(store, config, queue) : [];
  const unreported = isTimerOn && !isServiceActive ? await listUnreportedStarts(environment) : [];
  const { schedulesSinceMs = {} } = await readMetricsHistory(store);
  // A successful run of everything, such as `proxroll run` after a refused start, makes up for every schedule.
  const fullRuns = headers.filter((header) => findScheduleOfRun(header) === undefined && header.isUnrestricted === true);
  const lastFullSuccess = await findLastSuccess(store, fullRuns);

  const readStatus = async ({ name, times, settings, config: own }: Schedule): Promise<ScheduleStatus> => {
    const runs = headers.filter((header) => findScheduleOfRun(header) === name);
    const lastRun = await readNewestState(store, runs);
    const lastSuccessAtMs = (await findLastSuccess(store, runs))?.lastAtMs;
    const firstSeenAtMs = Math.min(runs[0]?.beganAtMs ?? Infinity, schedulesSinceMs[name] ?? Infinity);
    const remaining = lastRun === undefined ? [] : listRemainingMachines(lastRun);
    const hasRemaining = lastRun !== undefined && remaining.length > 0;
    const patchedSince = hasRemaining ? await listMachinesPatchedSince(store, headers, lastRun.beganAtMs, own) : [];
    const hasDoubt = lastRun?.warnings.some(({ isDoubt }) => isDoubt === true) === true;
    const records = hasRemaining || hasDoubt ? await readMachineRecords(store) : [];
    const summary = lastRun && summarizeRun(markIfInterrupted(lastRun, isServiceActive), patchedSince, records);
    const resolved = summary?.unpatched?.flatMap(({ subject, isResolved }) => (isResolved === true ? subject : [])) ?? [];
    const servedAtMs = isCaughtUp(remaining, [...patchedSince, ...resolved]) ? lastRun?.lastAtMs : lastSuccessAtMs;
    const start = await readLastFailedStart(store, config, name, unreported);
    const isMadeUpFor =
      start?.state === 'refused' &&
      ((lastFullSuccess?.beganAtMs ?? -Infinity) > start.atMs ||
        (lastRun !== undefined && isCaughtUp(listMachines(lastRun), await listMachinesPatchedSince(store, headers, start.atMs, own))));
    const dueSinceMs = Math.max(servedAtMs ?? firstSeenAtMs, lastFullSuccess?.lastAtMs ?? -Infinity, isMadeUpFor ? start.atMs : -Infinity);
    const holds = await readScheduleHolds(store, name);
    const findNextMs = (afterMs: number): number => findNextStartMs(times, config.time_zone, afterMs) ?? Infinity;
    const dueAtMs = Number.isFinite(dueSinceMs) ? findFirstUnheldMs(undefined, findNextMs(dueSinceMs), findNextMs, holds) : Infinity;
    const retry = isServiceActive && queue.starting?.name === name ? undefined : retries.find((entry) => entry.name === name);
    const nextRunAtMs = retry?.dueAtMs ?? (isTimerOn ? findNextStartMs(times, config.time_zone, clock.now()) : undefined);
    const isWaiting = nextRunAtMs !== undefined && lastRun !== undefined && describePausedRun(lastRun)?.waitsFor === 'window';
    const runConfig = applyRunSchedule(config, lastRun?.schedule);
    const resumesAtMs = isWaiting
      ? findFirstUnheldMs(
          hold,
          await readResumeTimeMs({ config: runConfig, ports }, lastRun),
          (ms) => getFollowingWindowMs(runConfig, ms),
          holds,
        )
      : undefined;
    const requiresApproval = triggerRequiresPlanApproval({ kind: 'timer' }, own);
    return {
      name,
      times,
      requiresApproval,
      ...omitUndefined({
        targets: settings?.targets,
        stages: settings?.stages,
        nextRunAtMs,
        isRetry: retry && (true as const),
        completedMachines: retry && (await readCompletedMachines(store, config, queue, name)),
        blockers: isTimerOn && (await isTimerWithoutSchedule(environment, queue)) ? [noScheduleFinding] : undefined,
        missesWindow:
          nextRunAtMs !== undefined && getConfiguredWindowStatus(own, nextRunAtMs).kind === 'closed' ? (true as const) : undefined,
        isOnHold: nextRunAtMs !== undefined && isHeldAt(hold, nextRunAtMs, holds) ? (true as const) : undefined,
        holds: holds.length === 0 ? undefined : holds,
        resumesAtMs: Number.isFinite(resumesAtMs) ? resumesAtMs : undefined,
        queuedSinceMs: queue.waiting.find((entry) => entry.name === name)?.dueAtMs,
        lastRun: summary,
        lastSuccessAtMs,
        staleAtMs: Number.isFinite(dueAtMs) ? getStaleTimeMs(dueAtMs, lastRun, runConfig, holds) : undefined,
        approval: requiresApproval ? await readApproval(store, name) : undefined,
        notStarted:
          (isServiceActive ? undefined : describeInterruptedStart(queue, name)) ??
          (start?.trigger === 'timer' && !isMadeUpFor
            ? {
                state: start.state === 'waiting' && !isServiceActive ? ('interrupted' as const) : start.state,
                atMs: start.atMs,
                findings: start.findings,
              }
            : undefined),
        heldUpBy: unfinished
          .flatMap((state) => (holdsUpSchedule(state, name, config) ? (describePausedRun(state) ?? []) : []))
          .find((run) => isScheduleHeldUp(name, run)),
      }),
    };
  };
  const statuses: ScheduleStatus[] = [];
  for (const schedule of listSchedules(config)) statuses.push(await readStatus(schedule));
  return statuses;
}

/**
 * Reports the unnamed schedule of a timer that is off, once it is overdue. A site that has no schedule, and made its last run by hand,
 * does not rely on the timer.
 */
export async function readOverdueDefaultSchedule(
  environment: ScheduleEnvironment,
  isServiceActive: boolean,
): Promise<readonly ScheduleStatus[] | undefined> {
  const { config, ports } = environment;
  if (!hasSchedule(config) && (await listRunHeaders(ports.store)).at(-1)?.trigger !== 'timer') return undefined;
  const statuses = await readScheduleStatuses(environment, { isTimerOn: false, isServiceActive });
  return statuses.some((status) => isScheduleStale(status, ports.clock.now())) ? statuses : undefined;
}

/** A run that began in time may take a second window. It gets no more, so that one which never ends does not look healthy. */
function getStaleTimeMs(dueAtMs: number, lastRun: RunState | undefined, config: Config, holds: readonly ScheduleHold[]): number {
  const findWindowMs = (afterMs: number): number => getFollowingWindowMs(config, afterMs);
  const isInTime = lastRun?.paused?.code === 'window.closed' && !isRunOver(lastRun) && lastRun.beganAtMs <= dueAtMs + staleGraceMs;
  const continuesAtMs = isInTime ? findFirstUnheldMs(undefined, findWindowMs(lastRun.beganAtMs), findWindowMs, holds) : dueAtMs;
  return Math.max(dueAtMs, Number.isFinite(continuesAtMs) ? continuesAtMs : dueAtMs) + staleGraceMs;
}

/** A drop-in may give the timer of the only schedule other times than the configuration has. Nothing is then derived from the latter. */
export function followTimer(status: ScheduleStatus, timerStartMs: number | undefined): ScheduleStatus {
  if (timerStartMs === undefined || timerStartMs === status.nextRunAtMs) return status;
  if (status.isRetry === true && (status.nextRunAtMs ?? Infinity) < timerStartMs) return status;
  const { staleAtMs: _stale, missesWindow: _window, isOnHold: _hold, isRetry: _retry, completedMachines: _completed, ...rest } = status;
  const isOnHold = isHeldAt(undefined, timerStartMs, status.holds) ? (true as const) : undefined;
  return { ...rest, times: ['as set in proxroll.timer'], nextRunAtMs: timerStartMs, ...omitUndefined({ isOnHold }) };
}

/** A damaged journal has no state. `proxroll status` and `proxroll history` report it. */
async function readNewestState(store: StateStore, runs: readonly RunHeader[]): Promise<RunState | undefined> {
  const newest = runs.at(-1);
  const stored = newest && (await readRun(store, newest.run));
  return stored?.readable === true ? stored.state : undefined;
}

/** Lists the machines that keep an ended run from being a success. */
function listRemainingMachines(state: RunState): readonly string[] {
  if (!isRunOver(state) || state.plan === undefined) return [];
  const faulty = listUnpatchedMachines(state).flatMap(({ subject, preventsSuccess }) => (preventsSuccess ? subject : []));
  return state.phase === 'finished' ? faulty : [...faulty, ...listDueMachines(state)];
}

/** Lists the machines that a schedule covers, as far as one of its runs shows. */
function listMachines({ plan, completedMachines = [] }: RunState): readonly string[] {
  const { skippedMachines = [] } = plan ?? {};
  const skipped = skippedMachines.filter((skip) => skip.isExpected !== true || skip.isReserved === true || isSkippedAsUpToDate(skip));
  return [...completedMachines, ...listPlannedMachines(plan), ...skipped.map(({ subject }) => subject)];
}

/** A reserved machine never had an open problem. */
function hasProblemEnded(title: string, state: RunState, records: readonly MachineRecord[]): boolean {
  if (state.plan?.skippedMachines.some(({ subject, isReserved }) => subject === title && isReserved === true) === true) return false;
  const record = findMachineRecord(records, title);
  // A deleted guest loses its record.
  if (record === undefined && findGuestIdentity(title, state) !== undefined) return true;
  // Damage that only the final check has found leaves no unfinished work.
  const unfinished = record && (record.unfinished ?? (isUnhealthyAtEnd(title, state) ? [] : undefined));
  return unfinished?.length === 0 && listUnpassedTurns(record).length === 0;
}

function hasDoubtEnded(title: string, state: RunState, records: readonly MachineRecord[]): boolean {
  const record = findMachineRecord(records, title);
  return findDoubt(title, state) !== undefined && record !== undefined && listUnpassedTurns(record).length === 0;
}

function summarizeRun(state: RunState, patchedSince: readonly string[], records: readonly MachineRecord[]): LastScheduleRun {
  const unpatched = (state.phase === 'finished' ? listUnpatchedMachines(state) : []).map((machine) =>
    patchedSince.includes(machine.subject) || (machine.preventsSuccess ? hasProblemEnded : hasDoubtEnded)(machine.subject, state, records)
      ? { ...machine, isResolved: true as const }
      : machine,
  );
  return {
    run: state.run,
    outcome: getRunOutcome(state),
    atMs: state.lastAtMs,
    ...omitUndefined({ postponed: isRunOver(state) && !isCaughtUp(listDueMachines(state), patchedSince) ? state.postponed : undefined }),
    ...(hadNothingToDo(state) ? { hadNothingToDo: true } : {}),
    ...(unpatched.length === 0 ? {} : { unpatched }),
  };
}

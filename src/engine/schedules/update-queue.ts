/** Brings the queue up to date: it adds the starts and retries that have fallen due, and takes out those that were missed. */
import { tryQuery } from '../../clients/core/query.ts';
import { timerDelayQuery } from '../../clients/linux/systemd/timer-schedule.ts';
import { findSchedule, hasNamedSchedules } from '../../config/schedules.ts';
import type { RunTrigger } from '../../gates/admission/admission.ts';
import { isHeldAt } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import { readClusterHoldFile } from '../turn-permission/cluster-hold.ts';
import {
  addDueStarts,
  findHoldingRun,
  getFreshSinceMs,
  isResumeDue,
  mayHaveRequestedStart,
  type QueueUpdate,
  type UnfinishedRunFacts,
} from './due-starts.ts';
import { listLostStarts, omitHeldStarts, readFailedStarts } from './failed-starts.ts';
import { requeueInterruptedStart } from './interrupted-start.ts';
import { describeMissedStart, findExpiryCause, isLastScheduleRemoved, type WaitFacts } from './missed-starts.ts';
import { hasWakeTime, type ScheduleQueue } from './queue.ts';
import { addUnservedStart, listRetries, removeUnservedStarts, settleUnservedStarts } from './retries.ts';
import { getLocalShell, readTimerState, type ScheduleEnvironment } from './timer-state.ts';

/** The caller must hold the run lock, and save the result. */
export async function updateQueue(
  environment: ScheduleEnvironment,
  trigger: RunTrigger,
  stored: ScheduleQueue,
  runs: readonly UnfinishedRunFacts[],
): Promise<QueueUpdate & { readonly missed: readonly MissedStart[] }> {
  const { config, ports } = environment;
  const isTimer = trigger.kind === 'timer';
  const settled = await settleUnservedStarts(ports.store, config, isTimer ? await followConfiguration(environment, stored) : stored);
  const activeRun = runs.find(({ pause }) => pause === undefined);
  const hasTimerFired = isTimer && trigger.isDirectStart !== true;
  const isOwnStart = hasTimerFired && activeRun === undefined && (await isStartOfOnlySchedule(environment, stored));
  const delayMs = isTimer && !isOwnStart ? valueOrDefault(await tryQuery(getLocalShell(environment), timerDelayQuery), 0) : undefined;
  const nowMs = ports.clock.now();
  const freshSinceMs = getFreshSinceMs(nowMs, delayMs);
  // A start that has passed while the node or the timer was off is not queued, unless that has interrupted a run.
  const sinceMs = Math.min(freshSinceMs, (activeRun && stored.checkedAtMs) ?? nowMs);
  const { queue: added, due } = isOwnStart
    ? { queue: { ...settled, checkedAtMs: nowMs, waiting: [{ name: defaultScheduleName, dueAtMs: nowMs }] }, due: [defaultScheduleName] }
    : await addStartsAndRetries(environment, settled, sinceMs, nowMs, hasTimerFired);
  const interrupted = stored.starting && findSchedule(config, stored.starting.name) && stored.starting;
  const queue = interrupted === undefined ? added : requeueInterruptedStart(added, interrupted);
  const lastActiveMs = Math.max(stored.checkedAtMs ?? 0, activeRun?.lastAtMs ?? 0);
  const expired = listExpiredStarts({ queue, due }, runs, { config, nowMs, freshSinceMs, lastActiveMs });
  const waiting = queue.waiting.filter(({ name }) => !expired.some(({ schedule }) => schedule === name));
  // A schedule that is due again makes up for its lost start.
  const isUnreplaced = ({ schedule }: MissedStart): boolean => !queue.waiting.some(({ name }) => name === schedule);
  const lost = isOwnStart ? [] : await listLostStarts(environment, stored.checkedAtMs ?? nowMs, sinceMs, hasTimerFired);
  const failed = (await readFailedStarts(ports.store, config)).filter(({ dueAtMs }) => dueAtMs > (stored.checkedAtMs ?? nowMs));
  const unexplained = lost.filter(({ schedule }) => !failed.some((start) => start.schedule === schedule));
  const missed = [...expired, ...[...failed, ...unexplained].filter(isUnreplaced)];
  // A retry that also stands for a lost start covers every machine again.
  const unserved = queue.unserved?.map((start) =>
    [...failed, ...lost].some(({ schedule }) => schedule === start.name) ? { ...start, firstTriedAtMs: nowMs } : start,
  );
  const unheld = await omitHeldStarts(ports.store, missed);
  const held = missed.flatMap((start) => (unheld.includes(start) ? [] : start.schedule));
  const kept = await keepDue(environment, { ...queue, unserved }, stored.unserved === undefined ? [] : unheld);
  return { queue: { ...(held.length === 0 ? kept : removeUnservedStarts(kept, held)), waiting }, due, missed: unheld };
}

/** Only a start by the timer is sure to have read the timer's configuration file. */
async function followConfiguration(environment: ScheduleEnvironment, queue: ScheduleQueue): Promise<ScheduleQueue> {
  const { config } = environment;
  const isRemoved = await isTimerWithoutSchedule(environment, queue);
  return {
    ...queue,
    hadNamedSchedules: hasNamedSchedules(config) || isRemoved,
    unserved: queue.unserved?.filter(({ name }) => findSchedule(config, name) !== undefined),
  };
}

/** Returns true if the timer refuses every start, because the last schedule has been removed and no drop-in gives it other times. */
export async function isTimerWithoutSchedule(environment: ScheduleEnvironment, queue: ScheduleQueue): Promise<boolean> {
  return isLastScheduleRemoved(queue, environment.config) && (await readTimerState(environment))?.hasOtherTimes !== true;
}

/** Every start of the timer is the only schedule's, also at a time from a drop-in, unless proxroll may have asked for that start. */
async function isStartOfOnlySchedule(environment: ScheduleEnvironment, queue: ScheduleQueue): Promise<boolean> {
  const { config, ports } = environment;
  if (hasNamedSchedules(config)) return false;
  const hasQueued = queue.waiting.length > 0 || queue.starting !== undefined;
  const checkedAtMs = hasQueued ? queue.checkedAtMs : queue.startExpectedAtMs;
  if (!mayHaveRequestedStart({ ...queue, checkedAtMs }, ports.clock.now()) && !(await hasWakeTime(ports.store))) return true;
  const timer = await readTimerState(environment);
  return timer !== undefined && timer.hasOtherTimes && timer.isTriggered;
}

/** Adds what has fallen due after `sinceMs`. The times of an only schedule count only while the timer follows them. */
export async function addStartsAndRetries(
  environment: ScheduleEnvironment,
  stored: ScheduleQueue,
  sinceMs: number,
  nowMs: number,
  isTimerStart = false,
): Promise<QueueUpdate> {
  const { config, ports } = environment;
  const scheduled = addDueStarts(stored, config, sinceMs, nowMs);
  const timer = scheduled.due.length === 0 || hasNamedSchedules(config) ? undefined : await readTimerState(environment);
  const isIgnored = timer !== undefined && (timer.hasOtherTimes || !(timer.isActive || isTimerStart));
  const { queue, due } = isIgnored ? addDueStarts(stored, config, nowMs, nowMs) : scheduled;
  const retries = (await listRetries(ports.store, config, { ...stored, ...queue })).filter(({ dueAtMs }) => dueAtMs <= nowMs);
  return { queue: { ...stored, ...queue, waiting: [...queue.waiting, ...retries] }, due: [...due, ...retries.map(({ name }) => name)] };
}

/** Leaves the missed starts due, apart from those that a hold would have skipped. */
async function keepDue(environment: ScheduleEnvironment, queue: ScheduleQueue, missed: readonly MissedStart[]): Promise<ScheduleQueue> {
  const { config, ports } = environment;
  const hold = missed.length === 0 ? undefined : await readClusterHoldFile(getLocalShell(environment));
  return missed.reduce((result, { schedule: name, dueAtMs, isFinal }) => {
    if (isFinal === true || isHeldAt(hold, dueAtMs)) return removeUnservedStarts(result, [name]);
    const retry = queue.waiting.find((start) => start.name === name && start.isRetry === true);
    const base = retry === undefined ? removeUnservedStarts(result, [name]) : result;
    return addUnservedStart(base, retry ?? { name, dueAtMs }, config, ports.clock.now());
  }, queue);
}

export function listExpiredStarts(
  { queue, due }: QueueUpdate,
  runs: readonly UnfinishedRunFacts[],
  facts: WaitFacts,
): readonly MissedStart[] {
  // A run that continues now counts as working.
  const halted = runs.filter((run) => !isResumeDue(run, due, facts.nowMs));
  return queue.waiting.flatMap((start) => {
    const holdingRun = findHoldingRun(start.name, halted)?.pause;
    const cause = findExpiryCause(start, { ...facts, holdingRun });
    if (cause === undefined) return [];
    return { ...describeMissedStart(start, cause, facts.config, holdingRun), ...(holdingRun === undefined ? { isBadTime: true } : {}) };
  });
}

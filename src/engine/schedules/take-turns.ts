/**
 * Lets schedules take turns. One timer fires at the times of all schedules, and systemd ignores it while the service is active. Each
 * service process therefore queues what is due when it begins and when it ends.
 *
 * A start by the timer takes the first entry, which stays in the file until its run exists or is refused. If another entry can follow, the
 * process leaves the file `next-schedule`, for which `share/after-service` starts `proxroll-queue.timer`. Each run thus has its own
 * process, which reads the configuration again. A run or a retry that waits for its window leaves the time in `wake-at`, for
 * `share/arm-wake-timer`.
 */
import { runQuery } from '../../clients/core/query.ts';
import { timerUnitQuery } from '../../clients/linux/systemd/timer-schedule.ts';
import { findSchedule, hasNamedSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { defaultScheduleName, type RunSchedule } from '../../model/schedules/run-schedule.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import type { StateStore } from '../../ports/store.ts';
import { listRuns } from '../stored-runs/stored-runs.ts';
import { readCancelRequest } from '../requests/control-requests.ts';
import type { RunExecutionResult, RunOptions } from '../run-execution/execute-run.ts';
import { clearLastStartAttempt, readLastStartAttempt, saveMissedStart } from '../stored-runs/last-start.ts';
import { deleteRequestOfWaitingRun } from '../service-options/run-request.ts';
import type { Runtime } from '../context/runtime.ts';
import {
  addDueStarts,
  decideTimerStart,
  isResumeDue,
  mayHaveRequestedStart,
  type TimerStartDecision,
  type UnfinishedRunFacts,
} from './due-starts.ts';
import { checkStartRetryLimit } from './interrupted-start.ts';
import {
  describeMissedStart,
  describeUnmatchedStart,
  findWindowEndMs,
  isLastScheduleRemoved,
  markRepeatedMiss,
  noScheduleFinding,
} from './missed-starts.ts';
import {
  hasWakeTime,
  nextStartMarkerPath,
  readScheduleQueue,
  saveScheduleQueue,
  saveWakeTime,
  type QueuedStart,
  type ScheduleQueue,
} from './queue.ts';
import { readUnfinishedRunFacts, recordResumeAttempt } from './unfinished-runs.ts';
import { recordFailedStarts } from './failed-starts.ts';
import { addUnservedStart, listRetries, readCompletedMachines, removeUnservedStarts, settleUnservedStarts } from './retries.ts';
import { getLocalShell, readTimerState } from './timer-state.ts';
import { addStartsAndRetries, listExpiredStarts, updateQueue } from './update-queue.ts';
import { isScheduleHeldAt } from './schedule-holds.ts';

export interface ScheduleTurn {
  /** The name of the schedule whose run the timer begins. */
  readonly begins?: string;
  /** The unfinished run that the timer continues. */
  readonly resumes?: string;
  /** The time of the start that this turn uses up. */
  readonly dueAtMs?: number;
  /** Its settings, unless it is the default schedule. */
  readonly schedule?: RunSchedule;
  /** If this is set, the run is a retry, and leaves these machines out. */
  readonly completedMachines?: readonly string[];
  /** If this is set, the start must be refused for this reason. */
  readonly refusal?: Finding;
  /** If this is set, the paused run stays as it is, and has kept these schedules from starting. */
  readonly heldUp?: readonly string[];
}

/** The timer has nothing to begin or continue. */
export interface NoScheduleTurn {
  readonly kind: 'not-due';
  /** The schedule whose hold has skipped this start. */
  readonly heldSchedule?: string;
}

/** Queues the schedules that are due, and takes the first one if the timer may begin a run. The caller must hold the run lock. */
export async function takeScheduleTurn(
  runtime: Runtime,
  { trigger, onMissedStart }: Pick<RunOptions, 'trigger' | 'onMissedStart'>,
): Promise<ScheduleTurn | NoScheduleTurn> {
  const { config, ports } = runtime;
  const { store, clock } = ports;
  const stored = await readScheduleQueue(store);
  if (trigger.kind !== 'timer' && !isQueueInUse(stored, runtime)) {
    await recordFailedStarts(store, config);
    return {};
  }
  const runs = await readUnfinishedRunFacts(runtime);
  const { queue, due, missed } = await updateQueue(runtime, trigger, stored, runs);
  const decision = trigger.kind === 'timer' ? decideTimerStart({ queue, due }, runs, clock.now()) : undefined;
  const heldSchedule = decision && (await findHeldSchedule(runtime, decision, runs));
  const begun = decision?.kind === 'begin' ? decision.start : undefined;
  const taken = decision?.kind === 'resume' ? decision.usesStartOf : begun?.name;
  const time = omitUndefined({ dueAtMs: queue.waiting.find(({ name }) => name === taken)?.dueAtMs });
  const skipped = heldSchedule === undefined || begun === undefined ? [] : [heldSchedule];
  const starting =
    begun === undefined || heldSchedule !== undefined ? undefined : { ...begun, previousRun: (await listRuns(store)).at(-1) };
  const isRemoved = isLastScheduleRemoved(queue, config);
  const tried = taken === undefined ? queue : addUnservedStart(queue, begun ?? { name: taken, dueAtMs: clock.now() }, config, clock.now());
  await saveScheduleQueue(store, {
    ...removeUnservedStarts(tried, isRemoved ? [defaultScheduleName, ...skipped] : skipped),
    waiting: queue.waiting.filter(({ name }) => name !== taken),
    starting,
  });
  await recordFailedStarts(store, config);
  for (const found of missed) {
    const start = markRepeatedMiss(found, await readLastStartAttempt(store, found.schedule), config);
    await saveMissedStart(store, start);
    // The reminder of the paused run names the starts that it holds up.
    if (decision?.kind !== 'held-up' || !due.includes(start.schedule)) onMissedStart?.(start);
  }
  switch (decision?.kind) {
    case undefined:
      return {};
    case 'held-up':
      return { heldUp: hasNamedSchedules(config) ? due : [] };
    case 'resume':
      await recordResumeAttempt(ports, decision.run);
      return heldSchedule === undefined ? { resumes: decision.run, ...time } : { kind: 'not-due', heldSchedule };
    case 'begin': {
      if (heldSchedule !== undefined) return { kind: 'not-due', heldSchedule };
      const { start } = decision;
      await clearUnmatchedStart(runtime);
      return {
        begins: start.name,
        ...time,
        ...omitUndefined({
          schedule: findSchedule(config, start.name)?.settings,
          completedMachines: start.isRetry && (await readCompletedMachines(store, config, queue, start.name)),
          refusal: isRemoved ? noScheduleFinding : checkStartRetryLimit(start),
        }),
      };
    }
    case 'not-due':
      // A timer that has fired too late is explained by the start that was missed.
      if (missed.some(({ isFinal }) => isFinal !== true)) return { kind: 'not-due' };
      return due.length > 0 || (trigger.kind === 'timer' && trigger.isDirectStart === true) || (await isRequestedStart(runtime, stored))
        ? { kind: 'not-due' }
        : { refusal: describeUnmatchedStart(clock.now()) };
  }
}

/** A hold skips a start that was due during it, and keeps a paused run from continuing. A run that is working is not stopped. */
async function findHeldSchedule(
  { ports: { store, clock } }: Runtime,
  decision: TimerStartDecision,
  runs: readonly UnfinishedRunFacts[],
): Promise<string | undefined> {
  if (decision.kind === 'begin') {
    const { name, dueAtMs } = decision.start;
    return (await isScheduleHeldAt(store, name, dueAtMs)) || (await isScheduleHeldAt(store, name, clock.now())) ? name : undefined;
  }
  const paused = runs.find(({ run, pause }) => decision.kind === 'resume' && run === decision.run && pause !== undefined);
  return paused !== undefined && (await isScheduleHeldAt(store, paused.schedule, clock.now())) ? paused.schedule : undefined;
}

/** An installation that has never used the timer needs no queue. */
function isQueueInUse({ checkedAtMs }: ScheduleQueue, { config }: Runtime): boolean {
  return checkedAtMs !== undefined || hasNamedSchedules(config);
}

async function isRequestedStart({ ports: { store, clock } }: Runtime, queue: ScheduleQueue): Promise<boolean> {
  return mayHaveRequestedStart(queue, clock.now()) || (await hasWakeTime(store));
}

/** A start that matched no schedule is stored as the default schedule's. If there is no such schedule, no run would clear it. */
async function clearUnmatchedStart({ config, ports: { store } }: Runtime): Promise<void> {
  if (findSchedule(config, defaultScheduleName) === undefined && (await readLastStartAttempt(store))?.trigger === 'timer')
    await clearLastStartAttempt(store);
}

/** Ends the turn of a start that was refused, skipped or cancelled. The caller must hold the run lock. */
export async function endScheduleTurn(store: StateStore, { begins }: ScheduleTurn, outcome: RunExecutionResult): Promise<void> {
  const { starting, ...queue } = await readScheduleQueue(store);
  if (begins !== undefined && isDeclinedByPerson(outcome)) await saveScheduleQueue(store, removeUnservedStarts(queue, [begins]));
  else if (starting !== undefined) await saveScheduleQueue(store, queue);
}

function isDeclinedByPerson(outcome: RunExecutionResult): boolean {
  if (outcome.kind === 'blocked') return outcome.findings.some((finding) => finding.check === 'approval' && isBlockingFinding(finding));
  return outcome.kind === 'held' || outcome.kind === 'wait-cancelled';
}

/** @param isServiceActive - If true, the starts since the service began are included, because systemd has ignored them. */
async function readCurrentQueue(runtime: Runtime, isServiceActive = true): Promise<ScheduleQueue> {
  const stored = await readScheduleQueue(runtime.ports.store);
  if (!isServiceActive || !isQueueInUse(stored, runtime)) return stored;
  const nowMs = runtime.ports.clock.now();
  const { queue, due } = await addStartsAndRetries(runtime, stored, Math.min(stored.checkedAtMs ?? nowMs, nowMs), nowMs);
  // systemd fires the timer for such a start as soon as the service has ended.
  return due.length === 0 ? queue : { ...queue, startExpectedAtMs: nowMs };
}

/** Adds the starts that only the edited configuration has. A time that had passed when the timer learned of it does not count. */
async function addNewStarts(runtime: Runtime, latest: Config, queue: ScheduleQueue): Promise<ScheduleQueue> {
  const { store, clock } = runtime.ports;
  const nowMs = clock.now();
  const { checkedAtMs = nowMs } = await readScheduleQueue(store);
  const list = (config: Config): readonly QueuedStart[] => addDueStarts({ waiting: [] }, config, checkedAtMs, nowMs).queue.waiting;
  const known = [...queue.waiting, ...list(runtime.config)];
  const added = list(latest).filter(({ name }) => !known.some((start) => start.name === name));
  const timer = added.length === 0 ? undefined : await readTimerState({ ...runtime, config: latest });
  if (timer?.isActive !== true || timer.hasOtherTimes) return queue;
  return { ...queue, waiting: [...queue.waiting, ...added.filter(({ dueAtMs }) => dueAtMs > (timer.activeSinceMs ?? Infinity))] };
}

function removeWaitingStarts({ starting, ...queue }: ScheduleQueue, nowMs: number): ScheduleQueue {
  const names = [...queue.waiting, ...(starting === undefined ? [] : [starting])].map(({ name }) => name);
  return { ...removeUnservedStarts(queue, names), checkedAtMs: nowMs, waiting: [] };
}

/** Lists the waiting starts as a cancellation reports them. */
export async function listStartsToDrop(runtime: Runtime, isServiceActive: boolean): Promise<readonly MissedStart[]> {
  const { waiting } = await readCurrentQueue(runtime, isServiceActive);
  return waiting.map((start) => describeMissedStart(start, 'a cancellation dropped it', runtime.config));
}

/** Makes sure that nothing starts because a cancellation has cleared its way. The caller must hold the run lock. */
export async function dropWaitingStarts(runtime: Runtime, isServiceActive = true): Promise<readonly MissedStart[]> {
  const { ports } = runtime;
  const queue = await readCurrentQueue(runtime, isServiceActive);
  if (!isQueueInUse(queue, runtime)) return [];
  const dropped = await listStartsToDrop(runtime, isServiceActive);
  await saveScheduleQueue(ports.store, removeWaitingStarts(queue, ports.clock.now()));
  for (const start of dropped) await saveMissedStart(ports.store, start);
  for (const run of await readUnfinishedRunFacts(runtime))
    if (isResumeDue(run, [], ports.clock.now())) await recordResumeAttempt(ports, run.run);
  return dropped;
}

/**
 * Queues the schedules that have fallen due while this process was working, and tells systemd when to start the service again. Call it as
 * late as possible before the service exits.
 *
 * @param stop - If it has aborted, the service is being stopped, and is not started again at once.
 * @param latest - The configuration as it is now, which may have been edited since this process read it.
 * @returns The names of the schedules that are waiting.
 */
export async function requestNextScheduleTurn(runtime: Runtime, stop: AbortSignal, latest = runtime.config): Promise<readonly string[]> {
  const { config, ports } = runtime;
  const { store, clock } = ports;
  const lock = await store.lock('run');
  if (lock === 'busy') return [];
  try {
    if ((await readCancelRequest(store)) !== undefined) await dropWaitingStarts(runtime);
    await deleteRequestOfWaitingRun(store);
    const runs = await readUnfinishedRunFacts(runtime);
    const current = await settleUnservedStarts(store, config, await addNewStarts(runtime, latest, await readCurrentQueue(runtime)));
    const nowMs = clock.now();
    const update = { queue: current, due: [] };
    // systemd may already have stopped the timer for a reboot, which does not mean that it was turned off.
    const isLeaving = stop.aborted || runs.some(({ pause }) => pause === undefined);
    // The next process reports an expired start, because this one has sent its last message.
    const hasExpired = listExpiredStarts(update, runs, { config, nowMs, freshSinceMs: nowMs, lastActiveMs: nowMs }).length > 0;
    const hasWork = !isLeaving && (hasExpired || ['begin', 'resume'].includes(decideTimerStart(update, runs, nowMs).kind));
    const isTimerOff = hasWork && !(await runQuery(getLocalShell(runtime), timerUnitQuery)).isActive;
    // A start that has failed with an error is left to the next process, so it never requests a start for itself.
    const queue = isTimerOff ? removeWaitingStarts(current, nowMs) : { ...current, ...(hasWork ? { startExpectedAtMs: nowMs } : {}) };
    if (isQueueInUse(current, runtime)) await saveScheduleQueue(store, queue);
    const retriesMs = (await listRetries(store, config, queue)).map(({ dueAtMs }) => dueAtMs);
    const windowEndsMs = queue.waiting.flatMap((start) => findWindowEndMs(start, config) ?? []);
    await saveWakeTime(
      store,
      [...runs.flatMap(({ resumesAtMs, pollsAtMs }) => resumesAtMs ?? pollsAtMs ?? []), ...windowEndsMs, ...retriesMs],
      nowMs,
    );
    if (hasWork && !isTimerOff) await store.write(nextStartMarkerPath, '');
    return queue.waiting.map(({ name }) => name);
  } finally {
    await lock.release();
  }
}

/**
 * Lets named schedules take turns. One timer fires at the times of all schedules, and systemd ignores it while the service is active. Each
 * service process therefore queues what is due when it begins and when it ends. Without named schedules, there is no queue.
 *
 * A start by the timer takes the first entry, which stays in the file until its run exists or is refused. If another entry can follow, the
 * process leaves the file `next-schedule`, for which `share/after-service` starts `proxroll-queue.timer`. Each run thus has its own
 * process, which reads the configuration again. A run that waits for its window leaves the time in `wake-at`, for `share/arm-wake-timer`.
 */
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { timerDelayQuery, timerUnitQuery } from '../../clients/linux/timer-schedule.ts';
import { findSchedule, hasNamedSchedules } from '../../config/schedules.ts';
import type { RunTrigger } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import { defaultScheduleName, type RunSchedule } from '../../model/run/run-schedule.ts';
import type { MissedStart } from '../../model/run/schedule-status.ts';
import type { StateStore } from '../../ports/store.ts';
import { listRuns } from '../journal/stored-runs.ts';
import { readCancelRequest } from '../lifecycle/control-requests.ts';
import type { RunOptions } from '../lifecycle/execute-run.ts';
import { clearLastStartAttempt, readLastStartAttempt, saveMissedStart } from '../lifecycle/last-start.ts';
import { deleteRequestOfWaitingRun } from '../lifecycle/run-request.ts';
import type { Runtime } from '../runtime.ts';
import {
  addDueStarts,
  decideTimerStart,
  findHoldingRun,
  getFreshSinceMs,
  isResumeDue,
  mayHaveRequestedStart,
  type QueueUpdate,
  type UnfinishedRunFacts,
} from './due-starts.ts';
import { checkStartRetryLimit, requeueInterruptedStart } from './interrupted-start.ts';
import { describeMissedStart, describeUnmatchedStart, findExpiryCause, findWindowEndMs, type WaitFacts } from './missed-starts.ts';
import {
  deleteScheduleQueue,
  hasWakeTime,
  nextStartMarkerPath,
  readScheduleQueue,
  saveScheduleQueue,
  saveWakeTime,
  type ScheduleQueue,
} from './queue.ts';
import { readUnfinishedRunFacts, recordResumeAttempt } from './unfinished-runs.ts';
import { listStartsLostToOutage, recordFailedStarts } from './failed-starts.ts';

export interface ScheduleTurn {
  /** The name of the schedule whose run the timer begins. */
  readonly begins?: string;
  /** The unfinished run that the timer continues. */
  readonly resumes?: string;
  /** Its settings, unless it is the default schedule. */
  readonly schedule?: RunSchedule;
  /** If this is set, the start must be refused for this reason. */
  readonly refusal?: Finding;
  /** If this is set, the paused run stays as it is, and has kept these schedules from starting. */
  readonly heldUp?: readonly string[];
}

/** Queues the schedules that are due, and takes the first one if the timer may begin a run. The caller must hold the run lock. */
export async function takeScheduleTurn(
  runtime: Runtime,
  { trigger, onMissedStart }: Pick<RunOptions, 'trigger' | 'onMissedStart'>,
): Promise<ScheduleTurn | 'not-due'> {
  const { config, ports } = runtime;
  const { store, clock } = ports;
  await recordFailedStarts(store, config);
  if (!hasNamedSchedules(config)) return takeOnlyTurn(runtime, trigger);
  const runs = await readUnfinishedRunFacts(runtime);
  const stored = await readScheduleQueue(store);
  const { queue, due, missed } = await updateQueue(runtime, trigger, stored, runs);
  const decision = trigger.kind === 'timer' ? decideTimerStart({ queue, due }, runs, clock.now()) : undefined;
  for (const start of missed) {
    await saveMissedStart(store, start);
    // The reminder of the paused run names the starts that it holds up.
    if (decision?.kind !== 'held-up' || !due.includes(start.schedule)) onMissedStart?.(start);
  }
  const begun = decision?.kind === 'begin' ? decision.start : undefined;
  const taken = decision?.kind === 'resume' ? decision.usesStartOf : begun?.name;
  const starting = begun && { ...begun, previousRun: (await listRuns(store)).at(-1) };
  await saveScheduleQueue(store, { ...queue, waiting: queue.waiting.filter(({ name }) => name !== taken), starting });
  switch (decision?.kind) {
    case undefined:
      return {};
    case 'held-up':
      return { heldUp: due };
    case 'resume':
      await recordResumeAttempt(ports, decision.run);
      return { resumes: decision.run };
    case 'begin': {
      const { start } = decision;
      await clearUnmatchedStart(runtime);
      return {
        begins: start.name,
        ...omitUndefined({ schedule: findSchedule(config, start.name)?.settings, refusal: checkStartRetryLimit(start) }),
      };
    }
    case 'not-due':
      return due.length > 0 || (await isRequestedStart(runtime, stored)) ? 'not-due' : { refusal: describeUnmatchedStart(clock.now()) };
  }
}

/** Adds the starts that have fallen due or were interrupted, and takes out those that have expired. */
async function updateQueue(
  runtime: Runtime,
  trigger: RunTrigger,
  stored: ScheduleQueue,
  runs: readonly UnfinishedRunFacts[],
): Promise<QueueUpdate & { readonly missed: readonly MissedStart[] }> {
  const { config, ports } = runtime;
  const delayMs = trigger.kind === 'timer' ? valueOrDefault(await tryQuery(getLocalShell(runtime), timerDelayQuery), 0) : undefined;
  const nowMs = ports.clock.now();
  const freshSinceMs = getFreshSinceMs(nowMs, delayMs);
  const activeRun = runs.find(({ pause }) => pause === undefined);
  // A start that has passed while the node or the timer was off is skipped, unless that has interrupted a run.
  const sinceMs = Math.min(freshSinceMs, (activeRun && stored.checkedAtMs) ?? nowMs);
  const { queue: added, due } = addDueStarts(stored, config, sinceMs, nowMs);
  const interrupted = stored.starting && findSchedule(config, stored.starting.name) && stored.starting;
  const queue = interrupted === undefined ? added : requeueInterruptedStart(added, interrupted);
  const lastActiveMs = Math.max(stored.checkedAtMs ?? 0, activeRun?.lastAtMs ?? 0);
  const missed = listExpiredStarts({ queue, due }, runs, { config, nowMs, freshSinceMs, lastActiveMs });
  const waiting = queue.waiting.filter(({ name }) => !missed.some(({ schedule }) => schedule === name));
  const lost = await listStartsLostToOutage(ports, config, stored.checkedAtMs ?? nowMs, sinceMs);
  // A schedule that is due again makes up for its lost start.
  const unreplaced = lost.filter(({ schedule }) => !queue.waiting.some(({ name }) => name === schedule));
  return { queue: { ...queue, waiting }, due, missed: [...missed, ...unreplaced] };
}

function listExpiredStarts({ queue, due }: QueueUpdate, runs: readonly UnfinishedRunFacts[], facts: WaitFacts): readonly MissedStart[] {
  // A run that continues now counts as working.
  const halted = runs.filter((run) => !isResumeDue(run, due, facts.nowMs));
  return queue.waiting.flatMap((start) => {
    const holdingRun = findHoldingRun(start.name, halted)?.pause;
    const cause = findExpiryCause(start, { ...facts, holdingRun });
    return cause === undefined ? [] : describeMissedStart(start, cause, facts.config, holdingRun);
  });
}

/** Every start of the timer is the only schedule's, also at a time from a drop-in, unless proxroll may have asked for that start. */
async function takeOnlyTurn(runtime: Runtime, trigger: RunTrigger): Promise<ScheduleTurn | 'not-due'> {
  const { config, ports } = runtime;
  const queue = await readScheduleQueue(ports.store);
  const nowMs = ports.clock.now();
  if (!mayHaveRequestedStart(queue, nowMs)) await deleteScheduleQueue(ports.store);
  if (trigger.kind !== 'timer') return {};
  const [run] = await readUnfinishedRunFacts(runtime);
  if (run?.pause?.waitsFor === 'window') {
    if (run.isWindowOpen) await recordResumeAttempt(ports, run.run);
  } else if (run !== undefined) return {};
  if (run?.isWindowOpen === true || !(await isRequestedStart(runtime, queue))) return {};
  return addDueStarts(queue, config, getFreshSinceMs(nowMs, 0), nowMs).due.length === 0 ? 'not-due' : {};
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
export async function endScheduleTurn(store: StateStore): Promise<void> {
  const { starting, ...queue } = await readScheduleQueue(store);
  if (starting !== undefined) await saveScheduleQueue(store, queue);
}

/** @param isServiceActive - If true, the starts since the service began are included, because systemd has ignored them. */
async function readCurrentQueue({ config, ports: { store, clock } }: Runtime, isServiceActive = true): Promise<ScheduleQueue> {
  if (!hasNamedSchedules(config)) return { waiting: [] };
  const stored = await readScheduleQueue(store);
  const nowMs = clock.now();
  return isServiceActive
    ? { ...stored, ...addDueStarts(stored, config, Math.min(stored.checkedAtMs ?? nowMs, nowMs), nowMs).queue }
    : stored;
}

/** Lists the waiting starts as a cancellation reports them. */
export async function listStartsToDrop(runtime: Runtime, isServiceActive: boolean): Promise<readonly MissedStart[]> {
  const { waiting } = await readCurrentQueue(runtime, isServiceActive);
  return waiting.map((start) => describeMissedStart(start, 'a cancellation dropped it', runtime.config));
}

/** Makes sure that nothing starts because a cancellation has cleared its way. The caller must hold the run lock. */
export async function dropWaitingStarts(runtime: Runtime, isServiceActive = true): Promise<readonly MissedStart[]> {
  const { config, ports } = runtime;
  if (!hasNamedSchedules(config)) return [];
  const dropped = await listStartsToDrop(runtime, isServiceActive);
  await saveScheduleQueue(ports.store, { checkedAtMs: ports.clock.now(), waiting: [] });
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
 * @returns The names of the schedules that are waiting.
 */
export async function requestNextScheduleTurn(runtime: Runtime, stop: AbortSignal): Promise<readonly string[]> {
  const { config, ports } = runtime;
  const { store, clock } = ports;
  const lock = await store.lock('run');
  if (lock === 'busy') return [];
  try {
    if ((await readCancelRequest(store)) !== undefined) await dropWaitingStarts(runtime);
    if (hasNamedSchedules(config)) await deleteRequestOfWaitingRun(store);
    const runs = await readUnfinishedRunFacts(runtime);
    const current = await readCurrentQueue(runtime);
    const nowMs = clock.now();
    const update = { queue: current, due: [] };
    // systemd may already have stopped the timer for a reboot, which does not mean that it was turned off.
    const isLeaving = stop.aborted || runs.some(({ pause }) => pause === undefined);
    // The next process reports an expired start, because this one has sent its last message.
    const hasExpired = listExpiredStarts(update, runs, { config, nowMs, freshSinceMs: nowMs, lastActiveMs: nowMs }).length > 0;
    const hasWork = !isLeaving && (hasExpired || ['begin', 'resume'].includes(decideTimerStart(update, runs, nowMs).kind));
    const isTimerOff = hasWork && !(await runQuery(getLocalShell(runtime), timerUnitQuery)).isActive;
    // A start that has failed with an error is left to the next process, so it never requests a start for itself.
    const queue = isTimerOff ? { checkedAtMs: nowMs, waiting: [] } : current;
    if (hasNamedSchedules(config)) await saveScheduleQueue(store, queue);
    const windowEndsMs = queue.waiting.flatMap((start) => findWindowEndMs(start, config) ?? []);
    await saveWakeTime(store, [...runs.flatMap(({ resumesAtMs }) => resumesAtMs ?? []), ...windowEndsMs], nowMs);
    if (hasWork && !isTimerOff) await store.write(nextStartMarkerPath, '');
    return queue.waiting.map(({ name }) => name);
  } finally {
    await lock.release();
  }
}

function getLocalShell({ ports: { shell } }: Runtime): HostShell {
  return { shell, host: { name: 'this node', own: true } };
}

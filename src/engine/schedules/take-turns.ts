/**
 * Lets named schedules take turns. One timer fires at the times of all schedules, and systemd ignores it while the service is active. Each
 * service process therefore queues what is due when it begins and when it ends. Without named schedules, there is no queue.
 */
import { runQuery } from '../../clients/core/query.ts';
import { timerUnitQuery } from '../../clients/linux/timer-schedule.ts';
import { applyRunSchedule, findSchedule, hasNamedSchedules } from '../../config/schedules.ts';
import { pausedRunNeedsOperator, type RunTrigger } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Finding } from '../../model/run/finding.ts';
import { getScheduleName, type RunSchedule } from '../../model/run/run-schedule.ts';
import type { StateStore } from '../../ports/store.ts';
import type { RunState } from '../journal/run-state.ts';
import { findUnfinishedRun, listRuns } from '../journal/stored-runs.ts';
import { readCancelRequest } from '../lifecycle/control-requests.ts';
import type { Runtime } from '../runtime.ts';
import { getConfiguredWindowStatus } from '../safety/time-left.ts';
import { mayHaveRequestedStart, addDueStarts, decideTimerStart, getCountedSinceMs, type UnfinishedRunFacts } from './due-starts.ts';
import { findInterruptionBlocker, requeueInterruptedStart } from './interrupted-start.ts';
import { deleteScheduleQueue, nextStartMarkerPath, readScheduleQueue, saveScheduleQueue } from './queue.ts';

export type ScheduleTurn =
  | { readonly kind: 'not-due' }
  | {
      readonly kind: 'proceed';
      /** The settings of the named schedule whose run the timer begins. */
      readonly schedule?: RunSchedule;
      /** If this is set, the start must be refused for this reason. */
      readonly refusal?: Finding;
      /** If this is set, the paused run stays as it is, and these schedules wait for it. */
      readonly heldUp?: readonly string[];
    };

/** Queues the schedules that are due, and takes the first one if the timer may begin a run. The caller must hold the run lock. */
export async function takeScheduleTurn(runtime: Runtime, trigger: RunTrigger): Promise<ScheduleTurn> {
  const { config, ports } = runtime;
  const { store, clock } = ports;
  if (!hasNamedSchedules(config)) return dropQueue(runtime, trigger);
  const unfinished = await findUnfinishedRun(store);
  const nowMs = clock.now();
  const activeRun = unfinished?.phase === 'running' ? unfinished : undefined;
  const sinceMs = getCountedSinceMs(config, nowMs, trigger.kind === 'timer', activeRun?.beganAtMs);
  const stored = await readScheduleQueue(store);
  const { queue, due } = addDueStarts(stored, config, sinceMs, nowMs);
  const interrupted = stored.starting && findSchedule(config, stored.starting.name) && stored.starting;
  const update = { queue: interrupted === undefined ? queue : requeueInterruptedStart(queue, interrupted), due };
  const decision = trigger.kind === 'timer' ? decideTimerStart(update, unfinished && (await describeRun(runtime, unfinished))) : undefined;
  const taken = decision?.kind === 'begin' ? decision.schedule : decision?.kind === 'resume' ? decision.usesStartOf : undefined;
  const waiting = update.queue.waiting.filter(({ name }) => name !== taken);
  const begun = decision?.kind === 'begin' ? update.queue.waiting.find(({ name }) => name === taken) : undefined;
  const starting = begun && { ...begun, previousRun: (await listRuns(store)).at(-1) };
  await saveScheduleQueue(store, { ...update.queue, waiting, starting });
  if (decision?.kind === 'not-due') return decision;
  if (decision?.kind === 'held-up') return { kind: 'proceed', heldUp: waiting.map(({ name }) => name) };
  const schedule = decision?.kind === 'begin' ? findSchedule(config, decision.schedule)?.settings : undefined;
  return { kind: 'proceed', ...omitUndefined({ schedule, refusal: begun && findInterruptionBlocker(begun) }) };
}

/** Ends the turn of a start that was refused, skipped or cancelled. The caller must hold the run lock. */
export async function endScheduleTurn(store: StateStore): Promise<void> {
  const { starting, ...queue } = await readScheduleQueue(store);
  if (starting !== undefined) await saveScheduleQueue(store, queue);
}

/** Right after the last named schedule was removed, a start that was requested for it must not be taken for the default schedule's. */
async function dropQueue({ config, ports: { store, clock } }: Runtime, trigger: RunTrigger): Promise<ScheduleTurn> {
  const queue = await readScheduleQueue(store);
  const nowMs = clock.now();
  if (!mayHaveRequestedStart(queue, nowMs)) await deleteScheduleQueue(store);
  else if (
    trigger.kind === 'timer' &&
    addDueStarts(queue, config, getCountedSinceMs(config, nowMs, true), nowMs).queue.waiting.length === 0
  )
    return { kind: 'not-due' };
  return { kind: 'proceed' };
}

async function describeRun({ config, ports }: Runtime, state: RunState): Promise<UnfinishedRunFacts> {
  const isHalted = state.phase === 'paused' && state.cancelling === undefined && (await readCancelRequest(ports.store)) === undefined;
  return {
    schedule: getScheduleName(state),
    isStartedByTimer: state.trigger === 'timer',
    waitsFor: isHalted ? (pausedRunNeedsOperator(state) ? 'operator' : 'window') : 'nothing',
    isWindowOpen: getConfiguredWindowStatus(applyRunSchedule(config, state.schedule), ports.clock.now()).kind !== 'closed',
  };
}

/**
 * Queues the schedules that have fallen due while this process was working, and asks systemd to start the service again for the first one.
 * Call it as late as possible before the service exits.
 *
 * @param stop - If it has aborted, the service is being stopped, and the waiting schedules are left to the next start.
 * @returns The names of the schedules that are waiting.
 */
export async function requestNextScheduleTurn({ config, ports }: Runtime, stop: AbortSignal): Promise<readonly string[]> {
  const { store, clock, shell } = ports;
  const lock = hasNamedSchedules(config) ? await store.lock('run') : 'busy';
  if (lock === 'busy') return [];
  try {
    const stored = await readScheduleQueue(store);
    const nowMs = clock.now();
    const { queue } = addDueStarts(stored, config, Math.min(stored.checkedAtMs ?? nowMs, nowMs), nowMs);
    const unfinished = await findUnfinishedRun(store);
    // systemd may already have stopped the timer for a reboot, which does not mean that it was turned off.
    const isLeaving = stop.aborted || unfinished?.phase === 'running';
    const asksTimer = queue.waiting.length > 0 && !isLeaving;
    const isTimerOff = asksTimer && !(await runQuery({ shell, host: { name: 'this node', own: true } }, timerUnitQuery)).isActive;
    const waiting = isTimerOff ? [] : queue.waiting;
    // A start that has failed with an error is left to the next process, so it never requests a start for itself.
    await saveScheduleQueue(store, { ...queue, waiting, starting: isTimerOff ? undefined : stored.starting });
    if (waiting.length > 0 && !isLeaving && unfinished === undefined) await store.write(nextStartMarkerPath, '');
    return waiting.map(({ name }) => name);
  } finally {
    await lock.release();
  }
}

/** Finds the date that messages give for the timer's next attempt at a schedule. */
import { findSchedule } from '../../config/schedules.ts';
import { findFirstUnheldMs, isHeldAt } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { findNextStartMs } from '../../model/schedules/schedule-times.ts';
import { readClusterHoldFile } from '../turn-permission/cluster-hold.ts';
import { getConfiguredWindowStatus } from '../time-budget/time-left.ts';
import { isLastScheduleRemoved } from './missed-starts.ts';
import { readScheduleQueue } from './queue.ts';
import { listRetries } from './retries.ts';
import { getLocalShell, readTimerState, type ScheduleEnvironment } from './timer-state.ts';
import { readScheduleHolds } from './schedule-holds.ts';

export interface NextAttempt {
  readonly atMs: number;
  readonly isRetry: boolean;
}

/**
 * Returns `undefined` if no date can be promised, for example because the timer is off or a hold has no end.
 *
 * @param notBeforeMs - An earlier regular start would leave the work out.
 */
export async function readNextAttempt(environment: ScheduleEnvironment, name: string, notBeforeMs = 0): Promise<NextAttempt | undefined> {
  const { config, ports } = environment;
  const schedule = findSchedule(config, name);
  const queue = await readScheduleQueue(ports.store);
  const timer = await readTimerState(environment);
  if (schedule === undefined || timer?.isActive !== true || isLastScheduleRemoved(queue, config)) return undefined;
  const hold = await readClusterHoldFile(getLocalShell(environment));
  const ownHolds = await readScheduleHolds(ports.store, name);
  const retry = (await listRetries(ports.store, config, queue)).find((start) => start.name === name);
  if (retry !== undefined && !isHeldAt(hold, retry.dueAtMs, ownHolds)) return { atMs: retry.dueAtMs, isRetry: true };
  if (timer.hasOtherTimes) return undefined;
  const findNextMs = (afterMs: number): number => findNextStartMs(schedule.times, config.time_zone, afterMs) ?? Infinity;
  const atMs = findFirstUnheldMs(hold, findNextMs(Math.max(ports.clock.now(), notBeforeMs)), findNextMs, ownHolds);
  return Number.isFinite(atMs) && getConfiguredWindowStatus(schedule.config, atMs).kind !== 'closed' ? { atMs, isRetry: false } : undefined;
}

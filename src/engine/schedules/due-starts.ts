/** Decides which schedules are due, and what a start by the timer does with them. Like the timer, it follows the wall clock. */
import { listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { listStartsMs } from '../../model/time/schedule-times.ts';
import type { ScheduleQueue } from './queue.ts';

/** systemd may fire a timer a minute late, and it ignores that if the service has been started meanwhile. */
const toleranceMs = 120_000;
/** A drop-in such as `RandomizedDelaySec=` can delay the timer. */
const maxTimerDelayMs = 86_400_000;
/** systemd serves a request for the next turn within seconds. */
const maxRequestDelayMs = 3_600_000;

export interface QueueUpdate {
  readonly queue: ScheduleQueue;
  /** The schedules that have fallen due since the last update, including those that were already waiting. */
  readonly due: readonly string[];
}

/**
 * Returns the time from which starts count when the service begins. Earlier ones have passed while the node or the timer was off, and are
 * skipped.
 *
 * @param activeRunBeganAtMs - The beginning of a run that was interrupted, for example by the reboot of its own node.
 */
export function getCountedSinceMs(config: Config, nowMs: number, isTimerStart: boolean, activeRunBeganAtMs?: number): number {
  const recentMs = isTimerStart
    ? listSchedules(config).flatMap(({ times }) => listStartsMs(times, config.time_zone, nowMs - maxTimerDelayMs, nowMs))
    : [];
  const firedMs = recentMs.length === 0 ? nowMs : Math.max(...recentMs);
  return Math.min(firedMs - toleranceMs, activeRunBeganAtMs ?? nowMs);
}

/** Adds the starts after `sinceMs` that the queue has not seen yet, and drops the schedules that no longer exist. */
export function addDueStarts({ checkedAtMs, waiting }: ScheduleQueue, config: Config, sinceMs: number, nowMs: number): QueueUpdate {
  const schedules = listSchedules(config);
  // If the clock has been set back, the last check would otherwise suppress all starts until that time comes again.
  const afterMs = checkedAtMs === undefined || checkedAtMs > nowMs + toleranceMs ? sinceMs : Math.max(checkedAtMs, sinceMs);
  const due = schedules
    .flatMap(({ name, times }) =>
      listStartsMs(times, config.time_zone, afterMs, nowMs)
        .slice(0, 1)
        .map((dueAtMs) => ({ name, dueAtMs })),
    )
    .sort((a, b) => a.dueAtMs - b.dueAtMs);
  const kept = waiting.filter(({ name }) => schedules.some((schedule) => schedule.name === name));
  const added = due.filter(({ name }) => !kept.some((entry) => entry.name === name));
  return { queue: { checkedAtMs: Math.max(nowMs, afterMs), waiting: [...kept, ...added] }, due: due.map(({ name }) => name) };
}

/** Returns true if the queue was in use so recently that a start of the service may be meant for it. */
export function mayHaveRequestedStart({ checkedAtMs }: ScheduleQueue, nowMs: number): boolean {
  return checkedAtMs !== undefined && Math.abs(nowMs - checkedAtMs) <= maxRequestDelayMs;
}

export interface UnfinishedRunFacts {
  readonly schedule: string;
  readonly isStartedByTimer: boolean;
  /** `nothing` means that the run was interrupted or is being cancelled, so any start continues it. */
  readonly waitsFor: 'nothing' | 'operator' | 'window';
  readonly isWindowOpen: boolean;
}

export type TimerStartDecision =
  | { readonly kind: 'not-due' }
  | { readonly kind: 'begin'; readonly schedule: string }
  /** The unfinished run takes the start of its own schedule, if `usesStartOf` names it. */
  | { readonly kind: 'resume'; readonly usesStartOf?: string }
  | { readonly kind: 'held-up' };

export function decideTimerStart({ queue, due }: QueueUpdate, run: UnfinishedRunFacts | undefined): TimerStartDecision {
  const [next] = queue.waiting;
  if (run === undefined) return next === undefined ? { kind: 'not-due' } : { kind: 'begin', schedule: next.name };
  if (run.waitsFor === 'nothing') return { kind: 'resume' };
  // systemd fires the timer again right after a run if a start has passed meanwhile. That start is already in the queue.
  if (due.length === 0) return { kind: 'not-due' };
  if (run.waitsFor === 'operator' || !run.isWindowOpen) return { kind: 'held-up' };
  return run.isStartedByTimer && due.includes(run.schedule) ? { kind: 'resume', usesStartOf: run.schedule } : { kind: 'resume' };
}

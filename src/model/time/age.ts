/**
 * Measures how much real time has passed since a time in a run's journal. The journal holds wall-clock times, and the wall clock may have
 * been set in between, so those times must not be subtracted or compared anywhere else.
 */
import type { TimeInterval } from './active-duration.ts';

export interface Timeline {
  /** The current time on the wall clock. */
  readonly nowMs: number;
  /** The changes of the wall clock since the run began, oldest first. */
  readonly clockChanges: readonly ClockChange[];
}

/** A point at which the wall clock was set, or may have been set. */
export interface ClockChange {
  /** How far the clock was moved. It is negative if the clock was set back. */
  readonly jumpMs: number;
  /** False if `jumpMs` is only an estimate. */
  readonly isCertain: boolean;
  /** The times that were recorded since the previous change. A clock that is set back shows times twice, and these tell them apart. */
  readonly timesBeforeMs: readonly number[];
  /** The times that were recorded until the next change. */
  readonly timesAfterMs: readonly number[];
}

export interface Age {
  /** The best estimate of the real time that has passed. It is never negative. */
  readonly ms: number;
  /** False if the real age may differ from `ms` by more than some seconds. Nothing irreversible may then depend on it. */
  readonly isCertain: boolean;
}

/** @param journalTimeMs - A time exactly as the run's state holds it, such as the start of a step. */
export function measureAge(timeline: Timeline, journalTimeMs: number): Age {
  const { ms, isCertain } = measureSignedAge(timeline, journalTimeMs);
  return { ms: Math.max(0, ms), isCertain: isCertain && ms >= 0 };
}

/** Returns whether a node or guest with this uptime has booted at or after `journalTimeMs`. */
export function isUptimeWithin(timeline: Timeline, uptimeS: number, journalTimeMs: number): boolean {
  return uptimeS * 1000 <= measureAge(timeline, journalTimeMs).ms;
}

/** Returns the real time since `journalTimeMs` in which the run was not paused. */
export function measureUnpausedMs(timeline: Timeline, journalTimeMs: number, pauses: readonly TimeInterval[]): number {
  const totalMs = measureAge(timeline, journalTimeMs).ms;
  const getAgeMs = (timeMs: number | undefined): number => (timeMs === undefined ? 0 : Math.min(totalMs, measureAge(timeline, timeMs).ms));
  return pauses.reduce((restMs, { startedAtMs, endedAtMs }) => restMs - Math.max(0, getAgeMs(startedAtMs) - getAgeMs(endedAtMs)), totalMs);
}

/** Returns whether the event at `journalTimeMs` really happened at or after the one at `otherTimeMs`. */
export function isAtOrAfter(timeline: Timeline, journalTimeMs: number, otherTimeMs: number): boolean {
  return measureSignedAge(timeline, journalTimeMs).ms <= measureSignedAge(timeline, otherTimeMs).ms;
}

function measureSignedAge({ nowMs, clockChanges }: Timeline, timeMs: number): Age {
  const { index, isCertain } = findFirstLaterChange(clockChanges, timeMs);
  const later = clockChanges.slice(index);
  return {
    ms: later.reduce((ms, { jumpMs }) => ms - jumpMs, nowMs - timeMs),
    isCertain: isCertain && later.every((change) => change.isCertain),
  };
}

/**
 * Finds the period between two changes in which the clock showed `timeMs`. A time that was not recorded belongs to the period with the
 * nearest recorded time. If several periods fit equally well, the latest one is chosen, so that no timeout ends early.
 */
function findFirstLaterChange(changes: readonly ClockChange[], timeMs: number): { readonly index: number; readonly isCertain: boolean } {
  const [first] = changes;
  if (first === undefined) return { index: 0, isCertain: true };
  const periods = [first.timesBeforeMs, ...changes.map(({ timesAfterMs }) => timesAfterMs)];
  const distancesMs = periods.map((times) => times.reduce((ms, other) => Math.min(ms, Math.abs(other - timeMs)), Number.POSITIVE_INFINITY));
  const nearestMs = Math.min(...distancesMs);
  const fitting = periods.filter((times, index) =>
    nearestMs === 0 ? distancesMs[index] === 0 : (times[0] ?? timeMs) < timeMs && timeMs < (times.at(-1) ?? timeMs),
  );
  const index = Math.max(0, distancesMs.lastIndexOf(nearestMs));
  return { index, isCertain: fitting.length === 1 && fitting[0] === periods[index] };
}

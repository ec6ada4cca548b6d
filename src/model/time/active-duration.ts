/** Computes durations that exclude the time for which a run was paused. */
import { formatDuration } from '../text/format.ts';

export interface TimeInterval {
  readonly startedAtMs: number;
  /** The end of the interval. It is missing if the interval has not ended yet. */
  readonly endedAtMs?: number;
}

/**
 * Returns the parts of a time range that lie outside the pauses.
 *
 * @param pauses - The pauses in chronological order.
 */
export function listUnpausedIntervals(
  fromMs: number,
  toMs: number,
  pauses: readonly TimeInterval[],
): readonly (readonly [fromMs: number, toMs: number])[] {
  const intervals: (readonly [number, number])[] = [];
  let from = fromMs;
  for (const { startedAtMs, endedAtMs = Number.POSITIVE_INFINITY } of pauses) {
    if (endedAtMs <= from || startedAtMs >= toMs) continue;
    if (startedAtMs > from) intervals.push([from, startedAtMs]);
    from = endedAtMs;
  }
  return from < toMs ? [...intervals, [from, toMs]] : intervals;
}

/** Returns when the pause of a cancelled run ended. The steps that revert its changes count as work. */
export function findEndOfCancelledPauseMs(pausedAtMs: number, stepStartsMs: readonly number[], runEndedAtMs: number): number {
  return Math.min(runEndedAtMs, ...stepStartsMs.filter((atMs) => atMs > pausedAtMs));
}

export function getDurationExcludingPausesMs(fromMs: number, toMs: number, pauses: readonly TimeInterval[]): number {
  return listUnpausedIntervals(fromMs, toMs, pauses).reduce((sum, [from, to]) => sum + to - from, 0);
}

/** Returns text such as `19 min 28 s` or `19 min 28 s, not counting 2 pauses of 8 h 1 min`. */
export function formatDurationExcludingPauses(fromMs: number, toMs: number, pauses: readonly TimeInterval[]): string {
  const ms = getDurationExcludingPausesMs(fromMs, toMs, pauses);
  const pausedMs = toMs - fromMs - ms;
  if (pausedMs < 1000) return formatDuration(ms);
  return `${formatDuration(ms)}, not counting ${pauses.length === 1 ? 'a pause' : `${pauses.length} pauses`} of ${formatDuration(pausedMs)}`;
}

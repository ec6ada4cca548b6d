/** Provides arithmetic on time intervals. */

export interface TimeInterval {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Returns the total time that the intervals cover. Overlapping time counts only once. */
export function sumCoveredTimeMs(intervals: readonly TimeInterval[]): number {
  return mergeIntervals(intervals).reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
}

/** Merges overlapping or adjacent intervals and sorts the result. */
export function mergeIntervals(intervals: readonly TimeInterval[]): readonly TimeInterval[] {
  const result: TimeInterval[] = [];
  for (const next of [...intervals].sort((a, b) => a.fromMs - b.fromMs)) {
    const last = result.at(-1);
    if (last === undefined || next.fromMs > last.toMs) result.push(next);
    else result[result.length - 1] = { fromMs: last.fromMs, toMs: Math.max(last.toMs, next.toMs) };
  }
  return result;
}

/** Returns the parts of `within` that no interval covers. */
export function findIntervalGaps(intervals: readonly TimeInterval[], within: TimeInterval): readonly TimeInterval[] {
  const free: TimeInterval[] = [];
  let at = within.fromMs;
  for (const { fromMs, toMs } of mergeIntervals(intervals)) {
    if (fromMs > at) free.push({ fromMs: at, toMs: Math.min(fromMs, within.toMs) });
    at = Math.max(at, toMs);
  }
  if (at < within.toMs) free.push({ fromMs: at, toMs: within.toMs });
  return free.filter(({ fromMs, toMs }) => toMs > fromMs);
}

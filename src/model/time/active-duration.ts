/** Durations without the time of pauses. */
import { formatDuration } from '../text/format.ts';

export interface TimeInterval {
  readonly startedAtMs: number;
  /** Missing while it lasts. */
  readonly endedAtMs?: number;
}

/** @param pauses in their order @returns what is left of the time between the two moments */
export function listActiveIntervals(
  fromMs: number,
  toMs: number,
  pauses: readonly TimeInterval[],
): readonly (readonly [fromMs: number, toMs: number])[] {
  const left: (readonly [number, number])[] = [];
  let from = fromMs;
  for (const { startedAtMs, endedAtMs = Number.POSITIVE_INFINITY } of pauses) {
    if (endedAtMs <= from || startedAtMs >= toMs) continue;
    if (startedAtMs > from) left.push([from, startedAtMs]);
    from = endedAtMs;
  }
  return from < toMs ? [...left, [from, toMs]] : left;
}

export function getActiveDurationMs(fromMs: number, toMs: number, pauses: readonly TimeInterval[]): number {
  return listActiveIntervals(fromMs, toMs, pauses).reduce((sum, [from, to]) => sum + to - from, 0);
}

/** `19 min 28 s`, or `19 min 28 s, not counting 2 pauses of 8 h 1 min`. */
export function formatActiveDuration(fromMs: number, toMs: number, pauses: readonly TimeInterval[]): string {
  const ms = getActiveDurationMs(fromMs, toMs, pauses);
  const pausedMs = toMs - fromMs - ms;
  if (pausedMs < 1000) return formatDuration(ms);
  return `${formatDuration(ms)}, not counting ${pauses.length === 1 ? 'a pause' : `${pauses.length} pauses`} of ${formatDuration(pausedMs)}`;
}

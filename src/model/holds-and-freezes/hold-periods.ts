/** The rules for the periods of a hold, which are the same for a machine, the cluster and a schedule. */

export interface Period {
  readonly fromMs: number;
  /** It is missing or infinite if the hold lasts until it is released. */
  readonly untilMs?: number | undefined;
}

export interface DividedPeriods<One extends Period> {
  readonly kept: readonly One[];
  readonly removed: readonly One[];
}

export function includesTime({ fromMs, untilMs = Infinity }: Period, atMs: number): boolean {
  return fromMs <= atMs && atMs < untilMs;
}

/**
 * Divides periods into those that a change keeps and those that it removes. A new hold replaces the one in force or, if it begins later, the
 * later ones that it overlaps. A release removes the hold in force or, if there is none, all later ones.
 */
export function dividePeriods<One extends Period>(
  periods: readonly One[],
  change: Partial<Period> | 'release',
  nowMs: number,
): DividedPeriods<One> {
  const isKept = ({ fromMs, untilMs = Infinity }: Period): boolean => {
    if (change === 'release') return fromMs > nowMs && periods.some((period) => includesTime(period, nowMs));
    if (change.fromMs === undefined || change.fromMs <= nowMs) return fromMs > nowMs;
    return fromMs <= nowMs ? untilMs > nowMs : untilMs <= change.fromMs || fromMs >= (change.untilMs ?? Infinity);
  };
  return { kept: periods.filter(isKept), removed: periods.filter((period) => !isKept(period)) };
}

/** Introduces the command that releases a new hold. `unhold` cannot single out one planned hold among others. */
export function describeRelease({ fromMs }: Partial<Period>, kept: readonly Period[], nowMs: number): string {
  if (fromMs === undefined || fromMs <= nowMs || kept.length === 0) return 'Release it with';
  return kept.some((period) => includesTime(period, nowMs))
    ? 'Once the current hold is over, release all planned holds with'
    : 'Release all planned holds with';
}

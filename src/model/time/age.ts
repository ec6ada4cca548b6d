/** Measures how much real time has passed since a time in a run's journal, although the wall clock may have been changed in between. */

export interface Timeline {
  /** The current time on the wall clock. */
  readonly nowMs: number;
  /** The changes of the wall clock since the run began, oldest first. */
  readonly clockChanges: readonly ClockChange[];
}

export interface ClockChange {
  /** The last time that the journal recorded before the change. */
  readonly lastBeforeMs: number;
  /** How far the clock was moved. It is negative if the clock was set back. */
  readonly jumpMs: number;
}

export interface Age {
  /** The best estimate of the real time that has passed. It is never negative. */
  readonly ms: number;
  /** False if the real age may differ from `ms`. Nothing irreversible may then depend on it. */
  readonly isCertain: boolean;
}

/** @param journalTimeMs - A time that the run's state holds, such as the start of a step. */
export function measureAge({ nowMs, clockChanges }: Timeline, journalTimeMs: number): Age {
  const later = clockChanges.filter(({ lastBeforeMs }) => lastBeforeMs >= journalTimeMs);
  const ms = later.reduce((rest, { jumpMs }) => rest - jumpMs, nowMs - journalTimeMs);
  return { ms: Math.max(0, ms), isCertain: ms >= 0 };
}

/** Decides whether the timer tries a schedule again before its next start. */
import type { RunState } from './run-state.ts';

/** Returns true if the run has ended short of its work, for a cause that may pass. */
export function leavesWorkDue({ phase, postponed }: RunState): boolean {
  return phase === 'abandoned' && postponed !== undefined;
}

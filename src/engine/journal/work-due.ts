/** Decides whether the timer tries a schedule again before its next start. */
import type { RunState } from './run-state.ts';
import { listUnpatchedMachines } from './unpatched-machines.ts';
import { findNodeLimit } from '../../model/run/node-limit.ts';

/** Returns true if the run has ended short of its work, for a cause that may pass. */
export function leavesWorkDue(state: RunState): boolean {
  if (state.phase !== 'finished') return state.phase === 'abandoned' && state.postponed !== undefined;
  return listUnpatchedMachines(state).some(({ subject, preventsSuccess }) => {
    const limit = findNodeLimit(state, subject);
    return preventsSuccess && limit !== undefined && limit.isLasting !== true;
  });
}

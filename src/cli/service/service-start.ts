/** Tells a service that has just been started from one that is still wrapping up, because neither has a running run. */
import type { RunState } from '../../engine/journal/run-state.ts';
import type { CliActions } from '../interfaces.ts';

/**
 * Returns true if the active service has not begun or resumed a run yet, and is not cancelling one.
 *
 * @param newest - The unfinished run, or else the latest one.
 */
export async function isServiceStarting(actions: CliActions, newest: RunState | undefined): Promise<boolean> {
  if (newest === undefined) return true;
  if (newest.phase === 'running' || (newest.phase === 'paused' && newest.cancelling !== undefined)) return false;
  const startMs = await actions.readServiceStartMs();
  // The start is rounded down to a second. In doubt, an earlier run must not pass for the result of this start.
  return startMs === undefined || startMs + 1000 > newest.lastAtMs;
}

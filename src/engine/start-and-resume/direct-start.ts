/**
 * Decides what a start of the unit means for which neither the timer nor a command has asked. Without schedules, it asks for a run. With
 * them, the owner has said when patching may happen, and `systemctl restart` is only the habit that follows an edit of any configuration.
 */
import { hasSchedule } from '../../config/schedules.ts';
import type { Runtime } from '../context/runtime.ts';
import { readCancelRequest } from '../requests/control-requests.ts';
import { hasRunOptions } from '../service-options/run-request.ts';
import { findRunOfStaleMarker, listUnfinishedRuns } from '../stored-runs/stored-runs.ts';
import { findRunAwaitingRollback } from './take-over.ts';

/**
 * Returns true if this start may do only what the timer would do now.
 *
 * @param hasOptions - True if the command line selects some work. That is a request, unless a paused run has left those options behind.
 */
export async function isLimitedToDueWork({ config, ports: { store } }: Runtime, hasOptions: boolean): Promise<boolean> {
  if (!hasSchedule(config) || (hasOptions && !(await hasRunOptions(store)))) return false;
  // The boot unit and a cancellation start the service in the same way, in order to complete what was interrupted.
  if ((await listUnfinishedRuns(store)).some(({ phase }) => phase !== 'paused')) return false;
  return ((await readCancelRequest(store)) ?? (await findRunOfStaleMarker(store)) ?? (await findRunAwaitingRollback(store))) === undefined;
}

/** Finds the guests that HA maintenance has left down. They have no temporary change, so a cancelled run would not list them otherwise. */
import type { RunContext } from '../../../engine/run-context.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import { formatGuestTitle, getHaServiceId } from '../../../model/guests/guest.ts';
import type { HealthProblem } from '../../../model/run/health.ts';
import { refreshClusterState } from '../discovery/refresh.ts';

export async function listFailedHaGuests(context: RunContext): Promise<readonly HealthProblem[]> {
  if (![...context.state().steps.values()].some(({ step }) => step.kind === 'maintenance-on')) return [];
  try {
    const { guests, cluster } = await refreshClusterState(context);
    return guests
      .filter(({ ha }) => ha?.crmState === 'error' && ha.requested === 'started')
      .filter((guest) => cluster.earlierHaErrors?.includes(getHaServiceId(guest)) !== true)
      .map((guest) => ({
        subject: formatGuestTitle(guest),
        problem: `the HA manager has stopped trying to start it on ${guest.node}; next: proxroll check`,
      }));
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return [{ subject: 'cluster', problem: `the HA guests could not be checked (${error.message}); next: proxroll check` }];
  }
}

/** The last admission check, for guests that have started or changed since the turn of their node was planned. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isDisruptionCovered, listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import type { Step } from '../../model/plan/step.ts';
import type { RunContext } from '../context/run-context.ts';
import { admitNodeSteps } from './admit-revision.ts';
import { listGuestsDisruptedBySteps } from './disrupted-guests.ts';

/**
 * Admits the guests that a node's step is about to interrupt. The plan is revised only if it does not name one of them, because that is
 * rare and comparing whole plans is expensive.
 *
 * @throws PauseError if the run is bound to its plan.
 */
export async function admitGuestsOfStep(step: Step, cluster: ClusterState, context: RunContext): Promise<void> {
  const { plan } = context.state();
  if (plan === undefined) return;
  const announced = plan.nodePlans.flatMap(listDisruptedGuests);
  const guests = listGuestsDisruptedBySteps([step], plan, cluster, context.runtime.config);
  if (guests.some((guest) => !isDisruptionCovered(guest, announced))) await admitNodeSteps(step.machine, [step], cluster, context);
}

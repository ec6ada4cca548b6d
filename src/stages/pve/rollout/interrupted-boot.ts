/** Finds out whether a node has booted during a step that was interrupted. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { Step } from '../../../model/plan/step.ts';

/** Returns `undefined` if the node's boot ID could not be read, which is no sign of a reboot. */
export function hasBootedSinceStepStart(step: Step, cluster: ClusterState, context: RunContext): boolean | undefined {
  const state = context.state().steps.get(step.id);
  const before = state?.status === 'in-flight' ? state.remembered['bootId'] : undefined;
  if (before === undefined) return false;
  const { host } = getNodeOrThrow(cluster, step.machine);
  return host.answered && host.facts.bootId.known ? host.facts.bootId.value !== before : undefined;
}

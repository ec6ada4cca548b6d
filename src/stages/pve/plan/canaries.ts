/** Plans where and when the canary guests are restarted. */
import type { Config } from '../../../config/schema.ts';
import {
  formatPackageVersions,
  listAwaitedUpdates,
  listCanaryTrials,
  type CanaryTrial,
  type CanaryTurn,
} from '../../../gates/canaries/canaries.ts';
import { isSameVersion } from '../../../gates/canaries/canary-results.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import type { CanaryStep } from '../../../model/plan/step.ts';
import { getDrainScope } from '../../../model/plan/drain-scope.ts';

type PendingTurn = Pick<CanaryTurn, 'node' | 'set'>;
type Turn = Pick<NodePlan, 'node' | 'set' | 'steps'>;

/** @param turns - The turns of the run, with the packages that they install. */
function listTrials(turn: Turn, turns: readonly PendingTurn[], cluster: ClusterState, config: Config): readonly CanaryTrial[] {
  const { node, set, steps } = turn;
  const awaited = listAwaitedUpdates(node, turns, cluster);
  return listCanaryTrials({ node, set, drainScope: getDrainScope(steps), awaited }, cluster, config);
}

function buildIdleTurn(node: string): Turn {
  return { node, set: emptyPackageSet, steps: [] };
}

export function listPendingTurns({ nodes }: Pick<ClusterState, 'nodes'>): readonly PendingTurn[] {
  return nodes.flatMap(({ name, host }) =>
    host.answered && host.facts.pending.known ? [{ node: name, set: host.facts.pending.value }] : [],
  );
}

/** Returns true if a canary on this node can try a version that the node already has, and that is pending on another. */
export function canTryInstalledVersions(node: string, cluster: ClusterState, config: Config): boolean {
  return listTrials(buildIdleTurn(node), listPendingTurns(cluster), cluster, config).length > 0;
}

/**
 * Chooses the nodes that get a turn only for their canaries, because they already have a version that no planned node can try in time.
 *
 * @param idle - The nodes of the run that have nothing else to do.
 */
export function chooseCanaryOnlyNodes(
  idle: readonly string[],
  nodePlans: readonly NodePlan[],
  cluster: ClusterState,
  config: Config,
): readonly string[] {
  const early = nodePlans.filter(({ node }) => node !== cluster.ownNode || nodePlans.length === 1);
  const planned = early.flatMap((nodePlan) => planCanarySteps(nodePlan, nodePlans, cluster, config));
  const chosen: string[] = [];
  for (const node of idle) {
    const steps = planCanarySteps(buildIdleTurn(node), nodePlans, cluster, config).filter((step) => !isCoveredBy(step, planned));
    planned.push(...steps);
    if (steps.length > 0) chosen.push(node);
  }
  return chosen;
}

function isCoveredBy({ canary, updates }: CanaryStep, others: readonly CanaryStep[]): boolean {
  return updates.every((update) =>
    others.some((step) => step.canary.kind === canary.kind && step.updates.some((one) => isSameVersion(one, update))),
  );
}

/** Moves the nodes with canaries to the front, except the node that runs proxroll, which stays last. */
export function putCanaryNodesFirst(nodePlans: readonly NodePlan[], cluster: ClusterState, config: Config): readonly NodePlan[] {
  const countKinds = (nodePlan: NodePlan) =>
    nodePlan.node === cluster.ownNode ? 0 : new Set(listTrials(nodePlan, nodePlans, cluster, config).map(({ guest }) => guest.kind)).size;
  return [...nodePlans].sort((a, b) => countKinds(b) - countKinds(a));
}

/** Adds the restart of canaries to the first node that can try each update. */
export function addCanarySteps(nodePlans: readonly NodePlan[], cluster: ClusterState, config: Config): readonly NodePlan[] {
  const earlier: CanaryStep[] = [];
  return nodePlans.map((nodePlan) => {
    const steps = planCanarySteps(nodePlan, nodePlans, cluster, config).filter((step) => !isCoveredBy(step, earlier));
    earlier.push(...steps);
    return withCanarySteps(nodePlan, steps);
  });
}

export function planCanarySteps(turn: Turn, turns: readonly PendingTurn[], cluster: ClusterState, config: Config): readonly CanaryStep[] {
  return listTrials(turn, turns, cluster, config).map(({ guest, updates }) =>
    buildCanaryStep(turn.node, { vmid: guest.vmid, kind: guest.kind, title: formatGuestTitle(guest) }, updates),
  );
}

export function buildCanaryStep(node: string, canary: CanaryStep['canary'], updates: CanaryStep['updates']): CanaryStep {
  const why = `${canary.title} tries ${formatPackageVersions(updates)}`;
  return { id: `pve/${node}/canary-${canary.vmid}`, kind: 'canary', machine: node, why, canary, updates };
}

export function withCanarySteps(nodePlan: NodePlan, steps: readonly CanaryStep[]): NodePlan {
  return steps.length === 0 ? nodePlan : { ...nodePlan, steps: [...nodePlan.steps, ...steps] };
}

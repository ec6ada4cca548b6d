/** Decides at the start of a node's turn which canaries it restarts. */
import { getAdmittedPlan } from '../../../engine/approval/admit-revision.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { recordGuestHealthBaselines } from '../../../engine/health/recovery-gate.ts';
import { applyAcceptances, listAcceptableFindings } from '../../../gates/admission/acceptable-findings.ts';
import { listCanaries, listUpdatesToTryOnNode } from '../../../gates/canaries/canaries.ts';
import { filterUpdatesToTry, listUpdates } from '../../../gates/canaries/canary-results.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { guestKinds } from '../../../model/packages/guest-runtime.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import { listCanarySteps, type CanaryStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listAcceptedIds } from '../../../model/run/acceptance.ts';
import { isBlockingFinding } from '../../../model/run/finding.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { describeMissingCanary, filterCanariesOfKind } from '../preflight-checks/guests/canaries.ts';
import { buildCanaryStep, listPendingTurns, planCanarySteps, withCanarySteps } from '../plan/canaries.ts';
import { isCanaryAccepted } from '../steps/verify/canary-pauses.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * Adds the canaries to a node's fresh plan. A canary in the run's plan stays, because a drain before a pause may have moved it.
 *
 * @throws PauseError if the node would get an update that no canary has tried or is going to try.
 */
export function addCanariesToTurn(fresh: NodePlan, cluster: ClusterState, context: RunContext): NodePlan {
  const later = listLaterNodePlans(fresh.node, context);
  const pending = listPendingTurns(cluster).filter(({ node }) => later.some((other) => other.node === node));
  const present = planCanarySteps(fresh, pending, cluster, context.runtime.config);
  const planned = listStepsStillDue(fresh, cluster, context).filter(({ id }) => present.every((step) => step.id !== id));
  const steps = [...present, ...planned].sort((a, b) => a.canary.vmid - b.canary.vmid);
  assertUpdatesAreTried(fresh, steps, cluster, context);
  return withCanarySteps(fresh, steps);
}

/** Returns true if the run's plan has a canary on this node that has yet to try a version which the node already has. */
export function isCanaryStillDue(node: string, cluster: ClusterState, context: RunContext): boolean {
  return listStepsStillDue({ node, set: emptyPackageSet }, cluster, context).length > 0;
}

function listStepsStillDue(
  { node, set }: Pick<NodePlan, 'node' | 'set'>,
  cluster: ClusterState,
  context: RunContext,
): readonly CanaryStep[] {
  return listPlannedCanarySteps(node, context).flatMap(({ canary, updates: awaited }) => {
    const updates = listUpdatesToTryOnNode(canary.kind, { node, set, awaited }, cluster);
    return canary.vmid in context.runtime.config.guests.canaries && updates.length > 0 ? [buildCanaryStep(node, canary, updates)] : [];
  });
}

function listLaterNodePlans(node: string, context: RunContext): readonly NodePlan[] {
  const { nodesDone } = context.state();
  return getAdmittedPlan(context).nodePlans.filter(
    (other) => other.node !== node && !nodesDone.some((done) => done.machine === other.node),
  );
}

export function listPlannedCanarySteps(node: string, context: RunContext): readonly CanaryStep[] {
  return listCanarySteps(getAdmittedPlan(context).nodePlans.find((nodePlan) => nodePlan.node === node)?.steps ?? []);
}

/** Records which probes the node's canaries pass before its upgrade. */
export async function probeCanaries({ node, steps }: NodePlan, cluster: ClusterState, context: RunContext): Promise<void> {
  const vmids = listCanarySteps(steps).map(({ canary }) => canary.vmid);
  const guests = valueOrDefault(cluster.guests, []).filter(({ vmid }) => vmids.includes(vmid));
  if (guests.length > 0) await recordGuestHealthBaselines(node, guests, context);
}

/** The run may have given up on the canary's node, or the update may be newer than the plan. */
function assertUpdatesAreTried({ node, set }: NodePlan, own: readonly CanaryStep[], cluster: ClusterState, context: RunContext): void {
  const state = context.state();
  const later = listCanarySteps(listLaterNodePlans(node, context).flatMap(({ steps }) => steps));
  // An operator who has let the run continue without a canary is not asked again for each node.
  const waived = listCanarySteps([...state.steps.values()].map(({ step }) => step)).filter((step) => isCanaryAccepted(step, context));
  const coming = [...own, ...later, ...waived];
  const findings = guestKinds.flatMap((kind) => {
    const updates = filterUpdatesToTry(kind, listUpdates(set), cluster);
    const canaries = filterCanariesOfKind(kind, listCanaries(cluster, context.runtime.config));
    if (updates.length === 0 || canaries.length === 0 || coming.some(({ canary }) => canary.kind === kind)) return [];
    return [{ check: 'canaries', ...describeMissingCanary({ kind, updates, nodes: [node] }, canaries, cluster, context.runtime.config) }];
  });
  const open = applyAcceptances(findings, listAcceptedIds(state), 'resume').filter(isBlockingFinding);
  const [first] = open;
  if (first === undefined) return;
  const { headline, evidence, advice } = first;
  throw new PauseError('check.blocked', {
    headline,
    evidence,
    advice: rich`${advice}; then: ${cmd`proxroll resume`}`,
    acceptable: listAcceptableFindings(open),
  });
}

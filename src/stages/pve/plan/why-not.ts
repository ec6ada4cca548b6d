/** Explains why a node is not patched or a guest is not migrated, and gives the smallest change that would fix it. */
import type { Config } from '../../../config/schema.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { findMigrationObstacles, getMigrationOptions } from '../placement/eligible-targets.ts';
import { type NodePlan, type Plan } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import {
  isHaManagedGuest,
  getGuestPolicy,
  evacuationNeedsTargetNode,
  chooseEvacuationMethod,
} from '../../../model/guest-policies/evacuation-method.ts';
import { formatBytes, gib } from '../../../model/text/format.ts';
import type { PlacementProblem } from '../placement/solver/problem.ts';
import { solvePlacement } from '../placement/solver/solve.ts';
import { canEvacuateWithPolicy, listFeasibleGuestPolicies } from '../placement/policy-feasibility.ts';
import { searchMovesForNodePlans } from './guest-moves.ts';
import { getDrainScope } from '../../../model/plan/drain-scope.ts';
import { orderNodesByVersions } from './version-order.ts';
import { formatSkipReason } from '../../../model/plan/skip-causes.ts';
import { joinText, rich, type RichText } from '../../../model/text/rich-text.ts';

export interface SkippedNodeOrGuestExplanation {
  /** The node or guest that the reason is about. */
  readonly subject: string;
  readonly why: RichText;
  /** The change that would remove the obstacle, or an empty string if no change is needed. */
  readonly remedy: RichText;
}

export interface PlanWithFindings {
  readonly cluster: ClusterState;
  readonly findings: readonly Finding[];
  readonly plan: Plan;
}

/**
 * Explains why a node would not be patched or a guest would not be migrated.
 *
 * @param target A node's name or a VMID, or `undefined` for everything.
 * @returns `undefined` if there is no such node or guest.
 */
export function explainSkippedNodesAndGuests(
  target: string | undefined,
  checked: PlanWithFindings,
  config: Config,
): readonly SkippedNodeOrGuestExplanation[] | undefined {
  const { cluster } = checked;
  if (target === undefined)
    return [
      ...checked.findings.filter(isBlockingFinding).map((finding) => explainFinding(finding, checked, config)),
      ...explainSkippedMachines(checked.plan),
    ];
  if (cluster.nodes.some((node) => node.name === target)) return explainNode(target, checked, config);
  const guests = cluster.guests.known ? cluster.guests.value : [];
  const guest = guests.find(({ vmid }) => String(vmid) === target);
  return guest === undefined ? undefined : explainGuest(guest, checked, config);
}

export function listNodeBlockers(node: string, cluster: ClusterState, findings: readonly Finding[]): readonly Finding[] {
  const titles = cluster.guests.known ? cluster.guests.value.filter((guest) => guest.node === node).map(formatGuestTitle) : [];
  return findings.filter((finding) => isBlockingFinding(finding) && [node, 'cluster', ...titles].includes(finding.subject));
}

function explainNode(node: string, checked: PlanWithFindings, config: Config): readonly SkippedNodeOrGuestExplanation[] {
  const { cluster, findings, plan } = checked;
  const blockers = listNodeBlockers(node, cluster, findings);
  return [
    ...explainSkippedMachines(plan).filter(({ subject }) => subject === node),
    ...blockers.map((finding) => explainFinding(finding, checked, config)),
  ];
}

function explainGuest(guest: GuestFacts, checked: PlanWithFindings, config: Config): readonly SkippedNodeOrGuestExplanation[] {
  const { findings, plan } = checked;
  const title = formatGuestTitle(guest);
  const guestBlockers = findings
    .filter((finding) => isBlockingFinding(finding) && finding.subject === title)
    .map((finding) => explainFinding(finding, checked, config));
  const nodePlan = plan.nodePlans.find(({ node }) => node === guest.node);
  const memory = findings.filter((finding) => finding.check === 'memory' && finding.subject === guest.node && isBlockingFinding(finding));
  return [
    ...explainSkippedMachines(plan).filter(({ subject }) => subject === title),
    ...guestBlockers,
    ...memory.map((finding) => explainFinding(finding, checked, config)),
    ...explainWhyGuestStays(guest, title, nodePlan, checked, config),
  ];
}

/** Explains why a guest stays on its node even without a blocking finding, and which nodes cannot accept it. */
function explainWhyGuestStays(
  guest: GuestFacts,
  title: string,
  nodePlan: NodePlan | undefined,
  { cluster, plan }: PlanWithFindings,
  config: Config,
): readonly SkippedNodeOrGuestExplanation[] {
  if (!mayGuestBeRunning(guest)) return [{ subject: title, why: `it is not running, so it stays on ${guest.node}`, remedy: '' }];
  if (nodePlan === undefined) {
    const left = plan.skippedMachines.find(({ subject }) => subject === guest.node);
    return [
      {
        subject: title,
        why: rich`the guest is not migrated, because ${guest.node} is skipped: ${left === undefined ? 'the node is not part of the plan' : formatSkipReason(left)}`,
        remedy: '',
      },
    ];
  }
  if (getDrainScope(nodePlan.steps) === 'ha' && !isHaManagedGuest(guest, cluster))
    return [{ subject: title, why: `only HA guests leave ${guest.node} for this update`, remedy: '' }];
  const method = chooseEvacuationMethod(guest, cluster, config);
  if (!evacuationNeedsTargetNode(method)) {
    const cannotMove = cluster.shutdownFallbacks?.[guest.vmid];
    const why = `its policy is ${getGuestPolicy(guest, config)}${cannotMove === undefined ? '' : `, and it cannot move: ${cannotMove}`}`;
    return [{ subject: title, why, remedy: suggestMigrationPolicy(guest, cluster, config) }];
  }
  const options = getMigrationOptions(guest, cluster, config);
  const planned = orderNodesByVersions(plan.nodePlans, cluster, config).cluster;
  return cluster.nodes
    .filter((node) => node.name !== guest.node)
    .flatMap((node): readonly SkippedNodeOrGuestExplanation[] => {
      const targetObstacles = findMigrationObstacles(guest, node.name, planned, options);
      return targetObstacles.length === 0
        ? []
        : [{ subject: title, why: `cannot move to ${node.name}: ${targetObstacles.join('; ')}`, remedy: '' }];
    });
}

/**
 * Suggests a `guests.policy` setting that lets the guest migrate. Only a policy that works for this guest is suggested, because any other
 * policy would block the run.
 */
function suggestMigrationPolicy(guest: GuestFacts, cluster: ClusterState, config: Config): string {
  const [policy] = listFeasibleGuestPolicies(['migrate', 'migrate-with-disks', 'restart'], [guest], cluster, config);
  return policy === undefined ? '' : `guests.policy.${guest.vmid}: ${policy}`;
}

function explainFinding(finding: Finding, { plan, cluster }: PlanWithFindings, config: Config): SkippedNodeOrGuestExplanation {
  const fixes = finding.check === 'memory' ? suggestMemoryFixes(plan, cluster, config) : [];
  const evidence = finding.evidence === '' ? '' : ` (${finding.evidence})`;
  return {
    subject: finding.subject,
    why: `${finding.headline}${evidence}`,
    remedy: fixes.length === 0 ? finding.advice : joinText(fixes, ', or '),
  };
}

export function explainSkippedMachines({ skippedMachines }: Plan): readonly SkippedNodeOrGuestExplanation[] {
  return skippedMachines.map(({ subject, remedy = '', ...reason }) => ({ subject, why: formatSkipReason(reason), remedy }));
}

/** The maximum number of guests, smallest first, for which we test whether shutting the guest down would resolve a memory shortage. */
const maxGuestsTried = 40;
/** The step size used when searching for the smallest amount of memory that the administrator would have to free. */
const stepBytes = gib;
const maxStepsTried = 256;

/**
 * Finds the smallest changes that would let all nodes be drained when memory is short. Each change is verified with the solver.
 *
 * @returns Alternatives such as `free 6 GiB on pve2`, each sufficient on its own. The list is empty if memory is not the problem.
 */
function suggestMemoryFixes(plan: Plan, cluster: ClusterState, config: Config): readonly string[] {
  if (plan.moves === undefined || plan.moves.kind === 'planned') return [];
  const search = searchMovesForNodePlans(plan.nodePlans, cluster, config);
  if (search === undefined) return [];
  const { problem, guests } = search;
  const increase = findSmallestMemoryIncrease(problem, plan.moves.missingBytes);
  const candidate = problem.guests
    .map((guest, index) => ({ guest, index }))
    .filter(({ guest, index }) => guest.mover === 'us' && canBeShutDown(guests[index], cluster, config))
    .sort((a, b) => a.guest.bytes - b.guest.bytes || a.guest.vmid - b.guest.vmid)
    .slice(0, maxGuestsTried)
    .find(({ index }) => isSolvable(withoutGuest(index, problem)));
  const stopped = candidate === undefined ? undefined : guests[candidate.index];
  return [
    ...(increase === undefined ? [] : [`free ${formatBytes(increase.bytes)} on ${increase.node}`]),
    ...(stopped === undefined ? [] : [`allow ${formatGuestTitle(stopped)} to be stopped (guests.policy.${stopped.vmid}: shutdown)`]),
  ];
}

function canBeShutDown(guest: GuestFacts | undefined, cluster: ClusterState, config: Config): boolean {
  return guest !== undefined && canEvacuateWithPolicy('shutdown', guest, cluster, config);
}

function isSolvable(problem: PlacementProblem): boolean {
  return solvePlacement(problem).kind === 'planned';
}

/**
 * Returns a copy of the placement problem in which one guest is shut down instead of migrated. The guest's memory stays reserved on its
 * node.
 */
function withoutGuest(index: number, problem: PlacementProblem): PlacementProblem {
  const node = problem.guests[index]?.node;
  const bytes = problem.guests[index]?.bytes ?? 0;
  return {
    ...problem,
    guests: problem.guests.filter((_, other) => other !== index),
    nodes: problem.nodes.map((each, other) => (other === node ? { ...each, capacityBytes: each.capacityBytes - bytes } : each)),
  };
}

/** Finds the node on which the least memory must be freed. The search starts at the total shortage, which is a lower bound. */
function findSmallestMemoryIncrease(
  problem: PlacementProblem,
  missingBytes: number,
): { readonly node: string; readonly bytes: number } | undefined {
  const first = Math.max(1, Math.ceil(missingBytes / stepBytes));
  for (let steps = first; steps <= first + maxStepsTried; steps = steps < first + 8 ? steps + 1 : steps * 2)
    for (const [index, { name }] of problem.nodes.entries()) {
      const bytes = steps * stepBytes;
      const nodes = problem.nodes.map((each, other) => (other === index ? { ...each, capacityBytes: each.capacityBytes + bytes } : each));
      if (isSolvable({ ...problem, nodes })) return { node: name, bytes };
    }
  return undefined;
}

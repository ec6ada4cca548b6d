/**
 * Plans and runs the groups of steps ("waves") that run on several nodes in parallel, before the first node is patched and after the last.
 */
import type { Config } from '../../../config/schema.ts';
import type { ParallelStepGroupId } from '../../../model/run/event.ts';
import { isHaRebalanceEnabled } from '../clients/ha-scheduler.ts';
import { pluralize } from '../../../model/text/format.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { isEmptyPackageSet } from '../../../model/packages/package-set.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { buildNodeStepId, type Step } from '../../../model/plan/step.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { toNodeLimitEvent } from '../../../engine/context/node-limits.ts';
import { PauseError, toPauseReason } from '../../../model/run/pause.ts';
import { formatNodeRetryOption } from '../../../model/schedules/run-schedule.ts';
import { hasWave } from '../../../engine/journal/turn-waves.ts';
import { cmd } from '../../../model/text/rich-text.ts';

/**
 * Executes a group of steps in parallel. The steps are planned first, unless the journal already contains the group.
 *
 * @param replan Whether to plan the steps again even if the journal contains them.
 */
export async function runParallelStepGroup(
  name: ParallelStepGroupId,
  plan: () => readonly Step[],
  context: RunContext,
  replan = false,
): Promise<void> {
  const state = context.state();
  const previous = findJournaledGroupSteps(state, name);
  if (previous !== undefined && !replan) return executeStepsConcurrently(previous, context);
  const steps = plan();
  // Even an empty plan is journaled if it replaces unfinished steps, which would otherwise seem to be running forever.
  const hasUnfinishedSteps = previous?.some(({ id }) => state.steps.get(id)?.status !== 'done') === true;
  if (steps.length > 0 || hasUnfinishedSteps) await context.record({ type: 'steps.planned', wave: name, steps });
  await executeStepsConcurrently(steps, context);
}

/**
 * Returns the steps of a group that can still be executed, or `undefined` if the group was never planned. The unfinished steps of a node
 * are dropped when its turn ends, but they stay listed in their group.
 */
export function findJournaledGroupSteps({ waves, steps }: RunState, name: ParallelStepGroupId): readonly Step[] | undefined {
  return waves.find(({ wave }) => wave === name)?.steps.filter(({ id }) => steps.has(id));
}

/** Executes the steps in parallel. If any step fails, the first error is thrown after all steps have ended. */
export async function executeStepsConcurrently(steps: readonly Step[], context: RunContext): Promise<void> {
  const results = await Promise.allSettled(steps.map((step) => executeStep(step, context)));
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined && !(await trySkipNodesWithoutPackages(steps, results, context))) throw failed.reason;
}

/** A run of the timer skips the nodes that cannot use their repositories, if that leaves it another node or machine to patch. */
async function trySkipNodesWithoutPackages(
  steps: readonly Step[],
  results: readonly PromiseSettledResult<unknown>[],
  context: RunContext,
): Promise<boolean> {
  const { trigger, schedule, waves } = context.state();
  const limits = steps.flatMap(({ machine }, index) => {
    const result = results[index];
    const error: unknown = result?.status === 'rejected' ? result.reason : undefined;
    if (!(error instanceof PauseError) || (error.code !== 'refresh.failed' && error.code !== 'fetch.failed')) return [];
    if (hasWave({ waves }, 'before', machine)) return [];
    const { headline, evidence, advice } = toPauseReason(error.draft, cmd`proxroll run${formatNodeRetryOption(machine, schedule)}`);
    return { nodes: [machine], skips: 'node' as const, headline, evidence, advice };
  });
  const succeeded = results.filter(({ status }) => status === 'fulfilled').length;
  const { stages, config } = context.runtime;
  const hasMachines = stages.later.some((stage) => (stage.listConfiguredMachines?.(config, context.getClusterState()) ?? []).length > 0);
  if (trigger !== 'timer' || (succeeded === 0 && !hasMachines) || succeeded + limits.length < steps.length) return false;
  for (const limit of limits) await context.record(toNodeLimitEvent(limit));
  return true;
}

export function planAptRefreshSteps(cluster: ClusterState, config: Config, only: readonly string[]): readonly Step[] {
  if (config.upgrade === 'none') return [];
  return cluster.nodes
    .filter((node) => findNodeSkipReason(node, config, only) === undefined)
    .map(({ name }) => ({
      id: buildNodeStepId(name, 'refresh'),
      kind: 'refresh',
      machine: name,
      why: 'to find pending updates',
    }));
}

export function planPackageDownloadSteps(nodePlans: readonly NodePlan[]): readonly Step[] {
  return nodePlans
    .filter((nodePlan) => !isEmptyPackageSet(nodePlan.set))
    .map(({ node, set }) => ({
      id: buildNodeStepId(node, 'fetch'),
      kind: 'fetch',
      machine: node,
      why: `${pluralize(set.changes.length, 'package')}, downloaded before any node is patched`,
      ...(set.chosen === undefined ? {} : { chosen: set.chosen }),
      ...(set.isDowngrade === true ? { isDowngrade: true } : {}),
      ...(set.pins === undefined ? {} : { pins: set.pins }),
    }));
}

export function planSuspendLoadBalancerSteps(cluster: ClusterState, config: Config): readonly Step[] {
  const proxlb = cluster.nodes.filter((node) => node.host.answered && node.host.facts.proxlb.known && node.host.facts.proxlb.value);
  const managed = cluster.ha.known && cluster.ha.value.kind === 'used' && isHaRebalanceEnabled(cluster.crs);
  return [
    ...(config.deactivate_proxlb ? proxlb : []).map(({ name }): Step => {
      return {
        id: buildNodeStepId(name, 'balancer-off'),
        kind: 'balancer-off',
        machine: name,
        why: 'ProxLB would move guests at the same time',
      };
    }),
    ...(config.deactivate_rebalance && managed ? [buildHaRebalanceOffStep(cluster.ownNode)] : []),
  ];
}

function buildHaRebalanceOffStep(node: string): Step {
  return {
    id: 'pve/cluster/balancer-off',
    kind: 'balancer-off',
    balancer: 'ha-manager',
    machine: node,
    why: 'the HA manager would move guests at the same time',
  };
}

export function planResumeLoadBalancerSteps(temporaryChanges: readonly TemporaryChange[]): readonly Step[] {
  const why = 'undoing a temporary change';
  return temporaryChanges.flatMap((change): readonly Step[] => {
    if (change.kind === 'proxlb')
      return [{ id: buildNodeStepId(change.node, 'balancer-on'), kind: 'balancer-on', machine: change.node, why }];
    if (change.kind !== 'rebalance') return [];
    return [{ id: 'pve/cluster/balancer-on', kind: 'balancer-on', balancer: 'ha-manager', machine: change.node, why }];
  });
}

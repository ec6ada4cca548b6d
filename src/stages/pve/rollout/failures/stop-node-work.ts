/** Ends the timer's work on all nodes at an obstacle that appears in mid-run, so that the guests and other machines still get their turn. */
import { isNodeExcluded, withNodeLimits } from '../../../../config/node-settings.ts';
import { getInstalledPackages } from '../../../../engine/turns/machine-changes.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { getConfiguredWindowStatus } from '../../../../engine/time-budget/time-left.ts';
import { isBlockingFinding } from '../../../../model/run/finding.ts';
import { describeObstacle, type NodeLimit } from '../../../../model/run/node-limit.ts';
import { summarizeBlockers } from '../../preflight-checks/node-limits.ts';
import { runPreflightChecks } from '../../preflight-checks/preflight.ts';
import { ChecksBlockedError } from '../../steps/blocked-pause.ts';
import { undoDrain } from './limit-turn.ts';
import { describeTurnEnd } from '../../../../engine/turns/remaining-work.ts';
import type { Cause } from '../../../../model/run/cause.ts';
import type { PauseError } from '../../../../model/run/pause.ts';

/** Returns the limit on all remaining nodes, if a run without nodes could start now. */
export function findClusterLimit(error: PauseError, context: RunContext): NodeLimit | undefined {
  if (!(error instanceof ChecksBlockedError)) return undefined;
  const { config, ports } = context.runtime;
  const { run, only, targets, nodesDone, temporaryChanges } = context.state();
  if (!hasOnlyIndependentWork(context) || getConfiguredWindowStatus(config, ports.clock.now()).kind === 'closed') return undefined;
  const cluster = context.getClusterState();
  const nodes = cluster.nodes.flatMap(({ name }) => (isNodeExcluded(config, name) ? [] : name));
  const limit: NodeLimit = { nodes, skips: 'all', ...summarizeBlockers(error.blockers) };
  const scope = { when: 'start', run, only, targets, temporaryChanges, refreshed: true } as const;
  if (runPreflightChecks(cluster, withNodeLimits(config, [limit]), scope).some(isBlockingFinding)) return undefined;
  return { ...limit, nodes: nodes.filter((name) => nodesDone.every((turn) => turn.machine !== name)) };
}

/** Ceph's restarts, and machines such as the nodes' switches, must wait together with the nodes. */
function hasOnlyIndependentWork(context: RunContext): boolean {
  const { plan, nodesDone } = context.state();
  const remaining = plan?.machines?.filter(({ machine }) => nodesDone.every((turn) => turn.machine !== machine)) ?? [];
  const dependentStages = context.runtime.stages.later.flatMap(({ name, affectsNodes }) => (affectsNodes === true ? name : []));
  return (
    remaining.length > 0 &&
    remaining.every(({ stage }) => !dependentStages.includes(stage)) &&
    nodesDone.every(({ hasOutdatedCeph }) => hasOutdatedCeph !== true)
  );
}

/** As in a postponed run, an upgraded node is not verified, because the obstacle would count against it. */
export async function endStoppedTurn(node: string, limit: NodeLimit, context: RunContext): Promise<void> {
  if (context.state().nodesDone.some((turn) => turn.machine === node)) return;
  await undoDrain(node, context);
  const packages = getInstalledPackages(node, context.state()).set.changes.length;
  const cause: Cause = {
    code: 'turn.skipped',
    blocker: 'other-failures',
    headline: `${packages === 0 ? '' : 'upgraded, but not rebooted, because '}${describeObstacle(limit)}`,
    advice: limit.advice,
  };
  await context.record({ type: 'node.done', machine: node, packages, rebooted: false, ...describeTurnEnd(node, [cause], context.state()) });
}

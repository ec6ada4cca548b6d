/**
 * Finds out whether the nodes could reboot, whatever is pending today. Otherwise a freshly patched cluster would pass its checks, and the
 * timer would meet the obstacles weeks later.
 */
import { isNodeExcluded, isNodeNeverRebooted, toRebootOnlyConfig } from '../../../config/node-settings.ts';
import { listSchedules } from '../../../config/schedules.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { withPendingPackages } from '../../../model/cluster/node-versions.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { hideFollowOnFindings } from './follow-on-findings.ts';
import { checkSpaceForNextKernel } from './nodes/disk-space.ts';
import { runPreflightChecks } from './preflight.ts';
import type { RunConfig } from '../../../config/run-config.ts';

export interface RebootReadiness {
  /** The findings of today's run, and a warning for each further obstacle. */
  readonly findings: readonly Finding[];
  /** The warnings among them that would prevent a reboot. */
  readonly obstacles: readonly Finding[];
}

/** Returns `undefined` if today's plan already reboots all nodes that it may. */
export function assessRebootReadiness(
  { cluster, findings, plan }: { readonly cluster: ClusterState; readonly findings: readonly Finding[]; readonly plan: Plan },
  config: RunConfig,
): RebootReadiness | undefined {
  const nodes = listRebootableNodes(cluster, config).filter((node) => plan.targets?.nodes.includes(node) !== false);
  if (nodes.every((name) => plan.nodePlans.some(({ node, rebootReasons }) => node === name && rebootReasons.length > 0))) return undefined;
  const future = checkReboots(cluster, config, nodes);
  // A finding with an id blocks today's run, or has been accepted for it.
  const blockers = findings.filter((finding) => isBlockingFinding(finding) || finding.id !== undefined);
  const obstacles = future
    .filter((finding) => preventsReboot(finding) && !blockers.some((blocker) => hasSameTopic(blocker, finding)))
    .map((finding): Finding => ({ ...finding, severity: 'warning' }));
  const isReplaced = (finding: Finding): boolean =>
    obstacles.some((obstacle) => hasSameTopic(obstacle, finding)) &&
    !future.some((other) => other.headline === finding.headline && !preventsReboot(other));
  return { findings: [...obstacles, ...findings.filter((finding) => !isReplaced(finding))], obstacles };
}

/** Without a schedule of its own, the configuration stands for all schedules, and any of them may allow a reboot. */
function listRebootableNodes({ nodes }: ClusterState, config: RunConfig): readonly string[] {
  if (config.spec?.schedule?.stages?.includes('nodes') === false) return [];
  const configs = [config, ...(config.spec?.schedule === undefined ? listSchedules(config).map((schedule) => schedule.config) : [])];
  return nodes
    .map(({ name }) => name)
    .filter((node) => !isNodeExcluded(config, node) && configs.some((one) => !isNodeNeverRebooted(one, node)));
}

/** By the time of that reboot, the nodes have today's updates. Its usual cause is a new kernel. */
function checkReboots(today: ClusterState, config: RunConfig, only: readonly string[]): readonly Finding[] {
  const cluster = { ...today, nodes: today.nodes.map((node) => (only.includes(node.name) ? withPendingPackages(node) : node)) };
  const rebooting = { ...toRebootOnlyConfig(config), windows: [] };
  const kernelSpace = cluster.nodes.flatMap(({ name, host }) =>
    only.includes(name) && host.answered ? checkSpaceForNextKernel({ node: name, facts: host.facts }, config) : [],
  );
  return [...hideFollowOnFindings(runPreflightChecks(cluster, rebooting, { when: 'start', only }), cluster, rebooting), ...kernelSpace];
}

function preventsReboot(finding: Finding): boolean {
  return finding.leavesReboot === true || (isBlockingFinding(finding) && finding.passes !== true);
}

function hasSameTopic(a: Finding, b: Finding): boolean {
  return a.check === b.check && (a.subject === b.subject || a.headline === b.headline);
}

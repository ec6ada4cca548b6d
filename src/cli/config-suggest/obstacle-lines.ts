/**
 * Adopts those fixes of the checks that risk nothing but a guest's planned downtime. A loss of quorum, hanging guests or overcommitted
 * memory remain the owner's decision.
 */
import { parseConfigText } from '../../config/load.ts';
import type { Config } from '../../config/schema.ts';
import { isSetInConfigFile } from '../../config/source.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { getGuestPolicySelector } from '../../model/guest-policies/evacuation-method.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { isBlockingFinding, type Finding, type SuggestedFix } from '../../model/run/finding.ts';
import { assessRebootReadiness } from '../../stages/pve/preflight-checks/reboot-readiness.ts';
import { findNodeSkipReason } from '../../stages/pve/plan/skipped-nodes.ts';
import { isNodeExcluded } from '../../config/node-settings.ts';
import { pveStage } from '../../stages/pve/stage.ts';
import type { SiteFacts } from './snapshot-or-backup.ts';
import { formatComment } from './yaml-text.ts';

/** Lists the lasting findings that prevent a run or a later reboot. */
export function listObstacles(cluster: ClusterState, written: Config): readonly Finding[] {
  const config = { ...written, windows: [] };
  const findings = pveStage.check(cluster, config, { only: [] });
  const reboot = assessRebootReadiness({ cluster, findings, plan: pveStage.plan(cluster, config, []) }, config);
  return [...findings.filter(isBlockingFinding), ...(reboot?.obstacles ?? [])].filter(({ passes }) => passes !== true);
}

/** Returns the lines against one obstacle, because they may change the fixes of the others. Each call sets a key that was unset. */
export function suggestAgainstObstacle(
  obstacles: readonly Finding[],
  cluster: ClusterState,
  config: Config,
): readonly string[] | undefined {
  return suggestPausingBalancer(obstacles, cluster, config) ?? suggestOwnPolicies(obstacles, cluster, config);
}

export function hasActiveBalancer({ cluster, config }: Pick<SiteFacts, 'cluster' | 'config'>): boolean {
  return suggestPausingBalancer(listObstacles(cluster, config), cluster, config) !== undefined;
}

function suggestPausingBalancer(obstacles: readonly Finding[], cluster: ClusterState, config: Config): readonly string[] | undefined {
  const count = (findings: readonly Finding[]): number => findings.filter(({ check }) => check === 'proxlb').length;
  if (count(obstacles) === 0) return undefined;
  const key = (['deactivate_proxlb', 'deactivate_rebalance'] as const).find(
    (one) => !isSetInConfigFile(config, [one]) && count(listObstacles(cluster, { ...config, [one]: true })) < count(obstacles),
  );
  return key && ['# Your load balancer is turned off during a run, because it would move guests.', `${key}: true`];
}

function suggestOwnPolicies(obstacles: readonly Finding[], cluster: ClusterState, config: Config): readonly string[] | undefined {
  // A node that is down or on hold today is no reason for a lasting policy.
  const lacksNode = cluster.nodes.some(
    (node) => !isNodeExcluded(config, node.name) && (!node.host.answered || findNodeSkipReason(node, config, []) !== undefined),
  );
  if (lacksNode || config.guests.policy['all'] !== 'migrate-or-shutdown') return undefined;
  const undecided = valueOrDefault(cluster.guests, []).filter((guest) => getGuestPolicySelector(guest, config) === 'all');
  const isAdoptable = ({ lines = [] }: SuggestedFix): boolean => {
    const loaded = parseConfigText(lines.join('\n'), '');
    const policies = 'config' in loaded ? Object.entries(loaded.config.guests.policy) : [];
    const safe = policies.filter(([key, policy]) => policy !== 'leave' && undecided.some(({ vmid }) => `${vmid}` === key));
    return lines.length > 0 && safe.length === lines.length;
  };
  return obstacles.flatMap(({ headline, fixes = [] }) =>
    fixes.filter(isAdoptable).map(({ lines = [] }) => [...formatComment(`Needed because ${headline}.`), ...lines]),
  )[0];
}

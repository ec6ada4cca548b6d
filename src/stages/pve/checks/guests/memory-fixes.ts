/** Suggests how to resolve a shortage of memory. A setting is suggested only if the guests would really fit with it. */
import type { Config } from '../../../../config/schema.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { withVmMemorySetting } from '../../../../model/guests/guest.ts';
import type { MigrationPlanSummary } from '../../../../model/plan/plan.ts';
import { mapQueryResult } from '../../../../model/query-result.ts';
import type { SuggestedFix } from '../../../../model/run/finding.ts';
import { planNodeEvacuation } from '../../plan/guest-moves.ts';
import { buildClusterPlan } from '../../plan/plan.ts';
import type { PreflightContext } from '../check-context.ts';
import { buildSettingFix } from '../setting-fix.ts';

/** Plans the guest migrations to check: those of the whole run at its start, or later only those of the next node to be patched. */
export function planCheckedMoves({
  cluster,
  config,
  scope,
}: Pick<PreflightContext, 'cluster' | 'config' | 'scope'>): MigrationPlanSummary | undefined {
  return scope.when === 'start'
    ? buildClusterPlan(cluster, config, scope.only ?? []).moves
    : planNodeEvacuation(scope.node, cluster, config);
}

/**
 * Suggests memory settings with which the guests would fit on the other nodes. Each setting is tested by planning all migrations again, so
 * call this function only after the normal planning has failed.
 */
export function suggestMemorySettings({ cluster, config, scope }: PreflightContext): readonly SuggestedFix[] {
  const fits = (otherCluster: ClusterState, otherConfig: Config) =>
    (planCheckedMoves({ cluster: otherCluster, config: otherConfig, scope })?.kind ?? 'planned') === 'planned';
  const sizedByUsage = { ...cluster, guests: mapQueryResult(cluster.guests, (guests) => withVmMemorySetting(guests, 'used')) };
  const withoutReserve = { ...config, limits: { ...config.limits, memory_reserve_percent: 0 } };
  const byUsage = 'plan with the memory that VMs actually use (for a single VM, lower its balloon value instead)';
  return [
    ...(config.vm_memory !== 'used' && fits(sizedByUsage, config) ? [buildSettingFix(config, byUsage, ['vm_memory'], 'used')] : []),
    ...(config.limits.memory_reserve_percent > 0 && fits(cluster, withoutReserve)
      ? [buildSettingFix(config, 'let the guests use the memory reserve of the nodes', ['limits', 'memory_reserve_percent'], '0')]
      : []),
  ];
}

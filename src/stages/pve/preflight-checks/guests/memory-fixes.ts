/** Suggests how to resolve a shortage of memory. A fix is suggested only if the guests would really fit with it. */
import type { Config } from '../../../../config/schema.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { suggestReleasingHold } from '../../placement/held-nodes.ts';
import { formatGuestTitle, getRequiredMemoryBytes, withVmMemorySetting, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { MigrationPlanSummary } from '../../../../model/plan/plan.ts';
import { mapQueryResult, valueOrDefault } from '../../../../model/query-result.ts';
import type { SuggestedFix } from '../../../../model/run/finding.ts';
import { formatShortList } from '../../../../model/text/format.ts';
import { isBasicHaScheduler } from '../../placement/ha-scheduler-kind.ts';
import { canEvacuateWithPolicy } from '../../placement/policy-feasibility.ts';
import { planNodeEvacuation } from '../../plan/guest-moves.ts';
import { buildClusterPlan } from '../../plan/plan.ts';
import type { PreflightContext } from '../check-context.ts';
import { buildSettingFix } from '../setting-fix.ts';
import { listGuestsToMigrate } from './placement.ts';
import { buildGuestPolicyFix, withGuestPolicy } from './policy-fixes.ts';

/** Plans the guest migrations to check: those of the whole run at its start, or later only those of the next node to be patched. */
export function planCheckedMoves({
  cluster,
  config,
  scope,
  predictDrainScope,
}: Pick<PreflightContext, 'cluster' | 'config' | 'scope' | 'predictDrainScope'>): MigrationPlanSummary | undefined {
  return scope.when === 'start'
    ? buildClusterPlan(cluster, config, scope.only ?? []).moves
    : planNodeEvacuation(scope.node, cluster, config, predictDrainScope(scope.node));
}

/**
 * Suggests the release of a hold, and memory settings, with which the guests would fit on the other nodes. Each setting is tested by planning all migrations again, so
 * call this function only after the normal planning has failed.
 */
export function suggestMemorySettings({ cluster, config, scope, predictDrainScope }: PreflightContext): readonly SuggestedFix[] {
  const fits = (otherCluster: ClusterState, otherConfig: Config) =>
    (planCheckedMoves({ cluster: otherCluster, config: otherConfig, scope, predictDrainScope })?.kind ?? 'planned') === 'planned';
  const sizedByUsage = { ...cluster, guests: mapQueryResult(cluster.guests, (guests) => withVmMemorySetting(guests, 'used')) };
  const withoutReserve = { ...config, limits: { ...config.limits, memory_reserve_percent: 0 } };
  const byUsage = 'plan with the memory that VMs actually use (for a single VM, lower its balloon value instead)';
  const release = suggestReleasingHold(cluster, (released) => fits(released, config));
  return [
    ...(release === undefined ? [] : [{ how: release }]),
    ...(config.vm_memory !== 'used' && fits(sizedByUsage, config) ? [buildSettingFix(config, byUsage, ['vm_memory'], 'used')] : []),
    ...(config.limits.memory_reserve_percent > 0 && fits(cluster, withoutReserve)
      ? [buildSettingFix(config, 'let the guests use the memory reserve of the nodes', ['limits', 'memory_reserve_percent'], '0')]
      : []),
  ];
}

/** Suggests an HA scheduler that considers memory, if the HA manager would then pick nodes on which all guests fit. */
export function suggestHaScheduler(context: PreflightContext): readonly SuggestedFix[] {
  const { cluster } = context;
  if (!isBasicHaScheduler(cluster.crs)) return [];
  const moves = planCheckedMoves({ ...context, cluster: { ...cluster, crs: 'ha=static' } });
  return moves?.kind === 'planned' ? [{ how: 'make the HA manager consider memory (crs: ha=static in datacenter.cfg)' }] : [];
}

/**
 * Suggests the `shutdown` policy for enough guests of a node that the others fit.
 *
 * @param unplaced The titles of the guests that fit nowhere. They are tried first, and then ever more of the largest other guests.
 * @param planMoves Plans the migrations under another configuration.
 */
export function suggestShutdownsForMemory(
  node: string,
  unplaced: readonly string[],
  planMoves: (config: Config) => MigrationPlanSummary | undefined,
  context: PreflightContext,
): readonly SuggestedFix[] {
  const { cluster, config } = context;
  const isUnplaced = (guest: GuestFacts): boolean => unplaced.includes(formatGuestTitle(guest));
  const getBytes = (guest: GuestFacts): number => valueOrDefault(getRequiredMemoryBytes(guest), 0);
  const candidates = listGuestsToMigrate(node, context)
    .filter((guest) => canEvacuateWithPolicy('shutdown', guest, cluster, config))
    .sort((a, b) => Number(isUnplaced(b)) - Number(isUnplaced(a)) || getBytes(b) - getBytes(a));
  // The step grows with the count, because each attempt plans the migrations again.
  for (let count = Math.max(1, candidates.filter(isUnplaced).length); candidates.length > 0; count += Math.ceil(count / 4)) {
    const guests = candidates.slice(0, count).sort((a, b) => a.vmid - b.vmid);
    const moves = planMoves(withGuestPolicy(config, guests, 'shutdown'));
    if (moves === undefined || moves.kind === 'planned' || moves.node !== node) {
      const how = `let proxroll shut down ${formatShortList(guests.map(formatGuestTitle))} while ${node} reboots`;
      return [buildGuestPolicyFix(how, 'shutdown', guests, context)];
    }
    if (count >= candidates.length) break;
  }
  return [];
}

/** Decides which guests leave a node before its upgrade, and explains a drain without a reboot. */
import type { Config } from '../../../config/schema.ts';
import { isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { isRepairedOutsideCluster } from '../../../gates/repair.ts';
import { isHaMaintenanceRequested, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestDisruptingUpgrades, listHaRestartingUpgrades, type DrainScope } from '../../../model/plan/drain-scope.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { rebootsNodeForFixes } from '../../../config/fix-restarts.ts';
import { getHostFacts, isHaInUse, listActiveGuests } from '../discovery/node-selectors.ts';
import { isRebootCertain } from './required-reboot.ts';

type DrainSetting = Config['drain'];

interface PlannedUpgrade {
  readonly node: string;
  readonly set: PackageSet;
  readonly reboots: boolean;
  /** Treats the node as if it ran HA guests. */
  readonly expectsHaGuests?: boolean;
}

export function chooseDrainScope(upgrade: PlannedUpgrade, cluster: ClusterState, config: Config): DrainScope {
  const { node, set, reboots, expectsHaGuests = false } = upgrade;
  if (config.rollback !== undefined && isRepairedOutsideCluster(cluster, config.rollback.node, config.rollback)) return 'none';
  // No guest leaves early for a reboot that the upgrade may show to be needless. A drain that happens anyway empties the node for it.
  const isInDoubt = reboots && rebootsNodeForFixes(config, node) && !isRebootCertain(node, getHostFacts(cluster, node), set, config);
  if (isInDoubt && chooseDrainScope({ ...upgrade, reboots: false }, cluster, config) === 'none') return 'none';
  if (reboots) return config.drain !== 'when-rebooting' || isEmptyPackageSet(set) ? 'all' : 'none';
  if (cluster.membership.kind === 'lone' || isEmptyPackageSet(set) || config.drain === 'when-rebooting') return 'none';
  if (config.drain === 'always' || listGuestDisruptingUpgrades(set).length > 0) return 'all';
  return listHaRestartingUpgrades(set).length > 0 && isHaInUse(cluster) && (expectsHaGuests || hasHaWork(node, cluster)) ? 'ha' : 'none';
}

/**
 * Returns whether an HA guest runs on the node, is about to start there or is migrating to it. A node in maintenance counts too, because a
 * paused run has begun to drain it.
 */
function hasHaWork(node: string, cluster: ClusterState): boolean {
  const { ha } = cluster;
  if (!ha.known || ha.value.kind === 'unused') return false;
  const hasActiveService = ha.value.services.some(
    (service) => (service.node === node || service.target === node) && service.requested === 'started' && service.state !== 'error',
  );
  const hasRunningGuest = listActiveGuests(cluster, node).some((guest) => guest.ha !== undefined);
  return hasActiveService || hasRunningGuest || isHaMaintenanceRequested(node, cluster);
}

export function describeDrainReason(set: PackageSet, cluster: ClusterState, setting: DrainSetting): string {
  if (setting === 'always') return 'drain: always';
  const forGuests = listGuestDisruptingUpgrades(set);
  const forHa = isHaInUse(cluster) ? listHaRestartingUpgrades(set) : [];
  return [
    ...(forGuests.length === 0 && forHa.length > 0 ? [] : [`${formatShortList(forGuests) || 'packages'} would disrupt running guests`]),
    ...(forHa.length === 0 ? [] : [`${formatShortList(forHa)} would restart the node's HA services`]),
  ].join(', and ');
}

/** Returns the plan's note for a node whose HA guests all keep running on it. */
export function describeMaintenanceWithoutMoves(set: PackageSet, cluster: ClusterState, setting: DrainSetting): string {
  return `in HA maintenance for the upgrade, because ${describeDrainReason(set, cluster, setting)}`;
}

/** Returns the plan's note, which also names the setting that avoids the drain. */
export function describeDrainWithoutReboot(set: PackageSet, scope: DrainScope, cluster: ClusterState, setting: DrainSetting): string {
  if (setting === 'always') return 'emptied without a reboot, because of "drain: always"';
  const what = scope === 'ha' ? 'only HA guests leave' : 'emptied without a reboot';
  return `${what}, because ${describeDrainReason(set, cluster, setting)} ("drain: when-rebooting" leaves the guests in place)`;
}

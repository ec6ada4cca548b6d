/** Decides which guests leave a node before its upgrade, and explains a drain without a reboot. */
import type { Config } from '../../../config/schema.ts';
import { isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { isRepairedOutsideCluster } from '../../../gates/rollback/node-rollback.ts';
import { isHaMaintenanceRequested, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listGuestDisruptingUpgrades, listHaRestartingUpgrades, type DrainScope } from '../../../model/plan/drain-scope.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { rebootsNodeForFixes } from '../../../config/fix-restarts.ts';
import { getHostFacts, isHaInUse } from '../discovery/nodes/node-selectors.ts';
import { isRebootCertain } from './reboot/required-reboot.ts';
import { findNodeRollback } from '../../../model/run/run-spec.ts';
import type { RunConfig } from '../../../config/run-config.ts';

type DrainSetting = Config['drain'];

interface PlannedUpgrade {
  readonly node: string;
  readonly set: PackageSet;
  readonly reboots: boolean;
}

export function chooseDrainScope(upgrade: PlannedUpgrade, cluster: ClusterState, config: RunConfig): DrainScope {
  const { node, set, reboots } = upgrade;
  const rollback = findNodeRollback(config);
  if (rollback !== undefined && isRepairedOutsideCluster(cluster, rollback.node, rollback)) return 'none';
  // No guest leaves early for a reboot that the upgrade may show to be needless. A drain that happens anyway empties the node for it.
  const isInDoubt = reboots && rebootsNodeForFixes(config, node) && !isRebootCertain(node, getHostFacts(cluster, node), set, config);
  if (isInDoubt && chooseDrainScope({ ...upgrade, reboots: false }, cluster, config) === 'none') return 'none';
  if (reboots) return config.drain !== 'when-rebooting' || isEmptyPackageSet(set) ? 'all' : 'none';
  if (cluster.membership.kind === 'lone' || isEmptyPackageSet(set) || config.drain === 'when-rebooting') return 'none';
  if (config.drain === 'always' || listGuestDisruptingUpgrades(set).length > 0) return 'all';
  // The HA services restart under running guests. Only in maintenance, which a paused run may have left on, do they wait for an empty node.
  return listHaRestartingUpgrades(set).length > 0 && isHaInUse(cluster) && isHaMaintenanceRequested(node, cluster) ? 'ha' : 'none';
}

export function describeDrainReason(set: PackageSet, cluster: ClusterState, setting: DrainSetting): string {
  if (setting === 'always') return 'drain: always';
  const forGuests = listGuestDisruptingUpgrades(set);
  const forHa = isHaInUse(cluster) ? listHaRestartingUpgrades(set) : [];
  if (forGuests.length === 0 && forHa.length > 0) return `${formatShortList(forHa)} would restart the node's HA services`;
  return `${formatShortList(forGuests) || 'packages'} would disrupt running guests`;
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

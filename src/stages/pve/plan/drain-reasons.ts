/** Decides whether a node is drained before its upgrade, and explains a drain without a reboot. */
import type { Config } from '../../../config/schema.ts';
import { isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { isRepairedOutsideCluster } from '../../../gates/repair.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatShortList } from '../../../model/text/format.ts';
import { listDisruptivePackages } from './reboot-reasons.ts';
import { isHaInUse } from '../discovery/node-selectors.ts';

type DrainSetting = Config['drain'];

export function needsDrainBeforeUpgrade(set: PackageSet, reboots: boolean, cluster: ClusterState, config: Config): boolean {
  if (config.rollback !== undefined && isRepairedOutsideCluster(cluster, config.rollback.node, config.rollback)) return false;
  if (reboots) return config.drain !== 'when-rebooting' || isEmptyPackageSet(set);
  if (cluster.membership.kind === 'lone' || isEmptyPackageSet(set)) return false;
  if (config.drain === 'always') return true;
  return config.drain === 'auto' && listDisruptivePackages(set, isHaInUse(cluster)).length > 0;
}

export function describeDrainReason(set: PackageSet, usesHa: boolean, setting: DrainSetting): string {
  if (setting === 'always') return 'drain: always';
  const forGuests = listDisruptivePackages(set, false);
  const forHa = listDisruptivePackages(set, usesHa).filter((name) => !forGuests.includes(name));
  return [
    ...(forGuests.length === 0 && forHa.length > 0 ? [] : [`${formatShortList(forGuests) || 'packages'} would disrupt running guests`]),
    ...(forHa.length === 0 ? [] : [`${formatShortList(forHa)} would restart the node's HA services`]),
  ].join(', and ');
}

/** Returns the plan's note, which also names the setting that avoids the drain. */
export function describeDrainWithoutReboot(set: PackageSet, usesHa: boolean, setting: DrainSetting): string {
  if (setting === 'always') return 'emptied without a reboot, because of "drain: always"';
  return `emptied without a reboot, because ${describeDrainReason(set, usesHa, setting)} ("drain: when-rebooting" leaves the guests in place)`;
}

/** Plans the restarts of Ceph daemons on nodes that are not rebooted. Upgrading Ceph's packages does not restart any daemon. */
import type { Config } from '../../../config/schema.ts';
import { findCephRestartObstacle, orderCephRestarts } from '../../../gates/ceph/ceph-restart.ts';
import {
  formatCephDaemon,
  formatCephDaemons,
  listCephDaemonsInService,
  listOutdatedCephDaemons,
  type CephDaemon,
} from '../../../model/cluster/ceph.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import type { RestartCephStep } from '../../../model/plan/step.ts';
import { getCephUnitName } from '../clients/ceph/units.ts';
import { findPresentCeph } from '../discovery/nodes/node-selectors.ts';
import { isNodeNeverRebooted } from '../../../config/node-settings.ts';
import { describeRebootNever } from './reboot/reboot-decision.ts';

/** Outdated daemons of one node that the run does not restart, all for the same reason. */
export interface SkippedCephRestart {
  readonly daemons: readonly CephDaemon[];
  readonly why: string;
}

/**
 * Lists the node's daemons that will run old code once the pending packages are installed.
 *
 * @param pending The packages that are still to be installed. It is empty after the upgrade.
 */
export function predictOutdatedCephDaemons(node: string, cluster: ClusterState, pending: PackageSet): readonly CephDaemon[] {
  const ceph = findPresentCeph(cluster);
  if (ceph === undefined) return [];
  const outdated = listOutdatedCephDaemons(ceph, getNodeOrThrow(cluster, node));
  const packages = new Set(pending.changes.map(({ name }) => stripArchitecture(name)));
  return listCephDaemonsInService(ceph, node).filter((daemon) => outdated.includes(daemon) || packages.has(`ceph-${daemon.type}`));
}

/** Plans the restarts of these daemons in execution order, and lists the daemons that must not or cannot be restarted. */
export function planCephRestarts(
  daemons: readonly CephDaemon[],
  cluster: ClusterState,
  config: Config,
): { readonly steps: readonly RestartCephStep[]; readonly skipped: readonly SkippedCephRestart[] } {
  const ceph = findPresentCeph(cluster);
  const steps: RestartCephStep[] = [];
  const skipped = new Map<string, SkippedCephRestart>();
  if (ceph === undefined) return { steps, skipped: [] };
  for (const group of orderCephRestarts(daemons, ceph)) {
    const [first] = group;
    const why = isNodeNeverRebooted(config, first.host) ? describeRebootNever(first.host, config) : findCephRestartObstacle(first, ceph);
    if (why === undefined) {
      const id = `pve/${first.host}/restart-${first.type === 'osd' ? 'osds' : formatCephDaemon(first)}`;
      steps.push({ id, kind: 'restart-ceph', machine: first.host, why: `old code in ${formatCephDaemons(group)}`, daemons: group });
    } else {
      const key = `${first.host}/${why}`;
      skipped.set(key, { daemons: [...(skipped.get(key)?.daemons ?? []), ...group], why });
    }
  }
  return { steps, skipped: [...skipped.values()] };
}

export function describeSkippedCephRestart({ daemons, why }: SkippedCephRestart): string {
  return `a restart of ${formatCephDaemons(daemons)} is needed to run the new Ceph, but ${why}`;
}

export function formatManualCephRestart(skipped: readonly SkippedCephRestart[]): string {
  const units = skipped.flatMap(({ daemons }) => daemons.map(getCephUnitName));
  return `when an interruption is acceptable, restart these units one at a time: ${units.join(' ')}`;
}

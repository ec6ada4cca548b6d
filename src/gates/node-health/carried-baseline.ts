/** Decides what must work on a node after it has left a bad kernel or an unverified upgrade, so that the damage never becomes normal. */
import type { NodeHealthArea, NodeHealthVerdict } from '../../model/cluster/node-health.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NodeHealthBaseline } from '../../model/plan/step.ts';

/**
 * Combines what works on the node now with what it has lost since the update. The old baseline alone would also demand what the
 * administrator has removed since.
 *
 * @param before - The baseline from before the bad update.
 * @param verdict - The node's present state, judged by `before`.
 */
export function carryBaseline(now: NodeHealthBaseline, before: NodeHealthBaseline, { problems }: NodeHealthVerdict): NodeHealthBaseline {
  const isLost = (area: NodeHealthArea) => problems.some((problem) => problem.area === area || problem.area === 'membership');
  const listLost = (area: NodeHealthArea) => problems.flatMap((problem) => (problem.area === area ? (problem.key?.names ?? []) : []));
  const services = listLost('service');
  return {
    ...now,
    activeServices: unite(
      now.activeServices,
      before.activeServices.filter((name) => services.includes(`${name}.service`)),
    ),
    failedUnits: now.failedUnits.filter((unit) => !services.includes(unit) && !listLost('unit').includes(unit)),
    storages: unite(now.storages, isLost('membership') ? before.storages : listLost('storage')),
    ...omitUndefined({
      restartingUnits: now.restartingUnits?.filter((unit) => !listLost('unit').includes(unit)),
      links: now.links && unite(now.links, listLost('interface')),
      // The old kernel logs its own errors again when it boots.
      kernelErrors: now.kernelErrors && unite(now.kernelErrors, before.kernelErrors ?? []),
      degradedPools: isLost('pool') ? before.degradedPools : undefined,
      corosyncLinks: isLost('corosync-link') ? before.corosyncLinks : undefined,
      cephDaemons: isLost('ceph') ? before.cephDaemons : undefined,
      redundantVolumes: isLost('redundancy') ? before.redundantVolumes : undefined,
    }),
  };
}

function unite(first: readonly string[], second: readonly string[]): readonly string[] {
  return [...new Set([...first, ...second])];
}

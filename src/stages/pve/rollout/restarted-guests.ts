/**
 * Finds the guests that are restarted while a node is patched. The run waits for them to recover before it continues with the next node.
 */
import type { Config } from '../../../config/schema.ts';
import { listGuestsToStopForStorageOutage } from '../../../gates/storage-outage.ts';
import { needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { evacuationRestartsGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';

/**
 * Lists the guests that are restarted when this node is patched. This includes guests on other nodes that are moved to make room for this
 * node's guests, or whose disks this node serves.
 */
export function listRestartedGuests(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  const moved = new Set(plan?.tracks.find((nodePlan) => nodePlan.node === node)?.out?.map(({ vmid }) => vmid));
  const affected = valueOrDefault(cluster.guests, []).filter(
    (guest) => needsEvacuation(guest) && (guest.node === node || moved.has(guest.vmid)),
  );
  return [
    ...affected.filter((guest) => evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind)),
    ...listGuestsToStopForStorageOutage(getNodeOrThrow(cluster, node), cluster, config),
  ];
}

/** Finds the guests that a node's turn restarts. The recovery gate waits for them. */
import type { Config } from '../../../config/schema.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import type { Plan } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { methodRestartsGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';

/** This includes guests on other nodes that make room for the node's guests, or that have their disks on it. */
export function listRestartedGuests(node: string, cluster: ClusterState, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  const moved = new Set(plan?.tracks.find((nodePlan) => nodePlan.node === node)?.out?.map(({ vmid }) => vmid));
  const affected = valueOrDefault(cluster.guests, []).filter(
    (guest) => needsEvacuation(guest) && (guest.node === node || moved.has(guest.vmid)),
  );
  return [
    ...affected.filter((guest) => methodRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind)),
    ...listRemoteConsumersToStop(getNodeOrThrow(cluster, node), cluster, config),
  ];
}

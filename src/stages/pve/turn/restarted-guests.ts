/** Finds the guests that a node's turn restarts. The recovery gate waits for them. */
import type { Config } from '../../../config/schema.ts';
import { listRemoteConsumersToStop } from '../../../gates/storage-outage.ts';
import { needsPlace, type GuestFacts } from '../../../model/guest.ts';
import type { Plan } from '../../../model/plan.ts';
import { valueOr } from '../../../model/reading.ts';
import { nodeOf, type Snapshot } from '../../../model/snapshot.ts';
import { startsAnew, wayFor } from '../../../model/way.ts';

/** Includes guests on other nodes that make room for the node's guests, or that have their disks on it. */
export function listRestartedGuests(node: string, snapshot: Snapshot, plan: Plan | undefined, config: Config): readonly GuestFacts[] {
  const moved = new Set(plan?.tracks.find((track) => track.node === node)?.out?.map(({ vmid }) => vmid));
  const affected = valueOr(snapshot.guests, []).filter((guest) => needsPlace(guest) && (guest.node === node || moved.has(guest.vmid)));
  return [
    ...affected.filter((guest) => startsAnew(wayFor(guest, snapshot, config), guest.kind)),
    ...listRemoteConsumersToStop(nodeOf(snapshot, node), snapshot, config),
  ];
}

/** Finds the guests that will return to a drained node, so that nothing they need can be accepted as missing. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { listRequiredStorages } from '../../../../gates/disruption/dependencies.ts';
import type { ReturningGuestNeeds } from '../../../../gates/drain/undrain.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../../model/migration/ha-rules.ts';

/** Lists the guests that the run or the HA manager will move back to the node or start on it, each with what it needs there. */
export function listReturningGuests(node: string, context: RunContext): readonly ReturningGuestNeeds[] {
  const { guests, ha } = context.getClusterState();
  if (!guests.known) return [{ title: 'guests that could not be listed', needs: 'unknown' }];
  const { temporaryChanges, plan } = context.state();
  const services = ha.known && ha.value.kind === 'used' ? ha.value.services : [];
  const vmids = new Set([
    ...(plan?.nodePlans ?? []).flatMap((nodePlan) => nodePlan.guests.map(({ vmid }) => vmid)),
    ...temporaryChanges.flatMap((change) => ('vmid' in change && change.home === node ? [change.vmid] : [])),
    ...services.flatMap((service) => (getHaFailbackNode(service) === node ? [Number(service.sid.split(':')[1])] : [])),
  ]);
  return guests.value
    .filter(({ vmid }) => vmids.has(vmid))
    .map((guest) => ({
      title: formatGuestTitle(guest),
      needs: guest.config.known ? { storage: listRequiredStorages(guest), interface: guest.config.value.bridges } : 'unknown',
    }));
}

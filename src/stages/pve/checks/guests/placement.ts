/** Where the guests of a node would go now, all together: what two checks look at. */
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { placeGuests, type GuestPlacement } from '../../placement/targets.ts';
import { needsTargetNode, chooseEvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import { listActiveGuests } from '../../discovery/node-selectors.ts';
import type { CheckContext } from '../check-context.ts';

// It is the costly part of all checks, and asked for twice.
const placementCache = new WeakMap<CheckContext, Map<string, GuestPlacement>>();

export function getNodePlacement(node: string, context: CheckContext): GuestPlacement {
  const before = placementCache.get(context) ?? new Map<string, GuestPlacement>();
  placementCache.set(context, before);
  const found = before.get(node) ?? computePlacement(node, context);
  before.set(node, found);
  return found;
}

/** Guests that are to move: HA guests by the HA manager, others by us. What is locked, odd or unknown is named by the checks of guests already. */
export function listGuestsToMigrate(node: string, { snapshot, config }: CheckContext): readonly GuestFacts[] {
  return listActiveGuests(snapshot, node).filter(
    (guest) => canBePlaced(guest) && guest.ha?.requested !== 'stopped' && needsTargetNode(chooseEvacuationMethod(guest, snapshot, config)),
  );
}

function computePlacement(node: string, context: CheckContext): GuestPlacement {
  const { snapshot, config } = context;
  const guests = listGuestsToMigrate(node, context);
  // A drain tries an older QEMU too, and the guest runs on where it is when that fails.
  return placeGuests(guests, snapshot, config, { olderTargets: 'allow' });
}

function canBePlaced(guest: GuestFacts): boolean {
  return (
    guest.config.known && guest.memoryBytes.known && guest.status.known && guest.status.value.kind !== 'odd' && guest.lock === undefined
  );
}

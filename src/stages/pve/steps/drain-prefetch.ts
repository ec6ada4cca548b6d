/** Checks ahead of a drain whether its first guests can migrate, so that the drain starts without delay. */
import { type GuestFacts, mayGuestBeRunning } from '../../../model/guests/guest.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { sortGuestsByMemoryDescending } from '../migration/drain-dispatch.ts';
import {
  prefetchMigrationPreconditions,
  hasPrefetchedPreconditions,
  createMigrationPreconditionCache,
} from '../migration/precondition-cache.ts';
import { listPendingMovesToFreeCapacity } from '../migration/reserved-capacity.ts';

/** Prefetches the migration preconditions of the node's first guests while packages download or the previous node's guests return. */
export async function prefetchDrainPreconditions(node: string, context: RunContext): Promise<void> {
  if (hasPrefetchedPreconditions(node, context)) return;
  const first = listNextGuestsToMove(node, () => false, context);
  await prefetchMigrationPreconditions(first, context.getClusterState(), createMigrationPreconditionCache(node, context));
}

export function listNextGuestsToMove(node: string, hasFailed: (vmid: number) => boolean, context: RunContext): readonly GuestFacts[] {
  const seen = context.getClusterState().guests;
  const guests = seen.known ? seen.value : [];
  const capacityGuests = listPendingMovesToFreeCapacity(node, guests, context.state(), hasFailed).map(({ guest }) => guest);
  return limitToPrefetchBatch(
    [...capacityGuests, ...sortGuestsByMemoryDescending(guests.filter((guest) => guest.node === node && mayGuestBeRunning(guest)))],
    context,
  );
}

export function limitToPrefetchBatch(guests: readonly GuestFacts[], context: RunContext): readonly GuestFacts[] {
  return guests.filter(({ lock }) => lock === undefined).slice(0, 2 * context.runtime.config.limits.moves_at_once);
}

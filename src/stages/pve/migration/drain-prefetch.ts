/** Checks ahead of a drain whether its first guests can migrate, so that the drain starts without delay. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listPendingMovesToFreeCapacity } from '../guest-decisions/reserved-capacity.ts';
import { sortGuestsByMemoryDescending } from '../guest-decisions/start-order.ts';
import { createMigrationPreconditionCache, hasPrefetchedPreconditions, prefetchMigrationPreconditions } from './precondition-cache.ts';

/** Prefetches the migration preconditions of the node's first guests while packages download or the previous node's guests return. */
export async function prefetchDrainPreconditions(node: string, context: RunContext): Promise<void> {
  if (hasPrefetchedPreconditions(node, context)) return;
  const first = limitToPrefetchBatch(listFirstGuestsToMove(node, context), context);
  await prefetchMigrationPreconditions(first, context.getClusterState(), createMigrationPreconditionCache(node, context));
}

export function listFirstGuestsToMove(node: string, context: RunContext): readonly GuestFacts[] {
  const guests = valueOrDefault(context.getClusterState().guests, []);
  const capacityGuests = listPendingMovesToFreeCapacity(node, guests, context.state(), () => false).map(({ guest }) => guest);
  return [...capacityGuests, ...sortGuestsByMemoryDescending(guests.filter((guest) => guest.node === node && mayGuestBeRunning(guest)))];
}

export function limitToPrefetchBatch(guests: readonly GuestFacts[], context: RunContext): readonly GuestFacts[] {
  return guests.filter(({ lock }) => lock === undefined).slice(0, 2 * context.runtime.config.limits.moves_at_once);
}

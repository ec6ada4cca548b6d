/** Recognises the guests that their owner has deleted. A pause can last for weeks, so that is no failure of a run that has paused. */
import type { RunContext } from './run-context.ts';

/** @param guest - It is missing for a machine that is no guest. */
export function isGuestGoneAfterPause(guest: { readonly vmid: number } | undefined, context: RunContext): boolean {
  const { guests } = context.getClusterState();
  return guest !== undefined && context.state().pauses.length > 0 && guests.known && guests.value.every(({ vmid }) => vmid !== guest.vmid);
}

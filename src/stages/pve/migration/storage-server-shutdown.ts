/** A guest that serves storage may stop minutes after its shutdown command has timed out. Its consumers must not be started in between. */
import { guestToMachineIdentity, listServedStorages } from '../../../gates/dependencies.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { isGuestUp } from '../discovery/live-guests.ts';
import { shutdownGracePeriodMs, startGuestOperation } from './guest-operation.ts';

export function findStorageServerGuest(vmid: number, context: RunContext): GuestFacts | undefined {
  const cluster = context.getClusterState();
  const guest = valueOrDefault(cluster.guests, []).find((candidate) => candidate.vmid === vmid);
  return guest !== undefined && listServedStorages(guestToMachineIdentity(guest), cluster).length > 0 ? guest : undefined;
}

/**
 * Follows a storage server that may still be shutting down, until it has stopped or its grace period is over.
 *
 * @returns The server's title while the run has to wait for it.
 */
export async function followStorageServerShutdown(context: RunContext): Promise<string | undefined> {
  const state = context.state();
  for (const move of state.guests) {
    if (move.how !== 'shutdown' || move.mayStop !== true || listMovesOfGuest(state, move.vmid).at(-1) !== move) continue;
    const ageMs = context.runtime.ports.clock.now() - move.startedAtMs;
    const guest = findStorageServerGuest(move.vmid, context);
    if (guest === undefined || ageMs < 0 || ageMs >= shutdownGracePeriodMs) continue;
    // Repeating the shutdown of a stopped guest ends at once and journals it as stopped, so that a pause starts it again.
    if (!(await isGuestUp(guest, context))) await startGuestOperation(guest, 'shutdown', guest.node, context);
    return formatGuestTitle(guest);
  }
  return undefined;
}

/**
 * Keeps the shutdown of a guest that serves storage apart from the start of the guests that use it. Such a guest may stop minutes after its
 * shutdown command has timed out.
 */
import { guestToMachineIdentity, listRequiredStorages, listStoragesServedByMachine } from '../../../gates/dependencies.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { detectStartingGuests, isGuestUp } from '../discovery/live-guests.ts';
import { getGuestOperationAgeMs, shutdownGracePeriodMs, startGuestOperation } from './guest-operation.ts';

export function findStorageServerGuest(vmid: number, context: RunContext): GuestFacts | undefined {
  const cluster = context.getClusterState();
  const guest = valueOrDefault(cluster.guests, []).find((candidate) => candidate.vmid === vmid);
  return guest !== undefined && listStoragesServedByMachine(guestToMachineIdentity(guest), cluster).length > 0 ? guest : undefined;
}

export function usesStorageOfGuest(consumer: GuestFacts, server: GuestFacts, cluster: ClusterState): boolean {
  const served = listStoragesServedByMachine(guestToMachineIdentity(server), cluster);
  return listRequiredStorages(consumer).some((storage) => served.includes(storage));
}

/**
 * Checks whether the node has just booted and is starting its guests, while one of them may serve storage. Stopping the server at that
 * moment would leave the guests that start after it without their disks.
 *
 * @returns A description of what is starting, or `undefined` if there is nothing to wait for.
 */
export async function detectStartingStorageConsumers(
  node: string,
  guests: readonly GuestFacts[],
  context: RunContext,
): Promise<string | undefined> {
  const { serverLocations = [] } = context.getClusterState();
  const mayServeStorage = ({ vmid }: GuestFacts) =>
    findStorageServerGuest(vmid, context) !== undefined || serverLocations.some(({ stoppedVmids }) => stoppedVmids?.includes(vmid));
  if (!guests.some((guest) => guest.node === node && mayServeStorage(guest))) return undefined;
  return detectStartingGuests(node, guests, context);
}

/**
 * Checks whether a guest that serves storage may still be shutting down. The run waits for such a guest until it has stopped or its grace
 * period is over.
 *
 * @returns The title of that guest, or `undefined` if there is nothing to wait for.
 */
export async function pollStorageGuestShutdown(context: RunContext): Promise<string | undefined> {
  const state = context.state();
  for (const move of state.guests) {
    if (move.how !== 'shutdown' || move.mayStop !== true || listMovesOfGuest(state, move.vmid).at(-1) !== move) continue;
    const guest = findStorageServerGuest(move.vmid, context);
    if (guest === undefined || getGuestOperationAgeMs(move, context) >= shutdownGracePeriodMs) continue;
    // If the guest has stopped by now, its shutdown is repeated. The repeated shutdown succeeds at once and records the guest as stopped in
    // the journal, so that the guest is started again when the run pauses.
    if (!(await isGuestUp(guest, context))) await startGuestOperation(guest, 'shutdown', guest.node, context);
    return formatGuestTitle(guest);
  }
  return undefined;
}

/**
 * A guest that is restarted elsewhere goes in three legs: shut down, moved while it is down, started there. The journal tells how far it has come,
 * so a new process takes the next leg. A guest that does not start there goes back to where it ran and is not sent away again: it would only be
 * interrupted once more.
 */
import type { GuestOperation } from '../../../model/run/event.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { EvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { isGuestUp } from '../discovery/live-guests.ts';

/** The errand with which a guest that goes away by this way begins. @throws for ways that are not ours to go */
export function getFirstGuestOperation(way: EvacuationMethod, guest: GuestFacts): GuestOperation {
  switch (way) {
    case 'live-migration':
    case 'restart-migration':
    case 'shutdown':
      return way;
    case 'disk-migration':
    case 'replica-migration':
      return guest.kind === 'qemu' ? 'disk-migration' : 'restart-migration';
    case 'restart-elsewhere':
      return 'halt';
    case 'ha-manager':
    case 'ha-stop':
    case 'leave':
    case 'block':
      throw new Error(`${way} is nobody's errand`);
    default:
      return way satisfies never;
  }
}

/** @returns what a guest that is down on its way waits for; nothing for one that runs, is under way, or was never on such a way */
export async function getNextOfflineMovePhase(guest: GuestFacts, context: RunContext): Promise<'move' | 'start' | undefined> {
  const trips = listMovesOfGuest(context.state(), guest.vmid);
  const last = trips.at(-1);
  if (last === undefined || last.end === 'under-way') return undefined;
  const leg = getPhaseAfter(last, trips, guest);
  return leg !== undefined && !(await isGuestUp(guest, context)) ? leg : undefined;
}

function getPhaseAfter(last: GuestMove, trips: readonly GuestMove[], { node }: GuestFacts): 'move' | 'start' | undefined {
  switch (last.how) {
    case 'halt':
      // Also one that went down after its time was up.
      return 'move';
    case 'restart-migration':
      // A container that stops after the tool has given up stays stopped; one that was moved may not have been started.
      if (last.end !== 'stayed') return undefined;
      return node === last.to ? 'start' : 'move';
    case 'offline-migration':
      return last.begun === false ? 'move' : 'start';
    case 'start':
      return last.end === 'stayed' && trips.some(causedGuestDowntime) ? 'start' : undefined;
    case 'live-migration':
    case 'disk-migration':
      return last.down === true ? 'start' : undefined;
    case 'shutdown':
      return undefined;
    default:
      return last.how satisfies never;
  }
}

/** Whether the guest was shut down for such a way, and not only to be started again with its node. */
export function causedGuestDowntime({ how, end, down }: GuestMove): boolean {
  return down === true || how === 'halt' || how === 'offline-migration' || (how === 'restart-migration' && end === 'stayed');
}

/** @returns the node where it ran, when it is up and the guest does not start where it is now */
export function findOnlineFallbackNode(
  vmid: number,
  node: string,
  snapshot: ClusterState,
  { state, runtime: site }: RunContext,
): string | undefined {
  const back = findFallbackNode(listMovesOfGuest(state(), vmid), node, site.config.attempts.guest);
  return back !== undefined && getNodeOrThrow(snapshot, back).online ? back : undefined;
}

/** Errands with which a guest leaves the node it runs on; all others belong to the way it is on. */
const departureOperations: readonly GuestOperation[] = ['halt', 'restart-migration', 'live-migration', 'disk-migration'];

/** All errands since the guest last left a node on which it ran. */
function listOperationsSinceDeparture(trips: readonly GuestMove[]): readonly GuestMove[] {
  const began = trips.map(({ how }) => departureOperations.includes(how)).lastIndexOf(true);
  return began < 0 ? [] : trips.slice(began);
}

/** Starts that failed away from where it ran. One whose tool never ran says nothing. */
function listFailedRemoteStarts(way: readonly GuestMove[]): readonly GuestMove[] {
  return way.filter(({ how, end, begun, from }) => how === 'start' && end === 'stayed' && begun !== false && from !== way[0]?.from);
}

/**
 * @param trips of one guest, which is down @param attempts how often a way back is tried
 * @returns the node where it ran, when it does not start where it is; nothing when it is there, or cannot get there
 */
export function findFallbackNode(trips: readonly GuestMove[], node: string, attempts: number): string | undefined {
  const way = listOperationsSinceDeparture(trips);
  const ranOn = way[0]?.from;
  if (ranOn === undefined || ranOn === node || listFailedRemoteStarts(way).every(({ from }) => from !== node)) return undefined;
  const inVain = way.filter(({ how, end, from, to }) => how === 'offline-migration' && end === 'stayed' && from === node && to === ranOn);
  return inVain.length < attempts ? ranOn : undefined;
}

/** @returns the node on which it would not start, for a guest that came back from there and runs where it ran before */
export function findNodeWhereStartFailed(trips: readonly GuestMove[]): string | undefined {
  const way = listOperationsSinceDeparture(trips);
  const last = way.at(-1);
  return last?.how === 'start' && last.end === 'arrived' && last.to === way[0]?.from ? listFailedRemoteStarts(way).at(-1)?.from : undefined;
}

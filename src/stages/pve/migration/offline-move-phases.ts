/**
 * An offline move has three phases: shut the guest down, migrate it, and start it on the target. The next phase is derived from the
 * journal, so a new process can continue the move. A guest that fails to start on the target returns to its source node and is not moved
 * again, because that would only cause more downtime.
 */
import type { GuestOperation } from '../../../model/run/event.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { EvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { findReleaseObstacles } from '../../../model/guests/release-obstacles.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { isGuestUp } from '../discovery/live-guests.ts';

/**
 * Returns the operation with which an evacuation method begins.
 *
 * @throws Error for methods that proxroll does not execute itself, such as `ha-manager`.
 */
export function getFirstGuestOperation(method: EvacuationMethod, guest: GuestFacts): GuestOperation {
  switch (method) {
    case 'live-migration':
    case 'restart-migration':
    case 'shutdown':
      return method;
    case 'disk-migration':
    case 'replica-migration':
      return guest.kind === 'qemu' ? 'disk-migration' : 'restart-migration';
    case 'restart-elsewhere':
      return 'halt';
    case 'ha-manager':
    case 'ha-stop':
    case 'leave':
    case 'block':
      throw new Error(`internal error: cannot migrate or shut down a guest whose policy is "${method}"`);
    default:
      return method satisfies never;
  }
}

/** Returns what a stopped guest needs next, or `undefined` if it is running, has an active operation, or was not stopped for a move. */
export async function getNextOfflineMovePhase(guest: GuestFacts, context: RunContext): Promise<'move' | 'start' | undefined> {
  const moves = listMovesOfGuest(context.state(), guest.vmid);
  const last = moves.at(-1);
  if (last === undefined || last.end === 'under-way') return undefined;
  const phase = getPhaseAfter(last, moves, guest);
  return phase !== undefined && !(await isGuestUp(guest, context)) ? phase : undefined;
}

function getPhaseAfter(last: GuestMove, moves: readonly GuestMove[], { node }: GuestFacts): 'move' | 'start' | undefined {
  switch (last.how) {
    case 'halt':
      // The guest is moved next, even if it only stopped after its shutdown command had timed out.
      return 'move';
    case 'restart-migration':
      // After a failed restart migration, the container may have stopped late on its source, or be on its target without having started.
      if (last.end !== 'stayed') return undefined;
      return node === last.to ? 'start' : 'move';
    case 'offline-migration':
      return last.begun === false ? 'move' : 'start';
    case 'start':
      return last.end === 'stayed' && moves.some(causedGuestDowntime) ? 'start' : undefined;
    case 'live-migration':
    case 'disk-migration':
      return last.down === true ? 'start' : undefined;
    case 'shutdown':
      return undefined;
    default:
      return last.how satisfies never;
  }
}

/** Returns whether the operation left the guest stopped in the middle of a move. A plain shutdown for the node's reboot does not count. */
export function causedGuestDowntime({ how, end, down }: GuestMove): boolean {
  return down === true || how === 'halt' || how === 'offline-migration' || (how === 'restart-migration' && end === 'stayed');
}

/** Returns the node to which a guest that failed to start should go back, provided that it is online and its release allows that. */
export function findOnlineFallbackNode(
  vmid: number,
  node: string,
  cluster: ClusterState,
  { state, runtime: observed }: RunContext,
): string | undefined {
  const fallbackNode = findFallbackNodeAfterFailedStart(listMovesOfGuest(state(), vmid), node, observed.config.attempts.guest);
  if (fallbackNode === undefined) return undefined;
  const target = getNodeOrThrow(cluster, fallbackNode);
  return target.online && findReleaseObstacles(getNodeOrThrow(cluster, node), target).length === 0 ? fallbackNode : undefined;
}

/** The operations that take a guest off its node and so begin a new move. Any other operation is a later phase of the same move. */
const departureOperations: readonly GuestOperation[] = ['halt', 'restart-migration', 'live-migration', 'disk-migration'];

function listOperationsSinceDeparture(moves: readonly GuestMove[]): readonly GuestMove[] {
  const startIndex = moves.map(({ how }) => departureOperations.includes(how)).lastIndexOf(true);
  return startIndex < 0 ? [] : moves.slice(startIndex);
}

/**
 * Lists the failed attempts to start the guest on a node other than the one it left. Attempts in which `qm` or `pct` never ran are omitted.
 */
function listFailedRemoteStarts(operations: readonly GuestMove[]): readonly GuestMove[] {
  return operations.filter(
    ({ how, end, begun, from }) => how === 'start' && end === 'stayed' && begun !== false && from !== operations[0]?.from,
  );
}

/**
 * Returns the node on which a stopped guest last ran, if the guest has failed to start on its current node.
 *
 * @param moves The operations of one guest.
 * @param maxAttempts How often moving back may fail before it is given up.
 * @returns `undefined` if the guest is already on that node or cannot get there.
 */
export function findFallbackNodeAfterFailedStart(moves: readonly GuestMove[], node: string, maxAttempts: number): string | undefined {
  const operations = listOperationsSinceDeparture(moves);
  const sourceNode = operations[0]?.from;
  if (sourceNode === undefined || sourceNode === node || listFailedRemoteStarts(operations).every(({ from }) => from !== node))
    return undefined;
  const failedReturns = operations.filter(
    ({ how, end, from, to }) => how === 'offline-migration' && end === 'stayed' && from === node && to === sourceNode,
  );
  return failedReturns.length < maxAttempts ? sourceNode : undefined;
}

/** Returns the target on which the guest failed to start, if it has since moved back and is running on its source node again. */
export function findNodeWhereStartFailed(moves: readonly GuestMove[]): string | undefined {
  const operations = listOperationsSinceDeparture(moves);
  const last = operations.at(-1);
  return last?.how === 'start' && last.end === 'arrived' && last.to === operations[0]?.from
    ? listFailedRemoteStarts(operations).at(-1)?.from
    : undefined;
}

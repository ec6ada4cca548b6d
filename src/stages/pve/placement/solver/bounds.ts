/**
 * Computes reference values for the guest placement solver: the minimum amount of memory that must be migrated, memory shortages that make
 * a solution impossible, and the result of a simple greedy placement.
 */
import { computeMinMemoryMigratedTwice } from './node-order.ts';
import {
  getPlacementGuestMemoryBytes,
  applyPlacementMoves,
  isMovedBackByHa,
  canGuestMoveToNode,
  createPlacementSolverState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementSolverState,
  type NodeDrainMoves,
} from './problem.ts';

/**
 * Returns a lower bound for the amount of guest memory that the whole run must migrate.
 *
 * If guests move back, each guest counts twice. If they do not, a guest still counts twice when it has to go to a node that is drained
 * later. That applies to the guests of the first node and to guests that do not fit on the nodes that are already patched.
 */
export function computeMinMigratedMemoryBytes(problem: PlacementProblem): number {
  const leaving = problem.guests.filter(({ node }) => problem.turns.includes(node));
  const once = leaving.reduce((sum, { bytes }) => sum + bytes, 0);
  if (problem.returns) return 2 * once;
  const managed = leaving.reduce((sum, { bytes, mover, noFailback }) => sum + (mover === 'manager' && noFailback !== true ? bytes : 0), 0);
  return once + managed + computeMinMemoryMigratedTwice(problem);
}

/** Describes a node that cannot be drained because the other nodes lack memory. */
export interface MemoryShortage {
  readonly node: number;
  readonly missingBytes: number;
  /** The nodes that the affected guests may run on. It lists all nodes if the cluster as a whole has too little memory. */
  readonly candidateNodes: readonly number[];
}

/**
 * Compares the guests' memory with the capacity that remains while a node is down. It does so for all guests and for each group that is
 * restricted to the same nodes.
 *
 * @returns The largest provable shortage. `undefined` does not guarantee that a solution exists.
 */
export function findMemoryShortage(problem: PlacementProblem): MemoryShortage | undefined {
  const { nodes, guests, turns } = problem;
  const all = nodes.map(() => true);
  const groups = new Map<string, readonly boolean[]>([[maskToKey(all), all]]);
  const seenMasks = new Set<readonly boolean[]>();
  for (const guest of guests) {
    // Thousands of guests share one array of allowed nodes, which only needs to be examined once.
    if (guest.allowed[guest.node] === true) {
      if (seenMasks.has(guest.allowed)) continue;
      seenMasks.add(guest.allowed);
    }
    const mask = nodes.map((_, node) => guest.allowed[node] === true || guest.node === node);
    groups.set(maskToKey(mask), mask);
  }
  let worst: MemoryShortage | undefined;
  const consider = (shortage: MemoryShortage) => {
    if (shortage.missingBytes > 0 && (worst === undefined || shortage.missingBytes > worst.missingBytes)) worst = shortage;
  };
  for (const mask of groups.values()) {
    const among = nodes.flatMap((_, node) => (mask[node] === true ? [node] : []));
    const confined = guests.filter(
      (guest) => mask[guest.node] === true && guest.allowed.every((isAllowed, node) => !isAllowed || mask[node] === true),
    );
    const requiredBytes = confined.reduce((sum, guest) => sum + guest.bytes, 0);
    const capacityBytes = among.reduce((sum, node) => sum + Math.max(0, nodes[node]?.capacityBytes ?? 0), 0);
    for (const node of turns.filter((turn) => mask[turn] === true))
      consider({
        node,
        candidateNodes: among,
        missingBytes: requiredBytes - (capacityBytes - Math.max(0, nodes[node]?.capacityBytes ?? 0)),
      });
  }
  // Even if the total memory is enough, a single guest may be too large for every node that it may run on.
  for (const guest of guests) {
    if (!turns.includes(guest.node)) continue;
    const among = nodes.flatMap((_, node) => (node !== guest.node && guest.allowed[node] === true ? [node] : []));
    const capacityBytes = Math.max(0, ...among.map((node) => nodes[node]?.capacityBytes ?? 0));
    consider({ node: guest.node, candidateNodes: among, missingBytes: guest.bytes - capacityBytes });
  }
  return worst;
}

function maskToKey(mask: readonly boolean[]): string {
  return mask.map(Number).join('');
}

/**
 * Simulates a run without the solver: each guest migrates to the node with the most free memory, and back again if guests are set to
 * return.
 */
export function simulateGreedyMoves(
  problem: PlacementProblem,
  nodes: readonly number[],
  order: (guests: readonly number[]) => readonly number[] = (guests) => guests,
): { readonly movedBytes: number; readonly stranded: readonly number[] } {
  const state = createPlacementSolverState(problem);
  const stranded: number[] = [];
  let moved = 0;
  for (const node of nodes) {
    const own = state.nodeByGuest.flatMap((at, guest) => (at === node ? [guest] : []));
    const away: PlacementMove[] = [];
    for (const guest of order(own)) {
      let to: number | undefined;
      for (let target = 0; target < problem.nodes.length; target++)
        if (target !== node && canGuestMoveToNode(guest, target, problem, state))
          if (to === undefined || (state.freeBytes[target] ?? 0) > (state.freeBytes[to] ?? 0)) to = target;
      if (to === undefined || (state.freeBytes[to] ?? 0) < getPlacementGuestMemoryBytes(guest, problem)) {
        stranded.push(guest);
        continue;
      }
      away.push({ guest, from: node, to });
      applyPlacementMoves(away.slice(-1), problem, state);
      moved += getPlacementGuestMemoryBytes(guest, problem);
    }
    state.patched[node] = true;
    const back = away.filter(({ guest }) => problem.returns || isMovedBackByHa(guest, problem));
    applyPlacementMoves(
      back.map(({ guest, from, to }) => ({ guest, from: to, to: from })),
      problem,
      state,
    );
    moved += back.reduce((sum, { guest }) => sum + getPlacementGuestMemoryBytes(guest, problem), 0);
  }
  return { movedBytes: moved, stranded };
}

/** Describes the memory that would be missing if a second node failed while one is being patched. */
export interface FailoverMemoryShortage {
  readonly node: number;
  /** The second node, whose failure while `node` is down would cause the shortage. */
  readonly also: number;
  readonly missingBytes: number;
}

/**
 * For each drained node, finds the second node whose failure at the same time would cause the largest memory shortage. A drained node is
 * omitted if no such failure would cause a shortage.
 */
export function findFailoverMemoryShortages(
  problem: PlacementProblem,
  turns: readonly NodeDrainMoves[],
): readonly FailoverMemoryShortage[] {
  const state = createPlacementSolverState(problem);
  return turns.flatMap(({ node, out, back }) => {
    applyPlacementMoves(out, problem, state);
    let worst: FailoverMemoryShortage | undefined;
    const guestsByNode: number[][] = problem.nodes.map(() => []);
    state.nodeByGuest.forEach((at, guest) => guestsByNode[at]?.push(guest));
    for (let also = 0; also < problem.nodes.length; also++) {
      const missingBytes = also === node ? 0 : computeFailoverShortageBytes(also, node, guestsByNode[also] ?? [], problem, state);
      if (missingBytes > (worst?.missingBytes ?? 0)) worst = { node, also, missingBytes };
    }
    applyPlacementMoves(back, problem, state);
    return worst === undefined ? [] : [worst];
  });
}

/** Sums the memory of the failed node's guests that fit on none of their allowed nodes. */
function computeFailoverShortageBytes(
  failed: number,
  away: number,
  displaced: readonly number[],
  problem: PlacementProblem,
  state: PlacementSolverState,
): number {
  const free = state.freeBytes.map((bytes, node) => (node === failed || node === away ? 0 : Math.max(0, bytes)));
  let missing = 0;
  // Each guest goes to the first node with enough memory. Searching for the best fit would be too slow, because this code runs for every
  // pair of nodes.
  for (const guest of [...displaced].sort(
    (a, b) => getPlacementGuestMemoryBytes(b, problem) - getPlacementGuestMemoryBytes(a, problem) || a - b,
  )) {
    const { bytes, allowed } = problem.guests[guest] ?? { bytes: 0, allowed: [] };
    const to = free.findIndex((capacityBytes, node) => capacityBytes >= bytes && allowed[node] === true);
    if (to < 0) missing += bytes;
    else free[to] = (free[to] ?? 0) - bytes;
  }
  return missing;
}

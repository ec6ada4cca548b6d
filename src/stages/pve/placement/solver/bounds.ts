/** The least memory that must be moved, what is certainly impossible, and what moving without a plan would do. */
import { computeMinBytesMovedTwice } from './node-order.ts';
import {
  getGuestBytes,
  applyMoves,
  isMovedBackByHa,
  canMoveTo,
  createPlacementState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementState,
  type PlacementTurn,
} from './problem.ts';

/**
 * The memory that must be moved over the whole run, in bytes. Guests that return are moved twice. Where guests rotate, those of the first node can
 * only go where a turn is still to come, and so can those that do not fit onto nodes that are done: they are moved twice as well.
 */
export function computeMinMovedBytes(problem: PlacementProblem): number {
  const leaving = problem.guests.filter(({ node }) => problem.turns.includes(node));
  const once = leaving.reduce((sum, { bytes }) => sum + bytes, 0);
  if (problem.returns) return 2 * once;
  const managed = leaving.reduce((sum, { bytes, mover, stays }) => sum + (mover === 'manager' && stays !== true ? bytes : 0), 0);
  return once + managed + computeMinBytesMovedTwice(problem);
}

/** A node that cannot be emptied. */
export interface MemoryShortage {
  readonly node: number;
  readonly missingBytes: number;
  /** Nodes the guests in question could use; all of them when it is only a matter of memory. */
  readonly among: readonly number[];
}

/**
 * Adds up what the others can hold while a node is away, for all guests and for each group of guests that may use the same few nodes.
 * @returns the worst shortage that is certain; nothing does not mean that a plan exists
 */
export function findMemoryShortage(problem: PlacementProblem): MemoryShortage | undefined {
  const { nodes, guests, turns } = problem;
  const all = nodes.map(() => true);
  const groups = new Map<string, readonly boolean[]>([[maskToKey(all), all]]);
  for (const guest of guests) {
    const mask = nodes.map((_, node) => guest.allowed[node] === true || guest.node === node);
    groups.set(maskToKey(mask), mask);
  }
  let worst: MemoryShortage | undefined;
  const offer = (shortage: MemoryShortage) => {
    if (shortage.missingBytes > 0 && (worst === undefined || shortage.missingBytes > worst.missingBytes)) worst = shortage;
  };
  for (const mask of groups.values()) {
    const among = nodes.flatMap((_, node) => (mask[node] === true ? [node] : []));
    const tied = guests.filter((guest) => mask[guest.node] === true && guest.allowed.every((may, node) => !may || mask[node] === true));
    const wanted = tied.reduce((sum, guest) => sum + guest.bytes, 0);
    const room = among.reduce((sum, node) => sum + Math.max(0, nodes[node]?.capacityBytes ?? 0), 0);
    for (const node of turns.filter((turn) => mask[turn] === true))
      offer({ node, among, missingBytes: wanted - (room - Math.max(0, nodes[node]?.capacityBytes ?? 0)) });
  }
  // A guest that is larger than every node it may go to.
  for (const guest of guests) {
    if (!turns.includes(guest.node)) continue;
    const among = nodes.flatMap((_, node) => (node !== guest.node && guest.allowed[node] === true ? [node] : []));
    const room = Math.max(0, ...among.map((node) => nodes[node]?.capacityBytes ?? 0));
    offer({ node: guest.node, among, missingBytes: guest.bytes - room });
  }
  return worst;
}

function maskToKey(mask: readonly boolean[]): string {
  return mask.map(Number).join('');
}

/** What happens without a plan: node by node, each guest to the node with most free memory, home again where guests return. */
export function simulateGreedyMoves(
  problem: PlacementProblem,
  nodes: readonly number[],
  order: (guests: readonly number[]) => readonly number[] = (guests) => guests,
): { readonly movedBytes: number; readonly stranded: readonly number[] } {
  const standing = createPlacementState(problem);
  const stranded: number[] = [];
  let moved = 0;
  for (const node of nodes) {
    const own = standing.nodeByGuest.flatMap((at, guest) => (at === node ? [guest] : []));
    const away: PlacementMove[] = [];
    for (const guest of order(own)) {
      let to: number | undefined;
      for (let target = 0; target < problem.nodes.length; target++)
        if (target !== node && canMoveTo(guest, target, problem, standing))
          if (to === undefined || (standing.freeBytes[target] ?? 0) > (standing.freeBytes[to] ?? 0)) to = target;
      if (to === undefined || (standing.freeBytes[to] ?? 0) < getGuestBytes(guest, problem)) {
        stranded.push(guest);
        continue;
      }
      away.push({ guest, from: node, to });
      applyMoves(away.slice(-1), problem, standing);
      moved += getGuestBytes(guest, problem);
    }
    standing.patched[node] = true;
    const back = away.filter(({ guest }) => problem.returns || isMovedBackByHa(guest, problem));
    applyMoves(
      back.map(({ guest, from, to }) => ({ guest, from: to, to: from })),
      problem,
      standing,
    );
    moved += back.reduce((sum, { guest }) => sum + getGuestBytes(guest, problem), 0);
  }
  return { movedBytes: moved, stranded };
}

/** Whether all guests would still have a place if one more node failed while another is away. */
export interface FailoverShortage {
  readonly node: number;
  /** The node that must not fail while `node` is away. */
  readonly also: number;
  readonly missingBytes: number;
}

/** @returns for each turn the node whose failure would leave most without a place; turns that could bear any are not in it */
export function findFailoverShortages(problem: PlacementProblem, turns: readonly PlacementTurn[]): readonly FailoverShortage[] {
  const standing = createPlacementState(problem);
  return turns.flatMap(({ node, out, back }) => {
    applyMoves(out, problem, standing);
    let worst: FailoverShortage | undefined;
    const living: number[][] = problem.nodes.map(() => []);
    standing.nodeByGuest.forEach((at, guest) => living[at]?.push(guest));
    for (let also = 0; also < problem.nodes.length; also++) {
      const missingBytes = also === node ? 0 : computeFailoverShortageBytes(also, node, living[also] ?? [], problem, standing);
      if (missingBytes > (worst?.missingBytes ?? 0)) worst = { node, also, missingBytes };
    }
    applyMoves(back, problem, standing);
    return worst === undefined ? [] : [worst];
  });
}

/** In bytes; only guests that may run elsewhere are counted. */
function computeFailoverShortageBytes(
  failed: number,
  away: number,
  lost: readonly number[],
  problem: PlacementProblem,
  standing: PlacementState,
): number {
  const free = standing.freeBytes.map((bytes, node) => (node === failed || node === away ? 0 : Math.max(0, bytes)));
  let missing = 0;
  // The first node with room, not the best: it is asked for every pair of nodes.
  for (const guest of [...lost].sort((a, b) => getGuestBytes(b, problem) - getGuestBytes(a, problem) || a - b)) {
    const { bytes, allowed } = problem.guests[guest] ?? { bytes: 0, allowed: [] };
    const to = free.findIndex((room, node) => room >= bytes && allowed[node] === true);
    if (to < 0) missing += bytes;
    else free[to] = (free[to] ?? 0) - bytes;
  }
  return missing;
}

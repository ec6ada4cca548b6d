/**
 * Chooses the order of nodes when guests do not move back, so that most guests move only once, to a node that is already patched. The
 * calculation uses only memory totals. Whether the individual guests fit is checked when each turn is planned.
 *
 * Draining a node uses up free memory on the patched nodes, and once that node is patched, its own capacity becomes available. Guests that
 * do not fit go to unpatched nodes and must move again. This is the classic problem of scheduling jobs that consume and return a resource.
 * Nodes that add more memory than their guests need come first, smallest need first. The rest follow, largest capacity first. No other
 * order has a lower peak of memory waiting on unpatched nodes.
 */
import { createPlacementState, type PlacementProblem } from './problem.ts';

/** At most this many orders are planned in detail. */
const maxOrders = 24;

/** Returns candidate orders for the turns, most promising first. The node that runs proxroll is always last. */
export function listCandidateNodeOrders(problem: PlacementProblem): readonly (readonly number[])[] {
  const totals = sumMemoryByNode(problem);
  const best = findBestOrder(problem, totals);
  const fixedCount = problem.last !== undefined && best.includes(problem.last) ? 1 : 0;
  const free = best.slice(0, best.length - fixedCount);
  const given = [...problem.turns.filter((node) => node !== problem.last), ...best.slice(free.length)];
  const orders = [
    given,
    best,
    ...(free.length <= 4 ? listPermutations(free) : listSimilarOrders(free)).map((order) => [...order, ...best.slice(free.length)]),
  ];
  const seen = new Set<string>();
  return orders
    .filter((order) => !seen.has(order.join(' ')) && seen.add(order.join(' ')))
    .map((order, index) => ({ order, index, bytes: computeBytesMovedTwice(order, totals) }))
    .sort((a, b) => a.bytes - b.bytes || a.index - b.index)
    .slice(0, maxOrders)
    .map(({ order }) => order);
}

function listPermutations(nodes: readonly number[]): readonly (readonly number[])[] {
  return nodes.length < 2
    ? [nodes]
    : nodes.flatMap((node) => listPermutations(nodes.filter((other) => other !== node)).map((rest) => [node, ...rest]));
}

/** Returns the orders that result from swapping two neighbours or moving one node to the start or the end. */
function listSimilarOrders(nodes: readonly number[]): readonly (readonly number[])[] {
  const without = (node: number) => nodes.filter((other) => other !== node);
  return [
    ...nodes.slice(1).map((node, index) => [...nodes.slice(0, index), node, ...nodes.slice(index, index + 1), ...nodes.slice(index + 2)]),
    ...nodes.slice(1).map((node) => [node, ...without(node)]),
    ...nodes.slice(0, -1).map((node) => [...without(node), node]),
  ];
}

/** Returns how much memory any solution must move twice when guests do not move back. */
export function computeMinBytesMovedTwice(problem: PlacementProblem): number {
  const totals = sumMemoryByNode(problem);
  return computeBytesMovedTwice(findBestOrder(problem, totals), totals);
}

interface MemoryTotals {
  /** This is each node's capacity in bytes, minus the memory of the HA guests that will fail back to it. */
  readonly capacity: readonly number[];
  readonly load: readonly number[];
  /** This much memory is free on nodes that are not drained. Guests that move there do not have to move again. */
  readonly undrainedFreeBytes: number;
}

function sumMemoryByNode(problem: PlacementProblem): MemoryTotals {
  const load = problem.nodes.map(() => 0);
  const capacity = problem.nodes.map((node) => node.capacityBytes);
  for (const guest of problem.guests) {
    const rotates = guest.mover === 'us' || guest.noFailback === true;
    const counted = rotates ? load : capacity;
    counted[guest.node] = (counted[guest.node] ?? 0) + (rotates ? guest.bytes : -guest.bytes);
  }
  const { freeBytes, settled } = createPlacementState(problem);
  return {
    load,
    capacity,
    undrainedFreeBytes: freeBytes.reduce((sum, bytes, node) => sum + (settled[node] === true ? Math.max(0, bytes) : 0), 0),
  };
}

function findBestOrder({ turns, last }: PlacementProblem, { load, capacity }: MemoryTotals): readonly number[] {
  const needs = (node: number) => load[node] ?? 0;
  const gives = (node: number) => capacity[node] ?? 0;
  const free = turns.filter((node) => node !== last);
  const gaining = free.filter((node) => gives(node) >= needs(node)).sort((a, b) => needs(a) - needs(b));
  const losing = free.filter((node) => gives(node) < needs(node)).sort((a, b) => gives(b) - gives(a));
  return [...gaining, ...losing, ...turns.filter((node) => node === last)];
}

/** Returns the peak amount of already migrated memory on nodes that have yet to be drained. */
function computeBytesMovedTwice(order: readonly number[], { load, capacity, undrainedFreeBytes }: MemoryTotals): number {
  let peakBytes = 0;
  let free = undrainedFreeBytes;
  for (const node of order) {
    peakBytes = Math.max(peakBytes, (load[node] ?? 0) - free);
    free += (capacity[node] ?? 0) - (load[node] ?? 0);
  }
  return peakBytes;
}

/**
 * Chooses the order in which nodes are patched when guests do not move back. The goal is that most guests migrate only once, to a node that
 * is already patched. The calculation uses only memory totals; whether the individual guests fit is checked when each node's drain is
 * planned.
 *
 * Draining a node uses up free memory on the patched nodes, and once that node is patched, its own capacity becomes available. Guests that
 * do not fit on patched nodes go to unpatched nodes and must migrate again. This is the classic problem of scheduling jobs that consume and
 * then return a resource.
 *
 * Nodes whose capacity exceeds the memory of their guests come first, starting with the least guest memory. The other nodes follow,
 * starting with the largest capacity. This order minimises the peak amount of guest memory that is parked on unpatched nodes.
 */
import { createPlacementSolverState, type PlacementProblem } from './problem.ts';

/** The maximum number of candidate node orders for which all guest moves are planned. */
const maxOrders = 24;

/** Returns candidate orders in which to patch the nodes, most promising first. The node that runs proxroll is always last. */
export function listCandidateNodeOrders(problem: PlacementProblem): readonly (readonly number[])[] {
  if (problem.isOrderFixed === true) return [problem.turns];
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

/**
 * Returns the minimum amount of guest memory that has to be migrated twice in a run in which guests do not move back to their original
 * nodes.
 */
export function computeMinMemoryMigratedTwice(problem: PlacementProblem): number {
  const totals = sumMemoryByNode(problem);
  return computeBytesMovedTwice(findBestOrder(problem, totals), totals);
}

interface MemoryTotals {
  /** Each node's memory capacity in bytes, minus the memory of the HA guests that will fail back to it. */
  readonly capacity: readonly number[];
  readonly load: readonly number[];
  /** The total free memory on the nodes that the run does not drain. Guests that migrate there do not have to migrate again. */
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
  const { freeBytes, settled } = createPlacementSolverState(problem);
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

/**
 * Returns how much guest memory has to be migrated twice with this node order. That is the peak amount of memory that has been moved onto
 * nodes that still have to be drained.
 */
function computeBytesMovedTwice(order: readonly number[], { load, capacity, undrainedFreeBytes }: MemoryTotals): number {
  let peakBytes = 0;
  let free = undrainedFreeBytes;
  for (const node of order) {
    peakBytes = Math.max(peakBytes, (load[node] ?? 0) - free);
    free += (capacity[node] ?? 0) - (load[node] ?? 0);
  }
  return peakBytes;
}

/**
 * Finds a target for each guest of one node, and the order of the moves. Greedy placement is tried first. If some guests do not fit,
 * guests on other nodes are moved to free up memory.
 */
import { createCheapestFirstQueue } from './cheapest-first.ts';
import { TentativeGuestPlacement } from './tentative-placement.ts';
import type { PackingStrategy, TargetNodeRanking } from '../target-ranking.ts';
import {
  getPlacementGuestMemoryBytes,
  canGuestBeMovedToFreeMemory,
  applyPlacementMoves,
  clonePlacementSolverState,
  canGuestMoveToNode,
  type PlacementMove,
  type PlacementProblem,
  type PlacementSolverState,
} from './problem.ts';

export interface UnplacedGuests {
  /** These guests do not fit anywhere when the node is drained. */
  readonly unplaced: readonly number[];
  /** How much more free memory the most suitable node would need in order to take the first guest in `unplaced`. */
  readonly missingBytes: number;
  /** The HA manager would send the first unplaced guest to this node. */
  readonly sentTo?: number;
}

export type EvacuationResult =
  | { readonly kind: 'emptied'; readonly moves: readonly PlacementMove[] }
  | ({ readonly kind: 'stuck' } & UnplacedGuests);

/**
 * The number of search steps that remain for the whole plan. All nodes share this budget, so that a crowded cluster does not cause a long
 * search for every node.
 */
export interface PlacementSearchBudget {
  steps: number;
}

/** Creates the step budget for one whole plan, which amounts to a few seconds of CPU time at most. */
export function createPlacementSearchBudget(): PlacementSearchBudget {
  return { steps: 8 * maxStepsPerSearch };
}

export function solveNodeEvacuation(
  node: number,
  problem: PlacementProblem,
  state: PlacementSolverState,
  rank: TargetNodeRanking,
  fit: PackingStrategy,
  budget: PlacementSearchBudget,
): EvacuationResult {
  let stuck: EvacuationResult | undefined;
  for (const strategy of fit === 'even' ? (['even', 'full'] as const) : (['full', 'even'] as const)) {
    const draft = new TentativeGuestPlacement(node, problem, state, rank);
    draft.placeAll(strategy);
    stuck ??=
      draft.unplaced.length === 0
        ? undefined
        : { kind: 'stuck', unplaced: [...draft.unplaced], missingBytes: draft.getMissingBytes(), ...draft.describeHaTarget() };
    const sequenced = draft.unplaced.length === 0 ? orderGuestMoves(draft.listMoves(), node, problem, state) : undefined;
    if (sequenced !== undefined) return { kind: 'emptied', moves: sequenced };
  }
  // Repacking finds the solution that migrates the least memory, but it is only fast enough on small clusters. Large clusters therefore
  // first try moving or swapping single guests.
  const solvers =
    problem.guests.length <= maxGuestsToRepackFirst ? [solveByRepacking, solveByShifting] : [solveByShifting, solveByRepacking];
  for (const solve of solvers) {
    const moves = solve(node, problem, state, rank, fit, budget);
    if (moves !== undefined) return { kind: 'emptied', moves };
  }
  return stuck ?? { kind: 'stuck', unplaced: [], missingBytes: 0 };
}

const maxGuestsToRepackFirst = 60;

function solveByShifting(
  node: number,
  problem: PlacementProblem,
  state: PlacementSolverState,
  rank: TargetNodeRanking,
  fit: PackingStrategy,
): readonly PlacementMove[] | undefined {
  const draft = new TentativeGuestPlacement(node, problem, state, rank);
  draft.placeAll(fit);
  draft.freeUpMemory();
  return draft.unplaced.length === 0 ? orderGuestMoves(draft.listMoves(), node, problem, state) : undefined;
}

/** This limits one search to a few tenths of a second of CPU time. */
const maxStepsPerSearch = 1_500_000;
/** The maximum number of guest-to-node assignments that are tried for each candidate set of guests to move out of the way. */
const maxStepsPerChoice = 4_000;

/**
 * Searches for the set of guests on other nodes, with the least total memory, that must be moved so that all guests fit.
 *
 * @returns `undefined` if there is no such set or the search budget is used up.
 */
function solveByRepacking(
  node: number,
  problem: PlacementProblem,
  state: PlacementSolverState,
  rank: TargetNodeRanking,
  fit: PackingStrategy,
  budget: PlacementSearchBudget,
): readonly PlacementMove[] | undefined {
  if (budget.steps <= 0) return undefined;
  const base = new TentativeGuestPlacement(node, problem, state, rank);
  if (!base.createEmpty().tryPlaceHaGuests()) return undefined;
  const others = problem.guests
    .flatMap((_, guest) => (state.nodeByGuest[guest] !== node && canGuestBeMovedToFreeMemory(guest, problem) ? [guest] : []))
    .sort((a, b) => getPlacementGuestMemoryBytes(a, problem) - getPlacementGuestMemoryBytes(b, problem) || a - b);
  const queue = createCheapestFirstQueue<{ readonly choice: readonly number[]; readonly bytes: number }>(({ bytes }) => bytes);
  const costOf = (index: number) => getPlacementGuestMemoryBytes(others[index] ?? 0, problem);
  let remainingSteps = Math.min(maxStepsPerSearch, budget.steps);
  // Sets of guests to displace are tried in order of total memory. Each set leads to two more: one adds the next larger guest, and the
  // other replaces the set's last guest with that guest.
  for (
    let next: { readonly choice: readonly number[]; readonly bytes: number } | undefined = { choice: [], bytes: 0 };
    next !== undefined;
  ) {
    const { choice, bytes } = next;
    const draft = base.createEmpty();
    const usedSteps = draft.placeWith(
      choice.map((index) => others[index] ?? 0),
      fit,
      Math.min(remainingSteps, maxStepsPerChoice),
    );
    remainingSteps -= usedSteps;
    budget.steps -= usedSteps;
    if (draft.unplaced.length === 0) {
      const moves = orderGuestMoves(draft.listMoves(), node, problem, state);
      if (moves !== undefined) return moves;
    }
    if (remainingSteps <= 0) return undefined;
    const last = choice.at(-1) ?? -1;
    if (last + 1 < others.length) {
      queue.push({ choice: [...choice, last + 1], bytes: bytes + costOf(last + 1) });
      if (last >= 0) queue.push({ choice: [...choice.slice(0, -1), last + 1], bytes: bytes - costOf(last) + costOf(last + 1) });
    }
    next = queue.pop();
  }
  return undefined;
}

/**
 * Orders the moves so that each one fits when it is made. Moves that free up memory come first, largest first. If two moves wait for each
 * other, one guest takes a detour through a third node or through the node being drained.
 *
 * @returns `undefined` if there is no such order.
 */
export function orderGuestMoves(
  changes: readonly PlacementMove[],
  node: number,
  problem: PlacementProblem,
  before: PlacementSolverState,
): readonly PlacementMove[] | undefined {
  const state = clonePlacementSolverState(before);
  const moves: PlacementMove[] = [];
  const applyMove = (move: PlacementMove) => {
    moves.push(move);
    applyPlacementMoves([move], problem, state);
  };
  let pending = [...changes].sort(
    (a, b) =>
      Number(a.from === node) - Number(b.from === node) ||
      getPlacementGuestMemoryBytes(b.guest, problem) - getPlacementGuestMemoryBytes(a.guest, problem) ||
      a.guest - b.guest,
  );
  // Each guest takes at most one detour, so the loop terminates.
  const detoured = new Set<number>();
  while (pending.length > 0) {
    const waiting = pending.filter(({ from }) => from !== node);
    const fits = ({ guest, to }: PlacementMove) => (state.freeBytes[to] ?? 0) >= getPlacementGuestMemoryBytes(guest, problem);
    const next = waiting.length > 0 ? waiting.find(fits) : pending.find(fits);
    if (next !== undefined) {
      applyMove(next);
      pending = pending.filter((move) => move !== next);
      continue;
    }
    const detour = waiting.length === 0 ? undefined : findDetour(waiting, detoured, problem, state);
    const drainMove = pending.find((move) => move.from === node && fits(move));
    if (detour !== undefined) {
      detoured.add(detour.guest);
      applyMove(detour);
      pending = pending.map((move) => (move.guest === detour.guest ? { ...move, from: detour.to } : move));
      // A guest that was temporarily moved onto the node being drained is from now on treated like that node's own guests.
    } else if (drainMove !== undefined) {
      applyMove(drainMove);
      pending = pending.filter((move) => move !== drainMove);
    } else return undefined;
  }
  return moves;
}

/** Finds the smallest waiting guest that can temporarily move to a third node. */
function findDetour(
  waiting: readonly PlacementMove[],
  detoured: ReadonlySet<number>,
  problem: PlacementProblem,
  state: PlacementSolverState,
): PlacementMove | undefined {
  const bySize = [...waiting].sort(
    (a, b) => getPlacementGuestMemoryBytes(a.guest, problem) - getPlacementGuestMemoryBytes(b.guest, problem) || a.guest - b.guest,
  );
  for (const { guest, from, to } of bySize) {
    if (detoured.has(guest)) continue;
    const via = problem.nodes.findIndex(
      (_, node) =>
        node !== from &&
        node !== to &&
        canGuestMoveToNode(guest, node, problem, state) &&
        (!problem.oneWay || state.patched[node] !== true || state.patched[to] === true) &&
        (state.freeBytes[node] ?? 0) >= getPlacementGuestMemoryBytes(guest, problem),
    );
    if (via >= 0) return { guest, from, to: via };
  }
  return undefined;
}

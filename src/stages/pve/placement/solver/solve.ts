/**
 * Chooses the order of the nodes and a target for each guest. It minimises the migrated memory and ensures that every move fits, including
 * the moves back. The result is deterministic.
 *
 * CPU load is not considered. The HA manager's choices are predicted from its own rules, and the other guests are placed around them.
 */
import { findMemoryShortage, computeMinMigratedMemoryBytes, type MemoryShortage } from './bounds.ts';
import type { PackingStrategy, TargetNodeRanking } from '../target-ranking.ts';
import { createPlacementSearchBudget, solveNodeEvacuation, type PlacementSearchBudget, type UnplacedGuests } from './evacuation.ts';
import { searchAllPlacements } from './exhaustive-search.ts';
import { listCandidateNodeOrders } from './node-order.ts';
import {
  applyPlacementMoves,
  isMovedBackByHa,
  sumMigratedMemoryBytes,
  reverseGuestMoves,
  createPlacementSolverState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementSolverState,
  type NodeDrainMoves,
} from './problem.ts';

export type PlacementSolution =
  | { readonly kind: 'planned'; readonly turns: readonly NodeDrainMoves[]; readonly movedBytes: number; readonly boundBytes: number }
  /** The solver has proved that no placement exists. */
  | ({ readonly kind: 'impossible' } & MemoryShortage)
  /** The heuristics found no solution, and the problem is too large for an exhaustive search. */
  | ({ readonly kind: 'not-found'; readonly node: number } & UnplacedGuests);

export function solvePlacement(problem: PlacementProblem): PlacementSolution {
  const shortage = findMemoryShortage(problem);
  if (shortage !== undefined) return { kind: 'impossible', ...shortage };
  const boundBytes = computeMinMigratedMemoryBytes(problem);
  const attempt = solvePlacementWithHeuristics(problem, boundBytes);
  if (attempt.kind === 'planned') return { ...attempt, boundBytes };
  const exhaustiveResult = searchAllPlacements(problem);
  if (exhaustiveResult.kind === 'found')
    return { kind: 'planned', turns: exhaustiveResult.turns, movedBytes: exhaustiveResult.movedBytes, boundBytes };
  const { node, unplaced, missingBytes, sentTo } = attempt;
  return exhaustiveResult.kind === 'none'
    ? { kind: 'impossible', node, missingBytes, candidateNodes: problem.nodes.map((_, index) => index) }
    : { kind: 'not-found', node, unplaced, missingBytes, ...(sentTo === undefined ? {} : { sentTo }) };
}

/** Solves the problem without an exhaustive search. This finds a solution for nearly every problem that has one. */
export function solvePlacementWithHeuristics(problem: PlacementProblem, boundBytes: number): HeuristicResult {
  return problem.returns ? solveWithReturn(problem) : solveWithRotation(problem, boundBytes);
}

type HeuristicResult =
  | { readonly kind: 'planned'; readonly turns: readonly NodeDrainMoves[]; readonly movedBytes: number }
  | ({ readonly kind: 'stuck'; readonly node: number; readonly done: number } & UnplacedGuests);

/** Plans a run in which guests move back after each node is patched. Guests that were moved to make room for them move back too. */
function solveWithReturn(problem: PlacementProblem): HeuristicResult {
  const state = createPlacementSolverState(problem);
  const budget = createPlacementSearchBudget();
  const turns: NodeDrainMoves[] = [];
  for (const node of [...problem.turns].sort((a, b) => Number(a === problem.last) - Number(b === problem.last))) {
    const evacuate = (rank: TargetNodeRanking) => solveNodeEvacuation(node, problem, state, rank, 'even', budget);
    const preferred = problem.lastResort === undefined ? undefined : evacuate((target) => Number(problem.lastResort?.[target]));
    // A preference for some nodes must not hide a placement that the heuristics would find without it.
    const evacuation = preferred?.kind === 'emptied' ? preferred : evacuate(() => 0);
    if (evacuation.kind === 'stuck') return { ...evacuation, node, done: turns.length };
    turns.push({ node, out: evacuation.moves, back: reverseGuestMoves(evacuation.moves) });
    state.settled[node] = true;
    state.patched[node] = true;
  }
  return { kind: 'planned', turns, movedBytes: sumTurnBytes(turns, problem) };
}

/** Plans a run in which guests do not move back. Node orders are tried until one moves no more than `boundBytes`, the known minimum. */
function solveWithRotation(problem: PlacementProblem, boundBytes: number): HeuristicResult {
  let best: HeuristicResult | undefined;
  const budget = createPlacementSearchBudget();
  for (const order of listCandidateNodeOrders(problem))
    for (const fit of ['even', 'full'] as const) {
      const attempt = solveInOrder(order, fit, problem, budget);
      if (best === undefined || isBetter(attempt, best)) best = attempt;
      if (best.kind === 'planned' && best.movedBytes <= boundBytes) return best;
    }
  return best ?? { kind: 'planned', turns: [], movedBytes: 0 };
}

function isBetter(a: HeuristicResult, b: HeuristicResult): boolean {
  if (a.kind === 'planned') return b.kind !== 'planned' || a.movedBytes < b.movedBytes;
  return b.kind === 'stuck' && a.done > b.done;
}

function solveInOrder(
  order: readonly number[],
  fit: PackingStrategy,
  problem: PlacementProblem,
  budget: PlacementSearchBudget,
): HeuristicResult {
  const state = createPlacementSolverState(problem);
  const turns: NodeDrainMoves[] = [];
  for (const [index, node] of order.entries()) {
    const evacuation = solveNodeEvacuation(node, problem, state, rankTargets(index, order, state), fit, budget);
    if (evacuation.kind === 'stuck') return { ...evacuation, node, done: turns.length };
    applyPlacementMoves(evacuation.moves, problem, state);
    state.settled[node] = true;
    state.patched[node] = true;
    const back = planHaFailback(node, evacuation.moves, problem, state);
    if (back === undefined) return { kind: 'stuck', node, unplaced: [], missingBytes: 0, done: turns.length };
    applyPlacementMoves(back, problem, state);
    turns.push({ node, out: evacuation.moves, back });
  }
  return { kind: 'planned', turns, movedBytes: sumTurnBytes(turns, problem) };
}

/**
 * Ranks the nodes as migration targets. Patched nodes rank first. Unpatched nodes rank higher the later they are drained, because more
 * memory will be free by the time their guests have to migrate again.
 */
function rankTargets(index: number, order: readonly number[], state: PlacementSolverState): TargetNodeRanking {
  const positions = new Map(order.map((node, position) => [node, position]));
  return (node) => (state.settled[node] === true ? 0 : 1 + order.length - Math.max(index, positions.get(node) ?? index));
}

/**
 * Plans the HA manager's failback of HA guests to `node`, which happens even if other guests stay on their new nodes. Returns `undefined`
 * if the HA guests do not fit.
 */
function planHaFailback(
  node: number,
  out: readonly PlacementMove[],
  problem: PlacementProblem,
  state: PlacementSolverState,
): readonly PlacementMove[] | undefined {
  const back = out
    .filter(({ guest, from }) => isMovedBackByHa(guest, problem) && from === node)
    .map(({ guest, from, to }) => ({ guest, from: to, to: from }));
  return sumMigratedMemoryBytes(back, problem) <= (state.freeBytes[node] ?? 0) ? back : undefined;
}

function sumTurnBytes(turns: readonly NodeDrainMoves[], problem: PlacementProblem): number {
  return turns.reduce((sum, { out, back }) => sum + sumMigratedMemoryBytes(out, problem) + sumMigratedMemoryBytes(back, problem), 0);
}

/**
 * Plans the moves of a whole run: the order of nodes and where each guest goes, so that little memory is moved and everything fits at every step,
 * also on the way home. Deterministic.
 */
import { findMemoryShortage, computeMinMovedBytes, type MemoryShortage } from './bounds.ts';
import type { PackingStrategy, NodeRanking } from './draft.ts';
import { createSearchBudget, solveNodeEvacuation, type SearchBudget, type UnplacedGuests } from './evacuation.ts';
import { searchAllPlacements } from './exhaustive-search.ts';
import { listCandidateNodeOrders } from './node-order.ts';
import {
  applyMoves,
  isMovedBackByHa,
  sumMovedBytes,
  reverseMoves,
  createPlacementState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementState,
  type PlacementTurn,
} from './problem.ts';

export type PlacementSolution =
  | { readonly kind: 'planned'; readonly turns: readonly PlacementTurn[]; readonly movedBytes: number; readonly boundBytes: number }
  /** It is certain that no plan exists. */
  | ({ readonly kind: 'impossible' } & MemoryShortage)
  /** None was found, and there is too much to try everything. */
  | ({ readonly kind: 'not-found'; readonly node: number } & UnplacedGuests);

export function solvePlacement(problem: PlacementProblem): PlacementSolution {
  const shortage = findMemoryShortage(problem);
  if (shortage !== undefined) return { kind: 'impossible', ...shortage };
  const boundBytes = computeMinMovedBytes(problem);
  const attempt = solveWithHeuristics(problem, boundBytes);
  if (attempt.kind === 'planned') return { ...attempt, boundBytes };
  const everything = searchAllPlacements(problem);
  if (everything.kind === 'found') return { kind: 'planned', turns: everything.turns, movedBytes: everything.movedBytes, boundBytes };
  const { node, unplaced, missingBytes, sentTo } = attempt;
  return everything.kind === 'none'
    ? { kind: 'impossible', node, missingBytes, among: problem.nodes.map((_, index) => index) }
    : { kind: 'not-found', node, unplaced, missingBytes, ...(sentTo === undefined ? {} : { sentTo }) };
}

/** Rules of thumb find nearly every plan there is. */
export function solveWithHeuristics(problem: PlacementProblem, boundBytes: number): HeuristicResult {
  return problem.returns ? solveWithReturn(problem) : solveWithRotation(problem, boundBytes);
}

type HeuristicResult =
  | { readonly kind: 'planned'; readonly turns: readonly PlacementTurn[]; readonly movedBytes: number }
  | ({ readonly kind: 'stuck'; readonly node: number; readonly done: number } & UnplacedGuests);

/** Its guests leave each node and come back, and so do those that made room for them. */
function solveWithReturn(problem: PlacementProblem): HeuristicResult {
  const standing = createPlacementState(problem);
  const effort = createSearchBudget();
  const turns: PlacementTurn[] = [];
  for (const node of [...problem.turns].sort((a, b) => Number(a === problem.last) - Number(b === problem.last))) {
    const emptied = solveNodeEvacuation(node, problem, standing, () => 0, 'even', effort);
    if (emptied.kind === 'stuck') return { ...emptied, node, done: turns.length };
    turns.push({ node, out: emptied.moves, back: reverseMoves(emptied.moves) });
    standing.settled[node] = true;
    standing.patched[node] = true;
  }
  return { kind: 'planned', turns, movedBytes: sumTurnBytes(turns, problem) };
}

/** Tries promising orders until one moves no more than it must. */
function solveWithRotation(problem: PlacementProblem, boundBytes: number): HeuristicResult {
  let best: HeuristicResult | undefined;
  const effort = createSearchBudget();
  for (const order of listCandidateNodeOrders(problem))
    for (const fit of ['even', 'full'] as const) {
      const attempt = solveInOrder(order, fit, problem, effort);
      if (best === undefined || isBetter(attempt, best)) best = attempt;
      if (best.kind === 'planned' && best.movedBytes <= boundBytes) return best;
    }
  return best ?? { kind: 'planned', turns: [], movedBytes: 0 };
}

function isBetter(a: HeuristicResult, b: HeuristicResult): boolean {
  if (a.kind === 'planned') return b.kind !== 'planned' || a.movedBytes < b.movedBytes;
  return b.kind === 'stuck' && a.done > b.done;
}

function solveInOrder(order: readonly number[], fit: PackingStrategy, problem: PlacementProblem, effort: SearchBudget): HeuristicResult {
  const standing = createPlacementState(problem);
  const turns: PlacementTurn[] = [];
  for (const [index, node] of order.entries()) {
    const emptied = solveNodeEvacuation(node, problem, standing, rankTargets(index, order, standing), fit, effort);
    if (emptied.kind === 'stuck') return { ...emptied, node, done: turns.length };
    applyMoves(emptied.moves, problem, standing);
    standing.settled[node] = true;
    standing.patched[node] = true;
    const back = planHaFailback(node, emptied.moves, problem, standing);
    if (back === undefined) return { kind: 'stuck', node, unplaced: [], missingBytes: 0, done: turns.length };
    applyMoves(back, problem, standing);
    turns.push({ node, out: emptied.moves, back });
  }
  return { kind: 'planned', turns, movedBytes: sumTurnBytes(turns, problem) };
}

/** Nodes that are done come first, then those whose turn is furthest away: there will be most room then. */
function rankTargets(index: number, order: readonly number[], standing: PlacementState): NodeRanking {
  const place = new Map(order.map((node, at) => [node, at]));
  return (node) => (standing.settled[node] === true ? 0 : 1 + order.length - Math.max(index, place.get(node) ?? index));
}

/** Where guests rotate, only those that the HA manager brings back go home. */
function planHaFailback(
  node: number,
  out: readonly PlacementMove[],
  problem: PlacementProblem,
  standing: PlacementState,
): readonly PlacementMove[] | undefined {
  const back = out
    .filter(({ guest, from }) => isMovedBackByHa(guest, problem) && from === node)
    .map(({ guest, from, to }) => ({ guest, from: to, to: from }));
  return sumMovedBytes(back, problem) <= (standing.freeBytes[node] ?? 0) ? back : undefined;
}

function sumTurnBytes(turns: readonly PlacementTurn[], problem: PlacementProblem): number {
  return turns.reduce((sum, { out, back }) => sum + sumMovedBytes(out, problem) + sumMovedBytes(back, problem), 0);
}

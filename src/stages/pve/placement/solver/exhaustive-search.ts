/**
 * Searches all possible guest placements of a small cluster, starting with those that migrate the least memory. When the heuristics find no
 * solution, this search determines whether one exists.
 */
import { createCheapestFirstQueue } from './cheapest-first.ts';
import {
  getPlacementGuestMemoryBytes,
  clonePlacementSolverState,
  canGuestBeMovedToFreeMemory,
  canGuestMoveToNode,
  createPlacementSolverState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementSolverState,
  type NodeDrainMoves,
} from './problem.ts';

export type ExhaustivePlacementResult =
  | { readonly kind: 'found'; readonly turns: readonly NodeDrainMoves[]; readonly movedBytes: number }
  | { readonly kind: 'none' }
  | { readonly kind: 'too-many' };

/** This limits the search to about a second of CPU time. */
const maxStates = 150_000;

interface SearchState {
  readonly placement: PlacementSolverState;
  readonly movedBytes: number;
  readonly parent?: SearchState;
  readonly action?: PlacementMove | number;
}

/** Returns `too-many` without searching if the problem is too large or has a guest that cannot be placed freely, such as an HA guest. */
export function searchAllPlacements(problem: PlacementProblem): ExhaustivePlacementResult {
  const { nodes, guests, turns, last } = problem;
  if (guests.some((_, guest) => !canGuestBeMovedToFreeMemory(guest, problem))) return { kind: 'too-many' };
  if (nodes.length ** guests.length > maxStates * 20) return { kind: 'too-many' };
  const home = guests.map(({ node }) => node).join(',');
  const queue = createCheapestFirstQueue<SearchState>(({ movedBytes }) => movedBytes);
  const best = new Map<string, number>();
  const toKey = ({ nodeByGuest, patched }: PlacementSolverState) => `${nodeByGuest.join(',')}|${patched.map(Number).join('')}`;
  const enqueue = (state: SearchState) => {
    const key = toKey(state.placement);
    if ((best.get(key) ?? Infinity) <= state.movedBytes) return;
    best.set(key, state.movedBytes);
    queue.push(state);
  };
  enqueue({ placement: createPlacementSolverState(problem), movedBytes: 0 });
  let tried = 0;
  for (let state = queue.pop(); state !== undefined; state = queue.pop()) {
    const { placement, movedBytes } = state;
    if ((best.get(toKey(placement)) ?? 0) < movedBytes) continue;
    if (++tried > maxStates) return { kind: 'too-many' };
    const waiting = turns.filter((node) => placement.patched[node] !== true);
    if (waiting.length === 0 && (!problem.returns || placement.nodeByGuest.join(',') === home))
      return { kind: 'found', turns: reconstructTurns(state), movedBytes };
    for (const node of problem.isOrderFixed === true ? waiting.slice(0, 1) : waiting) {
      if ((node === last && waiting.length > 1) || placement.nodeByGuest.includes(node)) continue;
      const next = clonePlacementSolverState(placement);
      next.patched[node] = true;
      next.settled[node] = true;
      enqueue({ placement: next, movedBytes, parent: state, action: node });
    }
    for (let guest = 0; guest < guests.length; guest++)
      for (let to = 0; to < nodes.length; to++) {
        const from = placement.nodeByGuest[guest] ?? to;
        const bytes = getPlacementGuestMemoryBytes(guest, problem);
        if (to === from || (placement.freeBytes[to] ?? 0) < bytes || !canGuestMoveToNode(guest, to, problem, placement)) continue;
        const next = clonePlacementSolverState(placement);
        next.nodeByGuest[guest] = to;
        next.freeBytes[from] = (next.freeBytes[from] ?? 0) + bytes;
        next.freeBytes[to] = (next.freeBytes[to] ?? 0) - bytes;
        enqueue({ placement: next, movedBytes: movedBytes + bytes, parent: state, action: { guest, from, to } });
      }
  }
  return { kind: 'none' };
}

/**
 * Converts the solution's sequence of moves into a list of moves for each node. Each move is assigned to the node that is patched next.
 * Moves that follow the last node become that node's return moves.
 */
function reconstructTurns(end: SearchState): readonly NodeDrainMoves[] {
  const steps: (PlacementMove | number)[] = [];
  for (let state: SearchState | undefined = end; state !== undefined; state = state.parent)
    if (state.action !== undefined) steps.unshift(state.action);
  const turns: NodeDrainMoves[] = [];
  let moves: PlacementMove[] = [];
  for (const step of steps)
    if (typeof step === 'number') {
      turns.push({ node: step, out: moves, back: [] });
      moves = [];
    } else moves.push(step);
  const final = turns.pop();
  return final === undefined ? [] : [...turns, { ...final, back: moves }];
}

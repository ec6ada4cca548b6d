/** Tries everything on a small cluster, cheapest first: it shows whether there is a plan at all where rules of thumb find none. */
import { MinHeap } from './min-heap.ts';
import {
  getGuestBytes,
  clonePlacementState,
  canBeDisplaced,
  canMoveTo,
  createPlacementState,
  type PlacementMove,
  type PlacementProblem,
  type PlacementState,
  type PlacementTurn,
} from './problem.ts';

export type ExhaustiveSearchResult =
  | { readonly kind: 'found'; readonly turns: readonly PlacementTurn[]; readonly movedBytes: number }
  | { readonly kind: 'none' }
  | { readonly kind: 'too-many' };

/** About a second of CPU. */
const maxStates = 150_000;

interface SearchState {
  readonly standing: PlacementState;
  readonly movedBytes: number;
  readonly before?: SearchState;
  readonly by?: PlacementMove | number;
}

/** Guests that we cannot send where they are needed, such as those of the HA manager, leave nothing to try. */
export function searchAllPlacements(problem: PlacementProblem): ExhaustiveSearchResult {
  const { nodes, guests, turns, last } = problem;
  if (guests.some((_, guest) => !canBeDisplaced(guest, problem))) return { kind: 'too-many' };
  if (nodes.length ** guests.length > maxStates * 20) return { kind: 'too-many' };
  const home = guests.map(({ node }) => node).join(',');
  const queue = new MinHeap<SearchState>((one, other) => one.movedBytes - other.movedBytes);
  const best = new Map<string, number>();
  const keyOf = ({ nodeByGuest: at, patched }: PlacementState) => `${at.join(',')}|${patched.map(Number).join('')}`;
  const offer = (state: SearchState) => {
    const key = keyOf(state.standing);
    if ((best.get(key) ?? Infinity) <= state.movedBytes) return;
    best.set(key, state.movedBytes);
    queue.push(state);
  };
  offer({ standing: createPlacementState(problem), movedBytes: 0 });
  let tried = 0;
  for (let state = queue.pop(); state !== undefined; state = queue.pop()) {
    const { standing, movedBytes } = state;
    if ((best.get(keyOf(standing)) ?? 0) < movedBytes) continue;
    if (++tried > maxStates) return { kind: 'too-many' };
    const waiting = turns.filter((node) => standing.patched[node] !== true);
    if (waiting.length === 0 && (!problem.returns || standing.nodeByGuest.join(',') === home))
      return { kind: 'found', turns: reconstructTurns(state), movedBytes };
    for (const node of waiting) {
      if ((node === last && waiting.length > 1) || standing.nodeByGuest.includes(node)) continue;
      const next = clonePlacementState(standing);
      next.patched[node] = true;
      next.settled[node] = true;
      offer({ standing: next, movedBytes, before: state, by: node });
    }
    for (let guest = 0; guest < guests.length; guest++)
      for (let to = 0; to < nodes.length; to++) {
        const from = standing.nodeByGuest[guest] ?? to;
        const bytes = getGuestBytes(guest, problem);
        if (to === from || (standing.freeBytes[to] ?? 0) < bytes || !canMoveTo(guest, to, problem, standing)) continue;
        const next = clonePlacementState(standing);
        next.nodeByGuest[guest] = to;
        next.freeBytes[from] = (next.freeBytes[from] ?? 0) + bytes;
        next.freeBytes[to] = (next.freeBytes[to] ?? 0) - bytes;
        offer({ standing: next, movedBytes: movedBytes + bytes, before: state, by: { guest, from, to } });
      }
  }
  return { kind: 'none' };
}

/** Moves belong to the turn that follows them; those after the last turn are its way back. */
function reconstructTurns(end: SearchState): readonly PlacementTurn[] {
  const steps: (PlacementMove | number)[] = [];
  for (let state: SearchState | undefined = end; state !== undefined; state = state.before)
    if (state.by !== undefined) steps.unshift(state.by);
  const turns: PlacementTurn[] = [];
  let moves: PlacementMove[] = [];
  for (const step of steps)
    if (typeof step === 'number') {
      turns.push({ node: step, out: moves, back: [] });
      moves = [];
    } else moves.push(step);
  const final = turns.pop();
  return final === undefined ? [] : [...turns, { ...final, back: moves }];
}

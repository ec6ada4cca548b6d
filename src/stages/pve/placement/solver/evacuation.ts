/**
 * Where each guest of a node goes, which others make room for them where that must be, and in which order. Rules of thumb come first; where guests
 * are left without a place, others are moved until it fits.
 */
import { PlacementDraft, type PackingStrategy, type NodeRanking } from './draft.ts';
import { MinHeap } from './min-heap.ts';
import {
  getGuestBytes,
  canBeDisplaced,
  applyMoves,
  clonePlacementState,
  canMoveTo,
  type PlacementMove,
  type PlacementProblem,
  type PlacementState,
} from './problem.ts';

export interface UnplacedGuests {
  /** Guests without a place when the node is emptied. */
  readonly unplaced: readonly number[];
  /** What the best place for the first of them lacks. */
  readonly missingBytes: number;
  /** Where the HA manager sends the first of them. */
  readonly sentTo?: number;
}

export type EvacuationResult =
  | { readonly kind: 'emptied'; readonly moves: readonly PlacementMove[] }
  | ({ readonly kind: 'stuck' } & UnplacedGuests);

/** What one plan may still spend on searching; it is changed as that is spent, so that a crowded cluster does not cost much time in each turn. */
export interface SearchBudget {
  looks: number;
}

/** A few seconds of CPU at most. */
export function createSearchBudget(): SearchBudget {
  return { looks: 8 * maxStepsPerSearch };
}

export function solveNodeEvacuation(
  node: number,
  problem: PlacementProblem,
  standing: PlacementState,
  rank: NodeRanking,
  fit: PackingStrategy,
  effort: SearchBudget,
): EvacuationResult {
  let stuck: EvacuationResult | undefined;
  for (const way of fit === 'even' ? (['even', 'full'] as const) : (['full', 'even'] as const)) {
    const draft = new PlacementDraft(node, problem, standing, rank);
    draft.placeAll(way);
    stuck ??=
      draft.unplaced.length === 0
        ? undefined
        : { kind: 'stuck', unplaced: [...draft.unplaced], missingBytes: draft.missingBytes(), ...draft.astray() };
    const inReach = draft.unplaced.length === 0 ? sequenceMoves(draft.changes(), node, problem, standing) : undefined;
    if (inReach !== undefined) return { kind: 'emptied', moves: inReach };
  }
  // The search finds the cheapest way where it ends in time, which it does on small clusters.
  const ways = problem.guests.length <= maxGuestsToRepackFirst ? [solveByRepacking, solveByShifting] : [solveByShifting, solveByRepacking];
  for (const way of ways) {
    const moves = way(node, problem, standing, rank, fit, effort);
    if (moves !== undefined) return { kind: 'emptied', moves };
  }
  return stuck ?? { kind: 'stuck', unplaced: [], missingBytes: 0 };
}

const maxGuestsToRepackFirst = 60;

function solveByShifting(
  node: number,
  problem: PlacementProblem,
  standing: PlacementState,
  rank: NodeRanking,
  fit: PackingStrategy,
): readonly PlacementMove[] | undefined {
  const draft = new PlacementDraft(node, problem, standing, rank);
  draft.placeAll(fit);
  draft.makeRoom();
  return draft.unplaced.length === 0 ? sequenceMoves(draft.changes(), node, problem, standing) : undefined;
}

/** How much one search may look at: tenths of a second of CPU. */
const maxStepsPerSearch = 1_500_000;
/** How many placements are tried for one choice of other guests. */
const maxStepsPerChoice = 4_000;

/** Looks for the cheapest choice of other guests whose moving makes all of them fit. @returns nothing when there is none or the search gave up */
function solveByRepacking(
  node: number,
  problem: PlacementProblem,
  standing: PlacementState,
  rank: NodeRanking,
  fit: PackingStrategy,
  effort: SearchBudget,
): readonly PlacementMove[] | undefined {
  if (effort.looks <= 0) return undefined;
  const base = new PlacementDraft(node, problem, standing, rank);
  if (!base.fresh().placesManaged()) return undefined;
  const others = problem.guests
    .flatMap((_, guest) => (standing.nodeByGuest[guest] !== node && canBeDisplaced(guest, problem) ? [guest] : []))
    .sort((a, b) => getGuestBytes(a, problem) - getGuestBytes(b, problem) || a - b);
  const queue = new MinHeap<{ readonly choice: readonly number[]; readonly bytes: number }>((one, other) => one.bytes - other.bytes);
  const costOf = (index: number) => getGuestBytes(others[index] ?? 0, problem);
  let left = Math.min(maxStepsPerSearch, effort.looks);
  // Each choice has two successors: its last one replaced by the next larger, or the next larger added.
  for (
    let next: { readonly choice: readonly number[]; readonly bytes: number } | undefined = { choice: [], bytes: 0 };
    next !== undefined;
  ) {
    const { choice, bytes } = next;
    const draft = base.fresh();
    const looked = draft.placeWith(
      choice.map((index) => others[index] ?? 0),
      fit,
      Math.min(left, maxStepsPerChoice),
    );
    left -= looked;
    effort.looks -= looked;
    if (draft.unplaced.length === 0) {
      const moves = sequenceMoves(draft.changes(), node, problem, standing);
      if (moves !== undefined) return moves;
    }
    if (left <= 0) return undefined;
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
 * The order in which each move fits at its time: first those that make room, biggest first. Two that wait for each other take a detour over a third
 * node, or over the one that is being emptied.
 * @returns nothing when there is no such order
 */
export function sequenceMoves(
  changes: readonly PlacementMove[],
  node: number,
  problem: PlacementProblem,
  before: PlacementState,
): readonly PlacementMove[] | undefined {
  const standing = clonePlacementState(before);
  const moves: PlacementMove[] = [];
  const make = (move: PlacementMove) => {
    moves.push(move);
    applyMoves([move], problem, standing);
  };
  let pending = [...changes].sort(
    (a, b) =>
      Number(a.from === node) - Number(b.from === node) ||
      getGuestBytes(b.guest, problem) - getGuestBytes(a.guest, problem) ||
      a.guest - b.guest,
  );
  // At most one for each guest, so this ends.
  const detoured = new Set<number>();
  while (pending.length > 0) {
    const waiting = pending.filter(({ from }) => from !== node);
    const fits = ({ guest, to }: PlacementMove) => (standing.freeBytes[to] ?? 0) >= getGuestBytes(guest, problem);
    const next = waiting.length > 0 ? waiting.find(fits) : pending.find(fits);
    if (next !== undefined) {
      make(next);
      pending = pending.filter((move) => move !== next);
      continue;
    }
    const detour = waiting.length === 0 ? undefined : findDetour(waiting, detoured, problem, standing);
    const own = pending.find((move) => move.from === node && fits(move));
    if (detour !== undefined) {
      detoured.add(detour.guest);
      make(detour);
      pending = pending.map((move) => (move.guest === detour.guest ? { ...move, from: detour.to } : move));
      // A guest that goes over the emptied node is one of its guests from now on.
    } else if (own !== undefined) {
      make(own);
      pending = pending.filter((move) => move !== own);
    } else return undefined;
  }
  return moves;
}

/** The smallest guest that can go to a third node meanwhile. */
function findDetour(
  waiting: readonly PlacementMove[],
  detoured: ReadonlySet<number>,
  problem: PlacementProblem,
  standing: PlacementState,
): PlacementMove | undefined {
  const bySize = [...waiting].sort((a, b) => getGuestBytes(a.guest, problem) - getGuestBytes(b.guest, problem) || a.guest - b.guest);
  for (const { guest, from, to } of bySize) {
    if (detoured.has(guest)) continue;
    const over = problem.nodes.findIndex(
      (_, node) =>
        node !== from &&
        node !== to &&
        canMoveTo(guest, node, problem, standing) &&
        (!problem.oneWay || standing.patched[node] !== true || standing.patched[to] === true) &&
        (standing.freeBytes[node] ?? 0) >= getGuestBytes(guest, problem),
    );
    if (over >= 0) return { guest, from, to: over };
  }
  return undefined;
}

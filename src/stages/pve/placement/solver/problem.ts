/**
 * Moving guests off several nodes, one after the other, as plain numbers. Nodes and guests are named by their index. A guest that may not move is
 * left out, and its memory is taken off its node.
 */

export interface PlacementNode {
  readonly name: string;
  /** What these guests may take there together, in bytes; negative when the node has promised too much already. */
  readonly capacityBytes: number;
}

export interface PlacementGuest {
  readonly vmid: number;
  readonly bytes: number;
  readonly node: number;
  /** By node; its own node counts when it may come back. */
  readonly allowed: readonly boolean[];
  /** Guests of the HA manager go where it sends them, and come home when their node is back. */
  readonly mover: 'us' | 'manager';
  /** How much the manager wants it on each node, and its service name. Missing: on every node alike. */
  readonly managed?: { readonly sid: string; readonly priorities: readonly (number | undefined)[] };
  /** Whether the manager leaves it where it was sent when its node is back. */
  readonly stays?: boolean;
  /** It does not make room for others: moving it costs more than memory. */
  readonly onlyInTurn?: boolean;
}

/** A rule of the HA manager about its guests. */
export interface PlacementRule {
  readonly kind: 'together' | 'apart';
  readonly guests: readonly number[];
}

export interface PlacementProblem {
  readonly nodes: readonly PlacementNode[];
  readonly guests: readonly PlacementGuest[];
  /** The nodes to be emptied, in the order that is kept where nothing is gained by another. */
  readonly turns: readonly number[];
  /** The last of them: proxroll runs there. */
  readonly last?: number;
  /** Whether guests go home as soon as their node is back. Else they stay, and rotate. */
  readonly returns: boolean;
  /** Whether a guest cannot go from a patched node to one that is not: its QEMU would be older. */
  readonly oneWay: boolean;
  readonly rules?: readonly PlacementRule[];
  /** Services that are no guests here, by node, where the manager only counts services. Missing: it looks at memory too. */
  readonly services?: readonly number[];
  /** Where the manager goes by the memory that nodes report as in use, though some of it is free. Missing: it finds the room there is. */
  readonly reportedMemory?: readonly ReportedMemory[];
}

export interface ReportedMemory {
  readonly totalBytes: number;
  /** ZFS's cache: counted as taken, but given to guests when they need it. */
  readonly cachedBytes: number;
}

export interface PlacementMove {
  readonly guest: number;
  readonly from: number;
  readonly to: number;
}

/** One node is emptied, patched, and gets its guests back. Each move fits at its time. */
export interface PlacementTurn {
  readonly node: number;
  readonly out: readonly PlacementMove[];
  readonly back: readonly PlacementMove[];
}

/** Changed in place: a search goes through very many of them. */
export interface PlacementState {
  readonly nodeByGuest: number[];
  readonly freeBytes: number[];
  /** By node: whether it was patched, or never will be. Guests there need not move again. */
  readonly settled: boolean[];
  readonly patched: boolean[];
}

export function createPlacementState({ nodes, guests, turns }: PlacementProblem): PlacementState {
  const free = nodes.map((node) => node.capacityBytes);
  for (const guest of guests) free[guest.node] = (free[guest.node] ?? 0) - guest.bytes;
  return {
    nodeByGuest: guests.map((guest) => guest.node),
    freeBytes: free,
    settled: nodes.map((_, node) => !turns.includes(node)),
    patched: nodes.map(() => false),
  };
}

export function clonePlacementState({ nodeByGuest: at, freeBytes: free, settled, patched }: PlacementState): PlacementState {
  return { nodeByGuest: [...at], freeBytes: [...free], settled: [...settled], patched: [...patched] };
}

export function applyMoves(moves: readonly PlacementMove[], problem: PlacementProblem, standing: PlacementState): void {
  for (const { guest, from, to } of moves) {
    const bytes = getGuestBytes(guest, problem);
    standing.nodeByGuest[guest] = to;
    standing.freeBytes[from] = (standing.freeBytes[from] ?? 0) + bytes;
    standing.freeBytes[to] = (standing.freeBytes[to] ?? 0) - bytes;
  }
}

export function canMoveTo(guest: number, to: number, problem: PlacementProblem, standing: PlacementState): boolean {
  if (problem.guests[guest]?.allowed[to] !== true) return false;
  return !problem.oneWay || standing.patched[standing.nodeByGuest[guest] ?? 0] !== true || standing.patched[to] === true;
}

/** The manager brings its guests home also where guests rotate. */
export function isMovedBackByHa(guest: number, problem: PlacementProblem): boolean {
  const { mover, stays } = problem.guests[guest] ?? { mover: 'us' };
  return mover === 'manager' && stays !== true;
}

export function canBeDisplaced(guest: number, problem: PlacementProblem): boolean {
  const { mover, onlyInTurn } = problem.guests[guest] ?? { mover: 'manager' };
  return mover === 'us' && onlyInTurn !== true;
}

export function getGuestBytes(guest: number, problem: PlacementProblem): number {
  return problem.guests[guest]?.bytes ?? 0;
}

export function sumMovedBytes(moves: readonly PlacementMove[], problem: PlacementProblem): number {
  return moves.reduce((sum, { guest }) => sum + getGuestBytes(guest, problem), 0);
}

/** Each move freed what it takes on the way back, so they fit. */
export function reverseMoves(moves: readonly PlacementMove[]): readonly PlacementMove[] {
  return moves.map(({ guest, from, to }) => ({ guest, from: to, to: from })).reverse();
}

/** Decides which node is the better target for a guest, both in the plan and when a drain has to choose again. */
import type { QueryResult } from '../../../model/query-result.ts';
import { compareNamesIgnoringCase } from '../../../model/text/compare-names.ts';

/** Ranks a node as a migration target. A lower rank is better, and ties are broken by free memory. */
export type TargetNodeRanking = (node: number) => number;
/**
 * `even` prefers the node with the most free memory, which spreads the load. `full` prefers the one with the least, which preserves space
 * for large guests.
 */
export type PackingStrategy = 'even' | 'full';

/** Orders two of the solver's nodes, given by their indexes. The better target comes first. */
export function comparePlannedTargets(
  a: number,
  b: number,
  freeBytes: readonly number[],
  rank: TargetNodeRanking,
  fit: PackingStrategy,
): number {
  const spareBytes = (freeBytes[a] ?? 0) - (freeBytes[b] ?? 0);
  return rank(a) - rank(b) || (fit === 'even' ? -spareBytes : spareBytes) || a - b;
}

export interface MigrationTarget {
  readonly node: string;
  /** Why the guest cannot migrate to this node, including a lack of memory. */
  readonly obstacles: readonly string[];
  readonly capacityBytes: QueryResult<number>;
}

/** Nodes without obstacles come first, and among them those with the most free memory. */
export function compareCurrentTargets(a: MigrationTarget, b: MigrationTarget): number {
  return (
    Math.min(1, a.obstacles.length) - Math.min(1, b.obstacles.length) ||
    getCapacitySortKey(b) - getCapacitySortKey(a) ||
    compareNamesIgnoringCase(a.node, b.node)
  );
}

function getCapacitySortKey(target: MigrationTarget): number {
  return target.capacityBytes.known ? target.capacityBytes.value : -Infinity;
}

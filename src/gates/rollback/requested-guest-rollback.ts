/** Decides to which snapshot `proxroll rollback GUEST` returns, and which updates that takes back. */
import type { PackageChange } from '../../model/packages/package-set.ts';
import type { RollbackSnapshot } from '../../model/records/rollback-snapshots.ts';
import type { GuestRollback } from '../../model/run/guest-rollback.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { GuestCopy } from '../../model/records/guest-copy.ts';

/** A rollback that is resumed later than this would discard far more than the person has agreed to. */
export const maxRollbackRequestAgeMs = 4 * 3_600_000;

/** What one run has done to the guest. */
export interface PastGuestTurn {
  readonly run: string;
  readonly updates: readonly PackageChange[];
  /** The runs that it has taken back. An automatic rollback takes back its own. */
  readonly undoneRuns: readonly string[];
}

export type SnapshotChoice =
  | ({ readonly kind: 'chosen'; readonly copy: RollbackSnapshot } & Pick<GuestRollback, 'runs' | 'updates'>)
  /** @param others - The snapshots that can be named instead. */
  | { readonly kind: 'none' | 'already-rolled-back' | 'ambiguous' | 'only-older'; readonly others: readonly RollbackSnapshot[] };

/**
 * The command never goes back further than the last update, unless it names the snapshot. Both lists begin with the oldest.
 *
 * @param held - The copies from before the guest's open problems. A newer snapshot has the problem too, but an older one may discard
 * months of data, so the person must choose.
 */
export function chooseRollbackSnapshot(
  snapshots: readonly RollbackSnapshot[],
  turns: readonly PastGuestTurn[],
  named?: string,
  held: readonly GuestCopy[] = [],
): SnapshotChoice {
  const undone = new Set(turns.flatMap(({ undoneRuns }) => undoneRuns));
  const standing = turns.filter(({ run }) => !undone.has(run));
  const others = standing.flatMap(({ run }) => snapshots.filter((copy) => copy.run === run));
  const last = turns
    .filter(({ run, updates, undoneRuns }) => updates.length + undoneRuns.length > 0 || others.some((one) => one.run === run))
    .at(-1);
  if (named === undefined && last !== undefined && last.undoneRuns.length > 0) return { kind: 'already-rolled-back', others };
  if (named === undefined && others.slice(0, -1).some((one) => held.includes(one))) return { kind: 'ambiguous', others };
  const copy = named === undefined ? others.at(-1) : others.find(({ name }) => name === named);
  if (copy === undefined) return { kind: 'none', others };
  if (named === undefined && copy.run !== last?.run) return { kind: 'only-older', others };
  const since = standing.slice(standing.findIndex(({ run }) => run === copy.run));
  return { kind: 'chosen', copy, runs: since.map(({ run }) => run), updates: mergeUpdates(since.flatMap(({ updates }) => updates)) };
}

/** A package that was upgraded twice goes from its last version back to its first. */
function mergeUpdates(updates: readonly PackageChange[]): readonly PackageChange[] {
  const merged = new Map<string, PackageChange>();
  for (const update of updates) merged.set(update.name, { ...update, ...omitUndefined({ from: merged.get(update.name)?.from }) });
  return [...merged.values()];
}

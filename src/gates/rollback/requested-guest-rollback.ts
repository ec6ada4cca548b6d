/** Decides to which snapshot `proxroll rollback GUEST` returns, and which updates that takes back. */
import type { PackageChange } from '../../model/packages/package-set.ts';
import type { RollbackSnapshot } from '../../model/records/rollback-snapshots.ts';
import type { GuestRollback } from '../../model/run/guest-rollback.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { GuestCopy } from '../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { listSuspectsOfRollback, type UndoneTurn } from '../failure-limits/failed-updates.ts';

/** A rollback that is resumed later than this would discard far more than the person has agreed to. */
export const maxRollbackRequestAgeMs = 4 * 3_600_000;

/** What one run has done to the guest. */
export interface PastGuestTurn extends UndoneTurn {
  /** The runs that it has taken back. An automatic rollback takes back its own. */
  readonly undoneRuns: readonly string[];
  /** True if it has only run updaters, which have found nothing to do. */
  readonly isEmpty?: boolean;
}

export type UndoneWork = Required<Pick<GuestRollback, 'runs' | 'updates' | 'suspects'>>;

export type SnapshotChoice =
  | ({ readonly kind: 'chosen'; readonly copy: RollbackSnapshot } & UndoneWork)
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
  record?: MachineRecord,
): SnapshotChoice {
  const others = listStandingTurns(turns).flatMap(({ run, isEmpty }) =>
    snapshots.filter((copy) => copy.run === run && (isEmpty !== true || held.includes(copy) || copy.name === named)),
  );
  const last = turns
    .filter(({ run, updates, undoneRuns }) => updates.length + undoneRuns.length > 0 || others.some((one) => one.run === run))
    .at(-1);
  if (named === undefined && last !== undefined && last.undoneRuns.length > 0) return { kind: 'already-rolled-back', others };
  if (named === undefined && others.slice(0, -1).some((one) => held.includes(one))) return { kind: 'ambiguous', others };
  // An open problem goes on advising its snapshot, even if the guest has been there before.
  const advised = snapshots.filter((one) => held.includes(one) && turns.some(({ run }) => run === one.run));
  const copy = named === undefined ? others.at(-1) : [...others, ...advised].find(({ name }) => name === named);
  if (copy === undefined) return { kind: 'none', others };
  if (named === undefined && copy.run !== last?.run) return { kind: 'only-older', others };
  return { kind: 'chosen', copy, ...describeUndoneWork(copy.run, turns, record) };
}

/** Says what a return to the copy of this run undoes. That includes the runs which were undone before, because their problems end too. */
export function describeUndoneWork(run: string, turns: readonly PastGuestTurn[], record: MachineRecord | undefined): UndoneWork {
  const since = turns.slice(turns.findIndex((turn) => turn.run === run));
  const [runs, standing] = [since.map((turn) => turn.run), listStandingTurns(since)];
  return {
    runs,
    updates: mergeUpdates(standing.flatMap(({ updates }) => updates)),
    suspects: listSuspectsOfRollback(standing, runs, record),
  };
}

function listStandingTurns(turns: readonly PastGuestTurn[]): readonly PastGuestTurn[] {
  const undone = new Set(turns.flatMap(({ undoneRuns }) => undoneRuns));
  return turns.filter(({ run }) => !undone.has(run));
}

/** A package that was upgraded twice goes from its last version back to its first. */
function mergeUpdates(updates: readonly PackageChange[]): readonly PackageChange[] {
  const merged = new Map<string, PackageChange>();
  for (const update of updates) merged.set(update.name, { ...update, ...omitUndefined({ from: merged.get(update.name)?.from }) });
  return [...merged.values()];
}

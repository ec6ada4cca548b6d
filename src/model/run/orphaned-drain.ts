/**
 * A drain is recorded twice: in the cluster lock, and in a journal on the node that began it. It is orphaned if only the lock is left,
 * for example after a purge or a restore from a backup. The node is then still protected, but nothing says what the drain has changed.
 * JSON output calls it `lostDrain`.
 */
import type { ClusterLockHolder } from '../cluster/cluster-state.ts';
import type { AcceptableFinding } from './acceptance.ts';
import type { TemporaryChange } from './temporary-change.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

export interface OrphanedDrain {
  /** The drained node. */
  readonly node: string;
  /** The node on which `proxroll drain` ran. */
  readonly host: string;
  readonly run: string;
  readonly sinceMs: number;
  /** `ended` means that the run is over, but could not release its lock. */
  readonly journal: 'missing' | 'damaged' | 'ended';
  /** The temporary changes that are still in place according to the readable part of the journal. */
  readonly recordedChanges: readonly TemporaryChange[];
}

/** What is left for the administrator after an orphaned drain has been released. */
export interface OrphanedDrainRemains {
  /** The changes that are in place, or may be. Without the journal, a change of the drain cannot be told from one that a person made. */
  readonly changes: readonly TemporaryChange[];
  /** What could not be determined. */
  readonly unknown: readonly string[];
}

export type DrainLockHolder = ClusterLockHolder & { readonly manualNode: string };

/** Returns the lock if it belongs to a drain other than this run. Such a lock is never stale, whatever its age and its node. */
export function findForeignDrainLock(lock: ClusterLockHolder | 'free', run: string | undefined): DrainLockHolder | undefined {
  return lock === 'free' || lock.manualNode === undefined || lock.run === run ? undefined : { ...lock, manualNode: lock.manualNode };
}

const journalProblems: Readonly<Record<OrphanedDrain['journal'], string>> = {
  missing: 'is missing',
  damaged: 'is damaged',
  ended: 'says that it has ended, although it still holds the cluster lock',
};

export function describeLostJournal({ run, journal }: OrphanedDrain): string {
  return `the journal of run ${run} ${journalProblems[journal]}`;
}

export function formatOrphanedDrainAdvice(node: string): RichText {
  return rich`when the work on ${node} is done: ${cmd`proxroll undrain ${node}`}; to release it even if it is off: ${cmd`proxroll cancel`}`;
}

/** Returns what the administrator must accept before `undrain` may release the node, because the node cannot be verified. */
export function listOrphanedDrainFindings(drain: OrphanedDrain): readonly AcceptableFinding[] {
  const { node, journal } = drain;
  return journal === 'ended'
    ? []
    : [{ id: `${node}/lost-journal`, subject: node, headline: `${node} cannot be compared with its state before the drain` }];
}

/** Decides which of proxroll's own snapshots and backups a guest keeps. */
import type { SkipReason } from '../../../model/plan/plan.ts';
import { isOwnCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { listHeldCopies } from '../../../model/copies/held-copies.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';

const maxCopies = 2;

/**
 * A guest keeps the copies that are held for a failure, and the newest. A free place goes to the copy from before an upgrade whose
 * restart is still to come. The copies that stay for a fixed time are left to `listExpiredCopies`.
 *
 * @param run - The current run. Its copy is the newest even if a clock was set back.
 * @param keepsSnapshot - With `snapshot: keep`, only the administrator deletes the newest snapshot of a failed update.
 */
export function listSurplusCopies(record: MachineRecord, run: string, keepsSnapshot = false): readonly GuestCopy[] {
  const { copies = [], copyBeforeRestart } = record;
  const own = copies
    .filter((copy) => isOwnCopy(copy) && copy.retention === undefined)
    .sort((a, b) => Number(a.run === run) - Number(b.run === run) || a.atMs - b.atMs);
  const newest = own
    .filter(({ isObsolete, isReleased, backup }) => isObsolete !== true || (keepsSnapshot && backup === undefined && isReleased !== true))
    .slice(-1);
  const kept = new Set([...listHeldCopies(record).filter(isOwnCopy), ...newest]);
  const isBeforeRestart = ({ name }: GuestCopy): boolean => name !== undefined && name === copyBeforeRestart;
  return own.filter((copy) => !kept.has(copy) && !(isBeforeRestart(copy) && kept.size < maxCopies));
}

/**
 * Returns why the guest gets no further copy: it could not be deleted either.
 *
 * @param storage - The storage of a backup, or `undefined` for a snapshot.
 */
export function findCopyPileUp(copies: readonly GuestCopy[], storage: string | undefined): SkipReason | undefined {
  const alike = copies.filter(
    (copy) => isOwnCopy(copy) && copy.backup?.storage === storage && (copy.retention === undefined || copy.state === 'undeletable'),
  );
  const problem = alike.find(({ state }) => state === 'undeletable')?.problem;
  if (problem === undefined || alike.length < maxCopies) return undefined;
  return { why: `further copies would pile up, because ${problem.summary}`, remedy: problem.nextStep };
}

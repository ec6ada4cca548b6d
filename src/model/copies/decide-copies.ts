/** Derives when the copies that stay for a fixed time end: the snapshots of verified updates, and what rollbacks have saved. */
import { isOwnCopy, isSavedState, type GuestCopy } from '../records/guest-copy.ts';
import { listHeldCopies } from './held-copies.ts';
import { listUnpassedTurns, type MachineRecord } from '../records/machine-record.ts';

const maxKeptSnapshots = 2;
const maxCopiesOfGuest = 4;
const dayMs = 24 * 3_600_000;

export function getKeptUntilMs({ atMs }: Pick<GuestCopy, 'atMs'>, keepDays: number): number {
  return atMs + keepDays * dayMs;
}

export function listCopiesHeldForDamage(record: MachineRecord): readonly GuestCopy[] {
  return listHeldCopies({ ...record, unverified: listUnpassedTurns(record), unfinished: [], recheck: undefined });
}

/** Lists them oldest first. A snapshot whose update has turned out to be bad or doubtful is held instead, for as long as that lasts. */
export function listTimedCopies(record: MachineRecord): readonly GuestCopy[] {
  const timed = (record.copies ?? []).filter((copy) => copy.retention !== undefined && (isOwnCopy(copy) || copy.state === 'unchecked'));
  return timed.filter((copy) => !listCopiesHeldForDamage(record).includes(copy));
}

/** Lists the snapshots that give way to whatever they would obstruct. */
export function listKeptSnapshots(record: MachineRecord): readonly GuestCopy[] {
  return listTimedCopies(record).filter((copy) => !isSavedState(copy));
}

/** @param keepDays - The present setting, which may have been lowered since a snapshot was kept. */
export function listExpiredCopies(record: MachineRecord, nowMs: number, keepDays: number): readonly GuestCopy[] {
  const timed = listTimedCopies(record);
  const due = timed.filter(
    (copy) => nowMs >= (copy.retention?.untilMs ?? Infinity) || (!isSavedState(copy) && nowMs >= getKeptUntilMs(copy, keepDays)),
  );
  const kept = listKeptSnapshots(record).filter((copy) => !due.includes(copy));
  const total = (record.copies ?? []).filter((copy) => isOwnCopy(copy) && !due.includes(copy)).length;
  const replaced = kept.slice(0, Math.max(0, kept.length - maxKeptSnapshots, total - maxCopiesOfGuest));
  return timed.filter((copy) => due.includes(copy) || replaced.includes(copy));
}

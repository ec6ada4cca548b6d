/**
 * Decides for each of a guest's snapshots and backups whether it stays, why, and until when. Whatever deletes a copy, or says how long it
 * stays, reads this decision.
 */
import { findExpiryMs, isOwnCopy, isSavedState, type GuestCopy } from '../records/guest-copy.ts';
import { listUnpassedTurns, type MachineRecord } from '../records/machine-record.ts';
import { listCopiesHeldForDamage, listHeldCopies } from './held-copies.ts';
import { findCopyBeforeUnusedUpdate } from '../records/unused-updates.ts';
import { listSaveBases } from './saves.ts';

export interface CopyFacts {
  readonly nowMs: number;
  /** `keep_snapshot_days`. Lowering it brings a date forward, but raising it moves none. Without it, the recorded dates apply. */
  readonly keepDays?: number;
  /** True with `snapshot: keep`. By default, the setting that the last refresh has recorded applies. */
  readonly keepsSnapshot?: boolean;
  /** The current run. Its copy is the newest even if a clock was set back. */
  readonly run?: string;
  /** Set while the guest's turn in that run ends, and decides about its own snapshot. */
  readonly turnEnd?: TurnEnd;
  /** The unfinished rollbacks that a person has asked for, each with the name of the copy to which it returns. */
  readonly rollbacks?: readonly { readonly run: string; readonly copy: string }[];
  readonly corruptBackups?: readonly string[];
  /** True if any snapshot would keep the guest from moving, or a guest from being patched. */
  readonly isSnapshotInTheWay?: boolean;
  /** True if the guest's pool is running short. Its older snapshots go first, because they may be the cause. */
  readonly isPoolShort?: boolean;
}

/**
 * `keepDays` is 0 if the turn has changed nothing, has been undone, or was planned to keep no snapshot. `awaitsRestart` is true if the
 * update is not in use yet, and there is room for its snapshot.
 */
export type TurnEnd =
  | { readonly kind: 'doubtful' | 'command-failed' }
  | { readonly kind: 'passed'; readonly keepDays: number; readonly awaitsRestart?: boolean };

/**
 * | reason           | the copy                                                        | stays until                           |
 * | ---------------- | --------------------------------------------------------------- | ------------------------------------- |
 * | `not-own`        | is not known to be proxroll's                                   | the administrator deletes it          |
 * | `rollback`       | is the source or the save of an unfinished rollback             | that has ended                        |
 * | `damage`         | is from before the first damage or doubt                        | the guest is repaired or accepted     |
 * | `saved-state`    | has what a rollback has discarded                               | a person deletes it                   |
 * | `save-base`      | is the snapshot that a save on ZFS needs                        | a person deletes that save            |
 * | `kept-snapshot`  | is from before an update that has passed                        | its date, or two more updates         |
 * | `failure`        | is from before the first failed update                          | an update works                       |
 * | `owner`          | is the newest snapshot of a bad update, with `snapshot: keep`   | the administrator deletes it          |
 * | `repair`         | is from before damage that has been repaired or accepted        | the next update                       |
 * | `newest`         | is the newest                                                   | the next one                          |
 * | `last-update`    | is the backup from before the last update that changed anything | the next such update                  |
 * | `restart`        | is from before the first update that has never run              | that has run, and at least its date   |
 * | `turn`           | is the current run's snapshot                                   | its turn, or else the next run, ends it |
 */
export type ReasonToStay =
  | 'not-own'
  | 'rollback'
  | 'damage'
  | 'saved-state'
  | 'save-base'
  | 'kept-snapshot'
  | 'failure'
  | 'owner'
  | 'repair'
  | 'newest'
  | 'last-update'
  | 'restart'
  | 'turn';

export type ReasonToGo = 'in-the-way' | 'expired' | 'replaced' | 'needless';

type Fate =
  | { readonly stays: true; readonly reason: ReasonToStay; readonly untilMs?: number }
  | { readonly stays: false; readonly reason: ReasonToGo };

export type CopyVerdict = Fate & { readonly copy: GuestCopy };

/** This many copies stay without a date, unless more are held. As many snapshots stay with one. */
export const maxCopiesOfKind = 2;
/** Beyond this, only the newest of the kept snapshots stays. Saves do not count. */
const maxCopiesOfGuest = 4;
const dayMs = 24 * 3_600_000;

/** The verdicts are in the order of the record's copies. For each, the first rule that applies decides. */
export function decideCopies(record: MachineRecord, facts: CopyFacts): readonly CopyVerdict[] {
  const { copies = [] } = record;
  const { corruptBackups = [], run, turnEnd } = facts;
  const isCorrupt = ({ name = '' }: GuestCopy): boolean => corruptBackups.includes(name);
  // Parts of a corrupt backup can still be restored, so it goes when an intact one would. But it takes the place of no other copy.
  const intact = { ...record, copies: copies.filter((copy) => !isCorrupt(copy)) };
  const decide = (copy: GuestCopy): Fate => {
    const rivals = isCorrupt(copy) ? record : intact;
    const isOfRun = copy.run === run && copy.backup === undefined && copy.retention === undefined;
    const isFirstUnused = turnEnd?.kind === 'passed' && turnEnd.awaitsRestart === true && findCopyBeforeUnusedUpdate(record) === undefined;
    if (isSavedState(copy) && copy.state !== 'foreign') return stay(isUsedByRollback(copy, record, facts) ? 'rollback' : 'saved-state');
    if (isSaveBase(copy, record)) return stay('save-base');
    if (!isOwnCopy(copy) && !(copy.state === 'unchecked' && copy.retention !== undefined)) return stay('not-own');
    if (isFirstUnused && copy.run === run && copy.backup === undefined) return stayForRestart(copy.atMs + turnEnd.keepDays * dayMs);
    if (isOfRun && turnEnd !== undefined) return decideAtTurnEnd(copy, turnEnd, facts);
    if (isUsedByRollback(copy, record, facts)) return stay('rollback');
    if (listCopiesHeldForDamage(rivals).includes(copy)) return stay('damage');
    if (copy.retention !== undefined) return decideKeptSnapshot(copy, rivals, facts);
    return findReasonWithoutDate(copy, rivals, facts) ?? (isOfRun ? stay('turn') : go('needless'));
  };
  return copies.map((copy) => ({ ...decide(copy), copy }));
}

function isSaveBase({ name = '' }: GuestCopy, record: MachineRecord): boolean {
  return listSaveBases(record).includes(name);
}

function stay(reason: ReasonToStay): Fate {
  return { stays: true, reason };
}

function go(reason: ReasonToGo): Fate {
  return { stays: false, reason };
}

function stayForRestart(untilMs: number): Fate {
  return { stays: true, reason: 'restart', untilMs };
}

function stayUntil(reason: ReasonToStay, untilMs: number, { nowMs }: CopyFacts): Fate {
  return nowMs < untilMs ? { stays: true, reason, untilMs } : go('expired');
}

/** After a doubtful verification or a failed `update` command, there may be damage that no check sees. */
function decideAtTurnEnd({ atMs }: GuestCopy, end: TurnEnd, facts: CopyFacts): Fate {
  if (end.kind !== 'passed') return stay(end.kind === 'doubtful' ? 'damage' : 'failure');
  const days = Math.min(end.keepDays, facts.keepDays ?? Infinity);
  return days === 0 ? go('needless') : stayUntil('kept-snapshot', atMs + days * dayMs, facts);
}

/** After a restore has failed, its save may be all that is left of the guest's last state. */
function isUsedByRollback(copy: GuestCopy, record: MachineRecord, facts: CopyFacts): boolean {
  const rollbacks = [...(facts.rollbacks ?? []), ...(record.unfinishedRollback === undefined ? [] : [record.unfinishedRollback])];
  if (!isSavedState(copy)) return rollbacks.some((rollback) => rollback.copy === copy.name);
  const isBackup = (name: string | undefined): boolean =>
    record.copies?.some((one) => one.name === name && one.backup !== undefined) === true;
  const failedRestores = listUnpassedTurns(record).filter(({ copies }) => isBackup(copies.at(-1)));
  return [...rollbacks, ...failedRestores].some(({ run }) => run === copy.run);
}

function sortByAge(copies: readonly GuestCopy[], { run }: CopyFacts): readonly GuestCopy[] {
  return [...copies].sort((a, b) => Number(a.run === run) - Number(b.run === run) || a.atMs - b.atMs);
}

function getEndMs(copy: GuestCopy, { keepDays = Infinity }: CopyFacts): number {
  return Math.min(findExpiryMs(copy) ?? Infinity, copy.atMs + keepDays * dayMs);
}

/** The newest is the way back from the last update, so it never gives way to another copy. */
function decideKeptSnapshot(copy: GuestCopy, record: MachineRecord, facts: CopyFacts): Fate {
  if (facts.isSnapshotInTheWay === true) return go('in-the-way');
  const held = listCopiesHeldForDamage(record);
  const lasting = (record.copies ?? [])
    .filter((other) => isOwnCopy(other) && !isSavedState(other) && !isSaveBase(other, record))
    .filter((other) => other.retention === undefined || held.includes(other) || facts.nowMs < getEndMs(other, facts));
  const kept = lasting.filter((other) => other.retention !== undefined && !held.includes(other));
  if (facts.isPoolShort === true && (kept.length < 2 || sortByAge(kept, facts).at(-1) !== copy)) return go('in-the-way');
  if (findCopyBeforeUnusedUpdate(record) === copy) return stayForRestart(getEndMs(copy, facts));
  const excess = Math.max(kept.length - maxCopiesOfKind, lasting.length - maxCopiesOfGuest, 0);
  const isReplaced = sortByAge(kept, facts).slice(0, -1).slice(0, excess).includes(copy);
  return isReplaced ? go('replaced') : stayUntil('kept-snapshot', getEndMs(copy, facts), facts);
}

function findReasonWithoutDate(copy: GuestCopy, record: MachineRecord, facts: CopyFacts): Fate | undefined {
  const own = sortByAge(
    (record.copies ?? []).filter((other) => isOwnCopy(other) && other.retention === undefined),
    facts,
  );
  const isSpared = ({ backup, isReleased, hasKeepSetting }: GuestCopy): boolean =>
    (facts.keepsSnapshot ?? hasKeepSetting) === true && backup === undefined && isReleased !== true;
  const newest = own.filter((other) => other.isObsolete !== true || isSpared(other)).slice(-1);
  const held = listHeldCopies(record).filter(isOwnCopy);
  const isBeforeRestart = copy.name !== undefined && copy.name === record.copyBeforeRestart;
  if (listHeldCopies({ ...record, unverified: [], recheck: undefined }).includes(copy) && held.includes(copy)) return stay('failure');
  if (newest.includes(copy) && isSpared(copy) && !isBeforeRestart) return stay('owner');
  if (held.includes(copy)) return stay('repair');
  if (newest.includes(copy)) return stay('newest');
  if (isBeforeRestart && new Set([...held, ...newest]).size < maxCopiesOfKind) return stay('restart');
  // A night on which an updater finds nothing makes a newer backup too, but that one is no way back.
  const isLastUpdate = own.filter(({ precedesUpdate }) => precedesUpdate === true).at(-1) === copy;
  return isLastUpdate && copy.isObsolete !== true && facts.keepDays !== 0 ? stay('last-update') : undefined;
}

/** Returns true for a backup that may make room for the backup before the guest's next update. */
export function givesWayToNextBackup({ stays, reason }: CopyVerdict): boolean {
  return !stays || reason === 'newest' || reason === 'last-update' || reason === 'restart';
}

/** The way back from tonight's update stays for the next morning, so the other guest waits for the next night. */
export function givesWayToOtherUpdate(verdict: CopyVerdict, nowMs: number): boolean {
  return !verdict.stays || (givesWayToNextBackup(verdict) && nowMs - verdict.copy.atMs >= 20 * 3_600_000);
}

function select(verdicts: readonly CopyVerdict[], matches: (verdict: CopyVerdict) => boolean): readonly GuestCopy[] {
  return verdicts.filter(matches).map(({ copy }) => copy);
}

/** Lists the copies that a date ends, oldest first. These are also deleted between runs. */
export function listTimedCopies(record: MachineRecord): readonly GuestCopy[] {
  const isTimed = ({ copy, stays, untilMs }: CopyVerdict & { readonly untilMs?: number }): boolean =>
    copy.retention !== undefined && (!stays || untilMs !== undefined);
  return select(decideCopies(record, { nowMs: 0 }), isTimed);
}

/** Lists the timed copies that are due to go. */
export function listExpiredCopies(record: MachineRecord, nowMs: number, keepDays: number): readonly GuestCopy[] {
  return select(decideCopies(record, { nowMs, keepDays }), ({ copy, stays }) => !stays && copy.retention !== undefined);
}

/** Lists the snapshots that give way to whatever they would obstruct. */
export function listKeptSnapshots(record: MachineRecord): readonly GuestCopy[] {
  return select(decideCopies(record, { nowMs: 0, isSnapshotInTheWay: true }), ({ reason }) => reason === 'in-the-way');
}

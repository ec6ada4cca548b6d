/** Adds a run to the list of a guest's snapshots and backups. The run need not have ended. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { isSameCopy, isSavedState, type CopyCheck, type GuestCopy } from '../../model/records/guest-copy.ts';
import { listHeldCopies } from '../../model/copies/held-copies.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { isRunOver, type RunState, type StepState } from '../journal/run-state.ts';
import { findDoubt, listRemainingWorkNotes } from '../turns/remaining-work.ts';
import { isRestartStep, isStepOfKind, isUpgradeStep } from '../turns/turn-progress.ts';
import { judgeTurn } from '../outcome/turn-result.ts';
import { listBackupOmissions } from '../../model/plan/protection.ts';
import type { CopyFacts } from '../../model/copies/decide-copies.ts';

export function addCopiesOfRun(record: MachineRecord, state: RunState): MachineRecord {
  const { title, copies: earlier = [] } = record;
  const knownChecks = record.includedTurns?.[state.run];
  const used = knownChecks === undefined ? findCopyOfTurn(title, state) : undefined;
  const checks = (state.copyChecks ?? []).slice(knownChecks).flatMap(({ subject, copy }) => (subject === title ? copy : []));
  if (used === undefined && checks.length === 0) return record;
  const all = used === undefined || earlier.some((copy) => isSameCopy(copy, used)) ? earlier : [...earlier, used];
  const checked = checks.reduce((copies, check) => applyCopyCheck(copies, check, state.lastAtMs), all);
  const isWayBack = (copy: GuestCopy): boolean => used?.backup !== undefined && isSameCopy(copy, used) && hasChangedSoftware(title, state);
  return { ...record, copies: checked.map((copy) => (isWayBack(copy) ? { ...copy, precedesUpdate: true } : copy)) };
}

/** Returns the names of the copies that lead back to before the guest's turn, with the one that the turn has used last. */
export function listCopiesBeforeTurn({ title, copies = [] }: MachineRecord, state: RunState): readonly string[] {
  const used =
    findCopyOfTurn(title, state) ??
    copies.find(({ name }) => name !== undefined && state.guestRollback?.title === title && name === state.guestRollback.snapshot);
  const endMs = state.nodesDone.find(({ machine }) => machine === title)?.atMs ?? state.lastAtMs;
  const older = copies.filter(({ name, atMs, isObsolete }) => name !== used?.name && isObsolete !== true && atMs <= endMs);
  // The snapshot of an automatic rollback may stay for its save, but it leads back to nothing any more.
  const isUndone = state.guestRollback === undefined && judgeTurn(title, state) === 'rolled-back';
  return [...older.filter((copy) => !isSavedState(copy)), isUndone ? undefined : used].flatMap((copy) => copy?.name ?? []);
}

/** A backup that the administrator has taken over is remembered only to print its restore. */
export function forgetForeignCopies(record: MachineRecord): MachineRecord {
  const isNeeded = (copy: GuestCopy): boolean => copy.name === record.copyBeforeRestart || listHeldCopies(record).includes(copy);
  return record.copies === undefined
    ? record
    : { ...record, copies: record.copies.filter((copy) => copy.state !== 'foreign' || isNeeded(copy)) };
}

/** Lists the rollbacks of the guest that a person has asked for in these runs, and that may still go on. */
export function listUnfinishedRollbacks(title: string, runs: readonly RunState[]): NonNullable<CopyFacts['rollbacks']> {
  return runs.flatMap((state) =>
    state.guestRollback?.title !== title || isRunOver(state) || state.nodesDone.some(({ machine }) => machine === title)
      ? []
      : { run: state.run, copy: state.guestRollback.snapshot },
  );
}

function listSteps(machine: string, { steps, droppedSteps }: RunState): readonly StepState[] {
  return [...steps.values(), ...droppedSteps].filter(({ step }) => step.machine === machine);
}

/** Returns the backup that the guest's turn has made, or the snapshot that it has not deleted. */
export function findCopyOfTurn(machine: string, state: RunState): GuestCopy | undefined {
  const steps = listSteps(machine, state);
  const making = steps.find(({ step }) => isStepOfKind(step, 'snapshot', 'vzdump'));
  if (making === undefined || making.status === 'waiting' || !isMachineStep(making.step)) return undefined;
  const name = making.status === 'done' ? making.detail : undefined;
  const copy = { run: state.run, atMs: making.startedAtMs, ...omitUndefined({ name }) };
  if (making.step.backup !== undefined) {
    const [{ storage }, leftOut] = [making.step.backup, listBackupOmissions(making.step.backup)];
    return { ...copy, state: 'unchecked', backup: { storage, leftOut, node: String(making.remembered['node']) } };
  }
  // The deletion journals a result only if the snapshot stays.
  const isDeleted = steps.some(
    (known) => isStepOfKind(known.step, 'drop-snapshot') && known.status === 'done' && known.detail === undefined,
  );
  return isDeleted || name === undefined ? undefined : { ...copy, state: 'kept' };
}

export function applyCopyCheck(copies: readonly GuestCopy[], check: CopyCheck, nowMs: number): readonly GuestCopy[] {
  const { state } = check;
  if (state === 'deleting') return copies;
  const others = copies.filter((copy) => !isSameCopy(copy, check));
  if (state === 'gone') return others;
  const before = copies.find((copy) => isSameCopy(copy, check));
  const { advice, isObsolete, isReleased, precedesUpdate, hasKeepSetting, retention, problemSinceMs = nowMs } = before ?? {};
  const flags = { isObsolete, isReleased, precedesUpdate, hasKeepSetting };
  const known = omitUndefined({ advice, ...flags, problemSinceMs: check.problem && problemSinceMs });
  return [...others, { ...omitUndefined({ retention }), ...check, state, ...known }].sort((a, b) => a.atMs - b.atMs);
}

/** Releases the copies that a turn makes needless by leaving its guest healthy. */
export function releaseCopies(record: MachineRecord, state: RunState): MachineRecord {
  const { title, copies = [], copyBeforeRestart } = record;
  const result = judgeTurn(title, state);
  if ((result !== 'verified' && result !== 'work-left' && result !== 'rolled-back') || findDoubt(title, state) !== undefined) return record;
  const markObsolete = (matches: (copy: GuestCopy) => boolean): MachineRecord =>
    copies.length === 0
      ? record
      : {
          ...record,
          copies: copies.map((copy) =>
            matches(copy) && !isSavedState(copy)
              ? { ...copy, isObsolete: true, ...(copy.run === state.run ? { isReleased: true } : {}) }
              : copy,
          ),
        };
  const changes = listSteps(title, state).filter(hasMadeChange);
  if (changes.length === 0 || result === 'rolled-back') return markObsolete(({ run }) => run === state.run);
  const first = copies.find(({ name }) => name === copyBeforeRestart)?.name ?? findCopyOfTurn(title, state)?.name;
  const turn = state.nodesDone.find(({ machine }) => machine === title);
  if (turn === undefined) return { ...record, copyBeforeRestart: first };
  const declined = listRemainingWorkNotes(title, state);
  const beforeRestart = turn.left.length > declined.length || record.versionsAwaitingRestart !== undefined ? first : undefined;
  const hasUpgraded = declined.length === 0 && changes.some(({ step }) => isUpgradeStep(step));
  const isPast = hasUpgraded && listUnpassedTurns(record).length === 0;
  const hasTakenSnapshot = listSteps(title, state).some(({ step, status }) => isStepOfKind(step, 'snapshot') && status === 'done');
  return {
    // Unlike a backup, a snapshot grows and keeps its guest from moving. No next backup replaces that of a guest that now gets snapshots.
    ...markObsolete(
      ({ backup, name, run }) =>
        name !== beforeRestart &&
        (backup === undefined ? run === state.run || name === copyBeforeRestart || isPast : isPast && hasTakenSnapshot),
    ),
    copyBeforeRestart: beforeRestart,
    unverified: record.unverified && (hasUpgraded ? listUnpassedTurns(record) : record.unverified),
  };
}

export function hasChangedSoftware(title: string, state: RunState): boolean {
  return listSteps(title, state).some(
    (known) => isUpgradeStep(known.step) && hasMadeChange(known) && !(known.status === 'done' && known.commandResult === 'unchanged'),
  );
}

function hasMadeChange(known: StepState): boolean {
  if (known.status === 'waiting' || !(isUpgradeStep(known.step) || isRestartStep(known.step))) return false;
  return known.status !== 'done' || (known.commandResult !== 'declined' && known.commandResult !== 'not run');
}

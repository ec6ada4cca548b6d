/** Adds a run to the list of a guest's snapshots and backups. The run need not have ended. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { isOwnCopy, isSameCopy, type CopyCheck, type GuestCopy } from '../../model/records/guest-copy.ts';
import { findPossibleDamage, findProblem, hasOpenFailure, setProblem, type MachineRecord } from '../../model/records/machine-record.ts';
import { pluralize } from '../../model/text/format.ts';
import type { RunState, StepState } from '../journal/run-state.ts';
import { findDoubt, listRemainingWorkNotes } from '../machines/remaining-work.ts';
import { isRestartStep, isStepOfKind, isUpgradeStep } from '../machines/turn-progress.ts';
import { omitNotesOfGoneCopies } from './copy-notes.ts';
import { judgeTurn } from './turn-result.ts';

export function updateCopies(record: MachineRecord, state: RunState): MachineRecord {
  const { title, copies: earlier = [] } = record;
  const used = findCopyOfTurn(title, state);
  const checks = (state.copyChecks ?? []).flatMap(({ subject, copy }) => (subject === title ? copy : []));
  if (earlier.length === 0 && used === undefined && checks.length === 0) return record;
  const isNew = used !== undefined && !earlier.some((copy) => isSameCopy(copy, used));
  const remaining = checks.reduce(applyCheck, isNew ? [...earlier, used] : earlier);
  // A record that is rebuilt from the journals knows no repairs. Only the deletion of the held copy then shows that the hold has moved.
  const hasHoldMoved = earlier.some(
    (copy) => copy.heldFor === 'failure' && checks.some((check) => check.state === 'deleting' && isSameCopy(check, copy)),
  );
  const successor = hasHoldMoved && hasOpenFailure(record) ? remaining.find(isOwnCopy) : undefined;
  const checked = moveHoldToNewProblem({ ...record, copies: hold(remaining, [successor], 'failure') }, state.run);
  const copies = applyTurn(checked, used && checked.find((copy) => isSameCopy(copy, used)), record, state).filter(
    // The administrator's backup is remembered only to print its restore.
    (copy) => copy.state !== 'foreign' || (copy.heldFor ?? copy.precedes) !== undefined,
  );
  const [first, ...others] = copies.flatMap(({ problem }) => problem ?? []);
  const more = others.length === 0 ? '' : ` (and ${pluralize(others.length, 'similar problem')})`;
  return setProblem(
    { ...record, copies, problems: record.problems.map((problem) => omitNotesOfGoneCopies(problem, checked)) },
    'copy',
    first && { remedy: first.nextStep, summary: `${first.summary}${more}`, sinceMs: state.lastAtMs },
  );
}

/**
 * Returns the guest's copies as this run finds them. The copy from before a problem that began in the previous run replaces the held one.
 * That waits for one run, in which it is the newest anyway, because a refresh often finds that a failed command has done no damage.
 */
export function moveHoldToNewProblem(record: MachineRecord | undefined, run: string): readonly GuestCopy[] {
  const { copies = [] } = record ?? {};
  const wasDamaged = (findPossibleDamage(record)?.run ?? run) !== run;
  const isMoving = copies.some(({ precedes }) => precedes === 'failure' || (precedes === 'damage' && wasDamaged));
  return copies.map(({ precedes, heldFor, ...copy }): GuestCopy => {
    if (isMoving && precedes !== undefined) return { ...copy, heldFor: 'failure' };
    return heldFor === undefined || (isMoving && heldFor === 'failure') ? copy : { ...copy, heldFor };
  });
}

/** Returns `failure` if the guest had no open failure before this run, and `damage` if it had only a harmless one. */
function findNewProblem(record: MachineRecord, { lastAtMs }: RunState): GuestCopy['precedes'] {
  const [damage, failure] = [findPossibleDamage(record), findProblem(record, 'failure')];
  if ([damage, failure].every((problem) => problem === undefined || problem.sinceMs === lastAtMs)) return 'failure';
  return damage?.sinceMs === lastAtMs ? 'damage' : undefined;
}

/** Keeps the backup of a turn whose damage has shown only later. It replaces a copy that is held for a harmless failure. */
export function holdCopyOfRun(record: MachineRecord, run: string): MachineRecord {
  const { copies = [] } = record;
  const chosen = copies.filter((copy) => isOwnCopy(copy) && copy.isObsolete !== true && copy.run <= run).at(-1);
  if (chosen === undefined) return record;
  const released = copies.map(({ heldFor, ...copy }): GuestCopy => (heldFor === 'restart' ? { ...copy, heldFor } : copy));
  return { ...record, copies: hold(released, [released[copies.indexOf(chosen)]], 'failure') };
}

function listSteps(machine: string, { steps, droppedSteps }: RunState): readonly StepState[] {
  return [...steps.values(), ...droppedSteps].filter(({ step }) => step.node === machine);
}

/** Returns the backup that the guest's turn has made or relied on, or the snapshot that it has not deleted. */
export function findCopyOfTurn(machine: string, state: RunState): GuestCopy | undefined {
  const steps = listSteps(machine, state);
  const making = steps.find(({ step }) => isStepOfKind(step, 'snapshot', 'vzdump'));
  if (making === undefined || making.status === 'waiting' || !isMachineStep(making.step)) return undefined;
  const name = making.status === 'done' ? making.detail : undefined;
  const copy = { run: state.run, atMs: making.startedAtMs, ...omitUndefined({ name }) };
  if (making.step.backup !== undefined) {
    const { storage, leftOut } = making.step.backup;
    return { ...copy, state: 'unchecked', backup: { storage, leftOut, node: String(making.remembered['node']) } };
  }
  // The deletion journals a result only if the snapshot stays.
  const isDeleted = steps.some(
    (known) => isStepOfKind(known.step, 'drop-snapshot') && known.status === 'done' && known.detail === undefined,
  );
  return isDeleted || name === undefined ? undefined : { ...copy, state: 'kept' };
}

function applyCheck(copies: readonly GuestCopy[], check: CopyCheck): readonly GuestCopy[] {
  const { state } = check;
  if (state === 'deleting') return copies;
  const others = copies.filter((copy) => !isSameCopy(copy, check));
  if (state === 'gone') return others;
  const { heldFor, precedes, isObsolete } = copies.find((copy) => isSameCopy(copy, check)) ?? {};
  return [...others, { ...check, state, ...omitUndefined({ heldFor, precedes, isObsolete }) }].sort((a, b) => a.atMs - b.atMs);
}

/** Marks the copies that the turn's result makes valuable or obsolete. */
function applyTurn(
  copies: readonly GuestCopy[],
  used: GuestCopy | undefined,
  record: MachineRecord,
  state: RunState,
): readonly GuestCopy[] {
  const { title } = record;
  const result = judgeTurn(title, state);
  if (result === 'failed' || result === 'damaged' || findDoubt(title, state) !== undefined) {
    // The administrator's retention may prune their backup at any time.
    const fallback = used === undefined || used.state === 'foreign' ? copies.filter((copy) => copy.state !== 'foreign').at(-1) : undefined;
    const [chosen, precedes] = [[used, fallback], findNewProblem(record, state)];
    if (precedes === undefined || copies.every(({ heldFor }) => heldFor !== 'failure')) return hold(copies, chosen, 'failure');
    return copies.map((copy) => (chosen.includes(copy) ? { ...copy, precedes } : copy));
  }
  if (result !== 'verified' && result !== 'work-left') return copies;
  const changes = listSteps(title, state).filter(hasMadeChange);
  if (changes.length === 0) return copies.map((copy) => (copy === used && copy.run === state.run ? { ...copy, isObsolete: true } : copy));
  const turn = state.nodesDone.find(({ node }) => node === title);
  if (turn === undefined) return hold(copies, [used], 'restart');
  const declined = listRemainingWorkNotes(title, state);
  const isRestartLeft = turn.left.length > declined.length;
  const hasRecovered = !hasOpenFailure(record) && declined.length === 0 && changes.some(({ step }) => isUpgradeStep(step));
  return (isRestartLeft ? hold(copies, [used], 'restart') : copies).map(({ heldFor, ...copy }): GuestCopy => {
    if ((heldFor === 'failure' && !hasRecovered) || (heldFor === 'restart' && isRestartLeft)) return { ...copy, heldFor };
    // Unlike a backup, a snapshot grows and keeps its guest from moving.
    return copy.backup === undefined && !hasOpenFailure(record) ? { ...copy, isObsolete: true } : copy;
  });
}

function hasMadeChange(known: StepState): boolean {
  if (known.status === 'waiting' || !(isUpgradeStep(known.step) || isRestartStep(known.step))) return false;
  return known.status !== 'done' || (known.detail !== 'declined' && known.detail !== 'not run');
}

/** Only the first turn holds its copy, because a later copy may already have the damage. */
function hold(
  copies: readonly GuestCopy[],
  chosen: readonly (GuestCopy | undefined)[],
  heldFor: 'failure' | 'restart',
): readonly GuestCopy[] {
  if (copies.some((copy) => copy.heldFor === heldFor)) return copies;
  return copies.map((copy) => (chosen.includes(copy) && copy.heldFor !== 'failure' ? { ...copy, heldFor } : copy));
}

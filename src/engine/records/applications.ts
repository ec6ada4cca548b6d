/** Adds what a run has done with a machine's applications to its record. */
import { listApplicationOutcomes } from '../turns/remaining-work.ts';
import type { ApplicationOutcome, ApplicationRecord, ApplicationSetback } from '../../model/applications/application-record.ts';
import { isSameApplication } from '../../model/applications/application.ts';
import { rollbackSetback } from '../../model/applications/decide-application.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';
import { findMachinePlan } from '../turns/turn-updates.ts';

/** A machine keeps the records of this many applications, so those of removed ones end some day. */
const maxRecords = 200;

export function updateApplications(record: MachineRecord, state: RunState): MachineRecord {
  const { title, lastTurn, applications = [] } = record;
  if (lastTurn?.run !== state.run) return record;
  const outcomes = listApplicationOutcomes(title, state);
  if (outcomes.length === 0) return record;
  const blamed = listBlamedApplications(record, state);
  const isUndone = wasRolledBack(title, state);
  const updated = outcomes.map((outcome): ApplicationRecord => {
    const { kind, name, result, installed, installedAfter, target, why: reason = '' } = outcome;
    const before = applications.find((other) => isSameApplication(other, outcome)) ?? { kind, name };
    // The update of an innocent application has been undone with the rest, so it is as due as it was.
    if (isUndone && !blamed.includes(outcome)) return before;
    // A check that has failed says nothing about which version was tried.
    const tried = { ...before, lastAttempt: { atMs: lastTurn.atMs, ...omitUndefined({ target: target ?? before.lastAttempt?.target }) } };
    const withSetback = (setback: Omit<ApplicationSetback, 'attempts' | 'versions'>): ApplicationRecord => {
      const versions = [...new Set([installed ?? '', isUndone ? (installed ?? '') : (installedAfter ?? '')])];
      const attempts = before.setback?.kind === setback.kind ? before.setback.attempts + 1 : 1;
      return { ...tried, setback: { ...setback, versions, attempts } };
    };
    if (blamed.includes(outcome)) {
      // The owner's own command has no next version that would end its wait, so a turn that is merely unverified does not hold it.
      const isDamaged = kind !== 'command' && lastTurn.result === 'damaged';
      const hadOutage = isUndone || outcome.stoppedServices !== undefined || isDamaged;
      const failed = { kind: 'failed', reason: result === 'failed' ? reason : 'its machine did not work afterwards' } as const;
      // After a rollback, the owner's own command waits as a rejected version, and is due as soon as that has ended.
      if (isUndone && kind === 'command') return { ...withSetback({ ...failed, isHeld: false }), lastAttempt: undefined };
      const isUntouched =
        outcome.isUntouched === true && !hadOutage && (before.setback?.kind !== 'failed' || before.setback.isUntouched === true);
      return withSetback({ ...failed, isHeld: hadOutage, ...(isUntouched ? { isUntouched } : {}) });
    }
    if (result === 'updated') {
      const lastUpdate = { run: state.run, atMs: lastTurn.atMs, ...omitUndefined({ from: installed, to: installedAfter }) };
      return { ...tried, lastUpdate, setback: undefined };
    }
    // An updater that finds nothing to do may only have noted the version of its failed attempt, so only a person can accept that.
    const isAccepted = result === 'unchanged' && (state.trigger !== 'timer' || before.setback?.isUntouched === true);
    if (before.setback?.kind === 'failed' && before.setback.versions?.includes(installed ?? '') === true && !isAccepted)
      return withSetback(before.setback);
    return result === 'refused' ? withSetback({ kind: 'refused', reason, isHeld: false }) : { ...tried, setback: undefined };
  });
  const others = applications.filter((one) => !updated.some((other) => isSameApplication(one, other)));
  return { ...record, applications: [...others, ...updated].slice(-maxRecords) };
}

/** An update that has broken its machine and is still installed needs no blame, because nothing would repeat it. */
export function listBlamedApplications({ title }: MachineRecord, state: RunState): readonly ApplicationOutcome[] {
  const outcomes = listApplicationOutcomes(title, state);
  const [failed, updated] = [outcomes.filter(({ result }) => result === 'failed'), outcomes.filter(({ result }) => result === 'updated')];
  if (failed.length > 0 || !wasRolledBack(title, state)) return failed;
  if (updated.length > 0) return updated;
  return (findMachinePlan(title, state)?.set?.changes.length ?? 0) === 0 ? outcomes : [];
}

/** A person's rollback also ends the problem of a failed update, so its application then waits like any other that was rolled back. */
export function holdUndoneApplications(record: MachineRecord, runs: readonly string[]): MachineRecord {
  const isFailureOpen =
    record.unfinished?.some(({ work, result, run }) => work === 'command' && result === 'failed' && !runs.includes(run)) === true;
  const hold = (one: ApplicationRecord): ApplicationRecord => {
    if (
      one.kind !== 'command' &&
      one.setback?.kind === 'failed' &&
      !isFailureOpen &&
      (one.lastUpdate === undefined || !runs.includes(one.lastUpdate.run))
    )
      return { ...one, setback: { ...one.setback, kind: 'rolled-back', isHeld: true } };
    if (one.lastUpdate === undefined || !runs.includes(one.lastUpdate.run)) return one;
    return { ...one, lastUpdate: undefined, ...(one.kind === 'command' ? { lastAttempt: undefined } : { setback: rollbackSetback }) };
  };
  return record.applications === undefined ? record : { ...record, applications: record.applications.map(hold) };
}

export function hasFailedApplication({ applications = [] }: MachineRecord): boolean {
  return applications.some(({ setback }) => setback?.kind === 'failed');
}

/** Ends what a guest's record says about the runs that a person has taken back, and records what the guest lacks since. */
import { holdUndoneApplications } from './applications.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';
import { type GuestCopy, isSavedState } from '../../model/records/guest-copy.ts';
import type { PackageChange } from '../../model/packages/package-set.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import { mayBeSecurityFix, updateCommandName } from '../../model/rejected-versions/rejection-expiry.ts';
import { adviseOnTakenBackUpdates, formatSuspectSet } from '../../model/rejected-versions/rejection-text.ts';
import { addUnfinishedWork, type UnfinishedWork } from '../../model/records/turn-facts.ts';
import { listRollbackSuspects, type OutsideRollback } from '../../model/run/guest-rollback.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';

export function addTakenBackWork(record: MachineRecord, state: RunState): MachineRecord {
  const { run, guestRollback } = state;
  if (guestRollback === undefined || record.lastTurn?.run !== run || !wasRolledBack(record.title, state)) return record;
  return addMissingWork(record, guestRollback.guest.vmid, listRollbackSuspects(guestRollback), { run, sinceMs: record.lastTurn.atMs });
}

/** A guest keeps only a few snapshots, so no rollback reaches further back. */
const maxRememberedRuns = 100;

/** Nobody has verified the guest, so its damage stays open until a refresh has seen it work. */
export function addOutsideRollback(record: MachineRecord, { vmid, atMs, runs, suspects }: OutsideRollback): MachineRecord {
  const undone = [...new Set([...(record.outsideRollback?.runs ?? []), ...runs])].slice(-maxRememberedRuns);
  const noted: MachineRecord = {
    ...forgetRuns(record, runs),
    unverified: record.unverified?.map((turn) => (runs.includes(turn.run) ? { ...turn, isRollbackWanted: undefined } : turn)),
    outsideRollback: { atMs, runs: undone },
    harmfulUpdate: { versions: suspects.map(getVersionKey), passedElsewhere: [], isInstalled: false, atMs },
  };
  return addMissingWork(noted, vmid, suspects, { run: runs[0] ?? '', sinceMs: atMs });
}

/** No run brings back a security fix or an `update` command that was taken back, so each is a problem until it has been made up for. */
function addMissingWork(
  record: MachineRecord,
  vmid: number,
  suspects: readonly PackageChange[],
  origin: Pick<UnfinishedWork, 'run' | 'sinceMs'>,
): MachineRecord {
  const fault = { ...origin, advice: toAdviceSteps(adviseOnTakenBackUpdates(vmid, suspects)), copies: [], result: 'failed' } as const;
  const set = ` of ${formatSuspectSet(suspects)}`;
  const added: UnfinishedWork[] = [];
  if (suspects.some(({ name }) => name === updateCommandName))
    added.push({
      ...fault,
      work: 'command',
      cause: `its update command has not run since a requested rollback${suspects.length > 1 ? set : ''}`,
    });
  if (suspects.some(mayBeSecurityFix))
    added.push({ ...fault, work: 'packages', cause: `it lacks security fixes since a requested rollback${set}` });
  const marked = added.map((work): UnfinishedWork => ({
    ...work,
    brief: { headline: work.cause, isTakenBack: true, ...(work.work === 'packages' ? { takenBackSet: formatSuspectSet(suspects) } : {}) },
  }));
  return { ...record, unfinished: marked.reduce(addUnfinishedWork, record.unfinished) };
}

export function forgetUndoneRuns(record: MachineRecord, { run, guestRollback }: RunState): MachineRecord {
  if (guestRollback === undefined || record.lastTurn?.run !== run || record.lastTurn.result !== 'rolled-back') return record;
  return forgetRuns(record, guestRollback.runs);
}

function forgetRuns(record: MachineRecord, runs: readonly string[]): MachineRecord {
  const isStanding = (fact: { readonly run: string }): boolean => !runs.includes(fact.run);
  const release = ({ retention: _retention, advice: _advice, ...copy }: GuestCopy): GuestCopy => ({
    ...copy,
    isObsolete: true,
    isReleased: true,
  });
  return {
    ...holdUndoneApplications(record, runs),
    unverified: record.unverified?.filter(isStanding),
    unfinished: record.unfinished?.filter((work) => isStanding(work) || work.result === 'skipped'),
    recheck: record.recheck && isStanding(record.recheck) ? record.recheck : undefined,
    // The rollback has restarted the guest.
    copyBeforeRestart: undefined,
    versionsAwaitingRestart: undefined,
    copies: record.copies?.map((copy) => (isStanding(copy) || copy.backup !== undefined || isSavedState(copy) ? copy : release(copy))),
  };
}

/** Ends what a guest's record says about the runs that a person has taken back, and records what the guest lacks since. */
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunState } from '../journal/run-state.ts';
import { type GuestCopy, isSavedState } from '../../model/records/guest-copy.ts';
import { mayBeSecurityFix, updateCommandName } from '../../model/rejected-versions/rejection-expiry.ts';
import { adviseOnTakenBackUpdates } from '../../model/rejected-versions/rejection-text.ts';
import { addUnfinishedWork, type UnfinishedWork } from '../../model/records/turn-facts.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { formatShortList } from '../../model/text/format.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';

/** No run brings back a security fix or an `update` command that was taken back, so each is a problem until it has been made up for. */
export function addTakenBackWork(record: MachineRecord, state: RunState): MachineRecord {
  const { run, guestRollback } = state;
  if (guestRollback === undefined || record.lastTurn?.run !== run || !wasRolledBack(record.title, state)) return record;
  const { guest, updates } = guestRollback;
  const advice = toAdviceSteps(adviseOnTakenBackUpdates(guest.vmid, updates));
  const fault = { run, advice, sinceMs: record.lastTurn.atMs, copies: [], result: 'failed' } as const;
  const fixes = updates.filter(mayBeSecurityFix).map(({ name, to }) => `${name} ${to}`);
  const added: UnfinishedWork[] = [];
  if (updates.some(({ name }) => name === updateCommandName))
    added.push({ ...fault, work: 'command', cause: 'its update command has not run since a requested rollback' });
  if (fixes.length > 0)
    added.push({ ...fault, work: 'packages', cause: `it lacks security fixes since a requested rollback of ${formatShortList(fixes)}` });
  const marked = added.map((work): UnfinishedWork => ({ ...work, brief: { headline: work.cause, isTakenBack: true } }));
  return { ...record, unfinished: marked.reduce(addUnfinishedWork, record.unfinished) };
}

export function forgetUndoneRuns(record: MachineRecord, { run, guestRollback }: RunState): MachineRecord {
  if (guestRollback === undefined || record.lastTurn?.run !== run || record.lastTurn.result !== 'rolled-back') return record;
  const isStanding = (fact: { readonly run: string }): boolean => !guestRollback.runs.includes(fact.run);
  const release = ({ retention: _retention, advice: _advice, ...copy }: GuestCopy): GuestCopy => ({
    ...copy,
    isObsolete: true,
    isReleased: true,
  });
  return {
    ...record,
    unverified: record.unverified?.filter(isStanding),
    unfinished: record.unfinished?.filter((work) => isStanding(work) || work.result === 'skipped'),
    recheck: record.recheck && isStanding(record.recheck) ? record.recheck : undefined,
    // The rollback has restarted the guest.
    copyBeforeRestart: undefined,
    copies: record.copies?.map((copy) => (isStanding(copy) || copy.backup !== undefined || isSavedState(copy) ? copy : release(copy))),
  };
}

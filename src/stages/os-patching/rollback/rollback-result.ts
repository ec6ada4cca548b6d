/** A rollback is an experiment: damage that remains without the update was not caused by it. */
import { isRolledBackToSnapshot, isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { isDamageUnchanged } from '../../../gates/rollback/automatic-guest-rollback.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PauseCode } from '../../../model/run/pause.ts';
import { getVerificationProgress } from '../verdict/progress.ts';
import { rejectVersionsOfFailedUpgrade } from './reject-versions.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import type { FailureConclusion } from '../../../engine/context/runtime.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import { buildMachineLogFileName } from '../../debian/systemd-job.ts';
import { describeDiscardedWrites } from './rollback-facts.ts';
import { findDoubt } from '../../../engine/turns/remaining-work.ts';
import { findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { getGuestsLackingSnapshotSpace } from '../snapshots/snapshot-shortage.ts';
import { toRemark } from '../../../model/run/cause.ts';
import { listSavedStateNotes } from '../saved-state/retrieval-advice.ts';
import { restoreGuestHold } from './guest-hold.ts';

const guestIsDown: readonly string[] = ['the guest does not start or answer'];

/** Lists what a step that has just failed has found broken. It is empty for a failure that a rollback cannot repeat, such as apt's. */
export function listObservedDamage(step: MachineStep, code: PauseCode | undefined, context: RunContext): readonly string[] {
  if (code !== 'rejoin.deadline' && code !== 'reboot.deadline') return [];
  if (isStepOfKind(step, 'prove', 'precheck')) return getVerificationProgress(step, context).regressions ?? guestIsDown;
  return isStepOfKind(step, 'restart', 'start') ? guestIsDown : [];
}

/** Returns true if a step that has just failed has found only damage that an earlier rollback did not repair. */
export async function isDamageKnownAsUnrelated(step: MachineStep, code: PauseCode | undefined, context: RunContext): Promise<boolean> {
  const known = (await readRecordBeforeRun(step.machine, context))?.unrelatedDamage?.items ?? [];
  return isDamageUnchanged(listObservedDamage(step, code, context), known);
}

export async function concludeGuestFailure(
  last: MachineStep,
  code: PauseCode | undefined,
  context: RunContext,
): Promise<FailureConclusion> {
  const conclusion = await assignBlame(last, code, context);
  return { ...conclusion, notes: [...conclusion.notes, ...(await listSavedStateNotes(last, context))] };
}

/** Rejects the update of a broken guest unless a rollback was carried out and has shown that the update was not the cause. */
async function assignBlame(last: MachineStep, code: PauseCode | undefined, context: RunContext): Promise<FailureConclusion> {
  if (getGuestsLackingSnapshotSpace(context).has(last.machine)) return { notes: [], lackedSnapshotSpace: true };
  const rollback = context.state().steps.get(getSiblingStepId(last, 'roll-back'))?.step;
  if (rollback === undefined) return concludeWithoutRollback(last, code, context);
  if (context.state().guestRollback !== undefined) {
    await restoreGuestHold(last, context);
    // The person has blamed the update, whatever the verification finds.
    await rejectVersionsOfFailedUpgrade(last, context, !isRolledBackToSnapshot(last, context.state()));
    return { notes: [] };
  }
  const worksAgain = code === undefined || isStepOfKind(last, 'drop-snapshot');
  if (worksAgain || !isRolledBackToSnapshot(last, context.state())) {
    await rejectVersionsOfFailedUpgrade(last, context, !worksAgain);
    // The update is still due once a later run, or the administrator, has completed the rollback.
    const blame =
      last.guest !== undefined && findUnfinishedRollback(context.state(), last.guest.vmid) !== undefined ? { isUpdateBlamed: true } : {};
    return {
      notes: findDoubt(last.machine, context.state()) === undefined ? [] : [toRemark(describeDiscardedWrites(last, context))],
      ...blame,
    };
  }
  const remaining = listObservedDamage(last, code, context);
  const isUpdateBlamed = !isDamageUnchanged('damage' in rollback ? rollback.damage : [], remaining);
  if (isUpdateBlamed) await rejectVersionsOfFailedUpgrade(last, context);
  const notes = [
    describeDiscardedWrites(last, context),
    `its log from before the rollback is ${formatRunFileLocation(context.state(), buildMachineLogFileName('journal', last.machine))}`,
    ...(isUpdateBlamed ? [] : ['the problem is the same without the update, so the update was not the cause, and nothing was rejected']),
  ].map(toRemark);
  return { notes, isUpdateBlamed, ...(remaining.length === 0 ? {} : { unrelatedDamage: remaining }) };
}

async function concludeWithoutRollback(step: MachineStep, code: PauseCode | undefined, context: RunContext): Promise<FailureConclusion> {
  if (await isDamageKnownAsUnrelated(step, code, context))
    return {
      notes: [toRemark('the guest keeps its update, because an earlier rollback did not repair the same problem')],
      isUpdateBlamed: false,
    };
  // The administrator may roll the guest back, restore it or downgrade it, and the next run must not repeat the update then.
  if (listObservedDamage(step, code, context).length > 0) await rejectVersionsOfFailedUpgrade(step, context, true);
  return { notes: [] };
}

/** Reports the guests that a return could not move back or start, and decides whether the step is done. */
import { listActiveGuestMoves } from '../../../../engine/journal/run-state.ts';
import type { StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { formatUnlockCommand } from '../../../../model/guests/guest.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import type { MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { formatRevertCommand, isReportedAsStopping, type TemporaryGuestChange } from '../../../../model/run/temporary-change.ts';
import { findUnsettledHaState } from '../../discovery/guests/ha-settled.ts';
import type { GuestAction, WaitingOutcome } from '../actions.ts';
import { buildStepResult } from '../drain/ha-evacuation.ts';
import { findReturnFailure } from './return-failures.ts';
import { listChangesToRevert } from './return-review.ts';
import { formatLogHint, getAttempts, type Situation } from '../situation.ts';
import { isAtOrAfter } from '../../../../model/time/age.ts';
import { rich, type RichText } from '../../../../model/text/rich-text.ts';

/** @param unfinished - What the step was waiting for, if it has timed out. */
export function reportStrandedGuests(
  step: MoveGuestsBackStep,
  unfinished: WaitingOutcome | undefined,
  situation: Situation,
): readonly GuestAction[] {
  return listChangesToRevert(step, situation).map((change) => {
    const { outcome } = getAttempts(situation, change.vmid);
    const why = outcome?.kind === 'skipped' ? outcome.why : (unfinished?.waitingFor ?? 'the guest was not moved back to its original node');
    const lock = unfinished?.queue?.guests.find(({ vmid }) => vmid === change.vmid)?.lock;
    const stays = lock === undefined ? why : `it is locked (${lock}), and the lock was not released in time`;
    const advice = (outcome?.kind === 'skipped' ? outcome.advice : undefined) ?? formatAdvice(change, lock, situation);
    const headline = `${describePlace(change)}: ${stays}`;
    const precondition = outcome?.kind === 'skipped' ? outcome.precondition : undefined;
    return {
      kind: 'journal',
      event: { type: 'warned', subject: change.title, headline, stays, advice, ...omitUndefined({ precondition }) },
    };
  });
}

function describePlace(change: TemporaryGuestChange): string {
  if (isReportedAsStopping(change)) return `may still shut down on ${getLastKnownNode(change)}`;
  if (change.kind === 'ha-moved') return `did not return to ${change.home}`;
  return change.kind === 'guest-moved' ? `remains on ${change.to}` : `is still stopped on ${change.home}`;
}

function getLastKnownNode(change: TemporaryGuestChange): string {
  if (change.kind === 'guest-moved') return change.to;
  return (change.kind === 'guest-stopped' ? change.on : undefined) ?? change.home;
}

/** Only the administrator may remove a lock. */
function formatAdvice(change: TemporaryGuestChange, lock: string | undefined, situation: Situation): RichText {
  const { kind, vmid, home } = change;
  const action = kind === 'guest-moved' ? `migrate it to ${home} manually` : `start it on ${home} manually`;
  const remedy = kind === 'ha-moved' || kind === 'ha-stopped' ? formatRevertCommand(change) : action;
  if (lock !== undefined) {
    const node = kind === 'ha-moved' ? 'its node' : getLastKnownNode(change);
    return rich`check that no task is using the guest, then on ${node}: ${formatUnlockCommand({ kind: change.guest, vmid })}; then ${remedy}`;
  }
  if (isReportedAsStopping(change)) return formatRevertCommand(change);
  return rich`${remedy} once the cause is fixed${formatLogHint(situation, vmid, kind === 'ha-moved' ? 'ha' : 'ours')}`;
}

/**
 * Returns whether every guest is home or has been reported, without changing anything.
 *
 * @param settled - The result of this process's return, if the HA manager had settled by then.
 */
export function assessReturn(step: MoveGuestsBackStep, settled: StepProbeResult | undefined, situation: Situation): StepProbeResult {
  const { run } = situation;
  const state = run.steps.get(step.id);
  const reports =
    state === undefined || state.status === 'waiting'
      ? []
      : run.warnings.filter(({ atMs, stays }) => stays !== undefined && isAtOrAfter(situation.timeline, atMs, state.startedAtMs));
  const isReported = ({ title }: TemporaryGuestChange): boolean => reports.some(({ subject }) => subject === title);
  const titles = [...listActiveGuestMoves(run), ...listChangesToRevert(step, situation).filter((change) => !isReported(change))].map(
    ({ title }) => title,
  );
  if (titles.length > 0) return { yes: false, evidence: `not back yet: ${titles.join(', ')}`, again: true };
  if (settled !== undefined) return settled;
  const unsettled = findUnsettledHaState(step.machine, situation.observed.cluster().cluster);
  if (unsettled !== undefined) return { yes: false, evidence: unsettled.evidence, again: true };
  // The HA manager may have given up on its guests while the run was paused or killed. The step must then run again, and pause.
  const failure = findReturnFailure(step, situation);
  return failure === undefined ? buildStepResult(step.machine, situation) : { yes: false, evidence: failure.reason.headline, again: true };
}

/** Decides what a run has left unpatched, and so whether it had nothing to do and whether it is a success of its schedule. */
import { listUnavailableUpdates } from '../../model/packages/approved-versions.ts';
import { isSecurityUpdate } from '../../model/packages/package-set.ts';
import { withholdingTexts } from '../../model/rejected-versions/rejection-text.ts';
import { listUpdatesLeftByApproval } from '../../model/plan/left-by-approval.ts';
import { isEmptyPlan, isSkippedAsUpToDate, type SkipReason } from '../../model/plan/plan.ts';
import { listRemainingCauses } from '../../model/run/event.ts';
import { isScheduleSuccess, type UnpatchedMachine } from '../../model/schedules/schedule-status.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatShortList } from '../../model/text/format.ts';
import { listRemainingWorkNotes } from '../turns/remaining-work.ts';
import { getRunOutcome, hasTurnFailed } from './outcome.ts';
import type { MachinePatchOutcome, RunState } from '../journal/run-state.ts';
import { listSkippedMachines } from './skipped-machines.ts';
import { findNodeLimit } from '../../model/run/node-limit.ts';
import { formatCause, type Cause } from '../../model/run/cause.ts';
import { listSkipCauses } from '../../model/plan/skip-causes.ts';
import { listProblemCauses } from '../../model/health/health.ts';
import { findWave } from '../journal/turn-waves.ts';
import { joinText } from '../../model/text/rich-text.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

export interface UnpatchedCauses extends Omit<UnpatchedMachine, 'why'> {
  readonly causes: readonly Cause[];
}

/** Lists each machine that still has work after the run, with its most serious reason. */
export function listUnpatchedMachines(state: RunState): readonly UnpatchedMachine[] {
  return listUnpatchedCauses(state).map(({ subject, causes, ...rest }) => ({
    subject,
    why: joinText(causes.map(formatCause), '; '),
    ...rest,
  }));
}

export function listUnpatchedCauses(state: RunState): readonly UnpatchedCauses[] {
  const all = [
    ...listLostSecurityUpdates(state),
    ...state.nodesDone.flatMap((turn) =>
      listRemainingCauses(turn).map((cause) => ({
        subject: turn.machine,
        causes: [cause],
        preventsSuccess: hasTurnLeftFault(turn, state),
      })),
    ),
    ...(state.unhealthy ?? []).map((problem) => ({ subject: problem.subject, causes: listProblemCauses(problem), preventsSuccess: true })),
    ...listSkippedMachines(state)
      .filter((skipped) => !isSkippedAsUpToDate(skipped))
      .map((skipped) => ({
        subject: skipped.subject,
        causes: listSkipCauses(skipped),
        ...omitUndefined({ remedy: skipped.remedy }),
        preventsSuccess: skipped.isReserved === true ? isHeldUpByReservation(skipped.subject, state) : !isSkipExpected(skipped),
      })),
  ];
  const bySubject = new Map<string, UnpatchedCauses>();
  for (const machine of [...all.filter(({ preventsSuccess }) => preventsSuccess), ...all])
    if (!bySubject.has(machine.subject)) bySubject.set(machine.subject, machine);
  return [...bySubject.values()];
}

/** One reserved guest does not make a schedule stale that keeps the others up to date. */
function isHeldUpByReservation(subject: string, { plan, nodesDone, identities }: RunState): boolean {
  return (
    findGuestIdentity(subject, { identities }) === undefined ||
    (nodesDone.length === 0 && plan?.skippedMachines.some(isSkippedAsUpToDate) !== true)
  );
}

/** An `update` command that declines counts even if packages were installed, because no update status shows the outdated application. */
function hasTurnLeftFault(turn: MachinePatchOutcome, state: RunState): boolean {
  if (findNodeLimit(state, turn.machine) !== undefined) return true;
  // No later run will do this reboot, and nobody has watched this one skip it.
  const rebootWave = findWave(state, 'after', turn.machine);
  if (state.trigger === 'timer' && rebootWave?.lacksShutdownPolicy === true) return true;
  return hasTurnFailed(turn) || turn.isSkippedForFault === true || listRemainingWorkNotes(turn.machine, state).length > 0;
}

/** A reason that is not known to be harmless counts as a fault. */
export function isSkipExpected({ isExpected, hasSkippedUpdates, onlyNeedsRestart, awaitsNextRestart }: SkipReason): boolean {
  return [isExpected, hasSkippedUpdates, onlyNeedsRestart, awaitsNextRestart].includes(true);
}

function listLostSecurityUpdates({ plan, schedule }: RunState): readonly UnpatchedCauses[] {
  const remedy = withholdingTexts.unavailable.describeRemedy(schedule?.name);
  return (plan === undefined ? [] : listUpdatesLeftByApproval(plan)).flatMap(({ subject, withheld }) => {
    const lost = listUnavailableUpdates({ withheld }).filter(isSecurityUpdate);
    return lost.length === 0
      ? []
      : [
          {
            subject,
            causes: listSkipCauses({ blocker: 'withheld', why: describeLostSecurityUpdates(lost) }),
            remedy,
            preventsSuccess: true,
          },
        ];
  });
}

export function describeLostSecurityUpdates(updates: readonly { readonly name: string; readonly to: string }[]): string {
  return `an approved security update can no longer be installed: ${formatShortList(updates.map(({ name, to }) => `${name} ${to}`))}`;
}

/** Returns true if the run finished with an empty plan because every machine was up to date. */
export function hadNothingToDo(state: RunState): boolean {
  const { plan } = state;
  return state.phase === 'finished' && plan !== undefined && isEmptyPlan(plan) && listUnpatchedMachines(state).length === 0;
}

export function isSuccessOfSchedule(state: RunState): boolean {
  return isScheduleSuccess({ outcome: getRunOutcome(state), unpatched: listUnpatchedMachines(state) });
}

export function hasRefreshFailed(machine: string, state: RunState): boolean {
  return listRefreshSteps(state).some(({ id, machine: title }) => title === machine && state.steps.get(id)?.status !== 'done');
}

/** The download of a guest or other machine comes before its first change, so a retry disrupts nothing twice. */
export function hasDownloadFailed(machine: string, { droppedSteps, nodesDone }: RunState): boolean {
  return (
    droppedSteps.some(({ step }) => step.machine === machine && (step.kind === 'guests:fetch' || step.kind === 'machines:fetch')) &&
    nodesDone.some((turn) => turn.machine === machine && hasTurnFailed(turn) && turn.packages === 0)
  );
}

/** Returns true if the machine has not got its package lists or its packages. */
export function hasFetchFailed(machine: string, state: RunState): boolean {
  return hasRefreshFailed(machine, state) || hasDownloadFailed(machine, state);
}

function listRefreshSteps({ waves }: RunState): RunState['waves'][number]['steps'] {
  return waves.flatMap((group) => (group.wave === 'refresh' || group.wave === 'refresh-machines' ? group.steps : []));
}

/** That points to an outage, whereas a single machine that is cut off usually needs a repair. */
export function hasEveryRefreshFailed(state: RunState): boolean {
  const { steps, nodesDone } = state;
  const refreshes = listRefreshSteps(state);
  return (
    refreshes.length > 0 &&
    refreshes.every(({ id }) => steps.get(id)?.status !== 'done') &&
    nodesDone.every((turn) => refreshes.some(({ machine }) => machine === turn.machine))
  );
}

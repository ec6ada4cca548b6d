/** Applies the reservation gate to stored runs: which may begin or continue beside a paused one. */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { listReservedWork } from '../../gates/run-control/reservations.ts';
import type { Reservation } from '../../model/run/reservation.ts';
import { getScheduleName } from '../../model/schedules/run-schedule.ts';
import { listChangedNodes, listUnverifiedNodes } from '../outcome/changed-nodes.ts';
import { includesWindowWait, listActiveGuestMoves, type RunState } from '../journal/run-state.ts';
import { describePausedRun } from './holding-run.ts';
import { hasWave } from '../journal/turn-waves.ts';
import { findInterventionNode, readStoredPurpose } from '../../model/run/purpose.ts';
import type { RunConfig } from '../../config/run-config.ts';
import { toMachineRef } from '../../model/guests/guest-identities.ts';

/** Returns `undefined` unless the run is paused. Any other unfinished run must continue before another one does anything. */
export function findReservation(state: RunState): Reservation | undefined {
  const { paused, waves, nodesDone, plan, handover } = state;
  const holding = describePausedRun(state);
  if (holding === undefined || paused === undefined || handover !== undefined) return undefined;
  const reserved = listReservedWork({
    pause: paused,
    isPausedByPerson: paused.code === 'asked' || paused.stopsOtherRuns === true,
    waitsForWindow: includesWindowWait(paused),
    patchesNodes: hasNodePlans(state),
    targetNode: findInterventionNode(readStoredPurpose(state)),
    changedNodes: listChangedNodes(state),
    unverifiedNodes: listUnverifiedNodes(state),
    openTurns: (plan?.machines ?? [])
      .filter(({ machine }) => hasWave({ waves }, 'turn', machine) && nodesDone.every((done) => done.machine !== machine))
      .map(({ machine }) => toMachineRef(machine, state)),
    movingVmids: listActiveGuestMoves(state).map(({ vmid }) => vmid),
    temporaryChanges: state.temporaryChanges,
  });
  return { ...holding, ...reserved };
}

export function canBePassed(state: RunState): boolean {
  return findReservation(state)?.isEverything === false;
}

function hasNodePlans({ plan, waves }: RunState): boolean {
  return plan === undefined ? waves.some(({ wave }) => wave === 'refresh') : plan.nodePlans.length > 0;
}

/** Returns true if the timer must not begin a run of this schedule beside the unfinished one. */
export function holdsUpSchedule(state: RunState, name: string, config: RunConfig): boolean {
  const reservation = findReservation(state);
  if (reservation === undefined || reservation.isEverything) return true;
  // The timer continues the first, and a second run would only pause like the other.
  if (reservation.waitsFor === 'window' ? getScheduleName(state) === name : reservation.schedule === name && !hasNodePlans(state))
    return true;
  return reservation.hasNodeWork && patchesOnlyNodes(name, config);
}

function patchesOnlyNodes(name: string, config: RunConfig): boolean {
  const hasOthers = [...listSelectingKeys(config), ...Object.keys(config.machines), ...Object.keys(config.certificates)].length > 0;
  return !hasOthers || config.schedules[name]?.stages?.every((stage) => stage === 'nodes') === true;
}

/** What a person wants to begin. Any other run of theirs waits until no run is unfinished. */
export interface RequestedRun {
  readonly schedule?: string | undefined;
  readonly isDrain?: boolean;
}

export function holdsUpRequest(state: RunState, { schedule, isDrain }: RequestedRun, config: RunConfig): boolean {
  if (isDrain === true) return !canBePassed(state) || findReservation(state)?.hasNodeWork !== false;
  return schedule === undefined || describePausedRun(state)?.schedule === schedule || holdsUpSchedule(state, schedule, config);
}

/** A guest can be rolled back beside a paused run, unless that has reserved it, or is such a rollback itself. */
export function holdsUpGuestRollback(state: RunState): boolean {
  return state.guestRollback !== undefined || !canBePassed(state);
}

/** Finds the run that has reserved the nodes since this one paused. */
export function findRunAhead(state: RunState, unfinished: readonly RunState[]): Reservation | undefined {
  if (!hasNodePlans(state) || findReservation(state)?.hasNodeWork !== false) return undefined;
  return unfinished.flatMap((other) => findReservation(other) ?? []).find(({ hasNodeWork }) => hasNodeWork);
}

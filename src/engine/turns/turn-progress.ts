/** Reads from the journal how far a machine's turn has got, and what a pause or a cancellation must therefore not leave undone. */
import { getStepKindWithoutStage, hasStepRole, type MachineStep, type Step, type StepName } from '../../model/plan/step.ts';
import { getEffectiveStepStatus, type RunState, type StepState } from '../journal/run-state.ts';
import { getSiblingStepId } from './step-ids.ts';
import { getMachinePatchSteps } from './turn-steps.ts';

type TurnState = Pick<RunState, 'waves' | 'steps' | 'droppedSteps' | 'guestRollback'>;

export function isStepOfKind({ kind }: Step, ...kinds: readonly StepName[]): boolean {
  return kinds.includes(getStepKindWithoutStage(kind));
}

export function isRestartStep(step: Step): boolean {
  return isStepOfKind(step, 'restart');
}

export function isUpgradeStep(step: Step): boolean {
  return hasStepRole(step, 'package-upgrade', 'update-command');
}

export function getStepStatus({ id }: Step, { steps }: TurnState): StepState['status'] {
  return steps.get(id)?.status ?? 'waiting';
}

/** The step is also done if somebody started the guest meanwhile. Only a rollback that is known to have happened records the snapshot's name. */
export function isRolledBackToSnapshot(step: MachineStep, { steps, guestRollback }: TurnState): boolean {
  const [snapshot, rollback] = (['snapshot', 'roll-back'] as const).map((kind) => steps.get(getSiblingStepId(step, kind)));
  const name = snapshot?.status === 'done' ? snapshot.detail : guestRollback?.snapshot;
  return name !== undefined && rollback?.status === 'done' && rollback.detail === name;
}

export function listTurnSteps(machine: string, state: TurnState): readonly MachineStep[] {
  const { upgrade, rest } = getMachinePatchSteps(machine, state);
  return [...upgrade, ...rest];
}

export function hasInstalledPackages(machine: string, state: TurnState): boolean {
  return listTurnSteps(machine, state).some((step) => hasStepRole(step, 'package-upgrade') && getStepStatus(step, state) === 'done');
}

/** Returns true once an upgrade, an update command or a restart has begun. Each of them can break the machine. */
export function hasMachineChanged(machine: string, state: TurnState): boolean {
  // The end of a turn drops the step that has failed.
  const hasBegun = (step: Step): boolean =>
    getStepStatus(step, state) !== 'waiting' ||
    state.droppedSteps.some((known) => known.step.id === step.id && getEffectiveStepStatus(known) !== 'waiting');
  return listTurnSteps(machine, state).some((step) => (isUpgradeStep(step) || isRestartStep(step)) && hasBegun(step));
}

export function isUnverifiedSinceSnapshot(machine: string, state: TurnState): boolean {
  const isDone = (kind: StepName) =>
    listTurnSteps(machine, state).some((step) => isStepOfKind(step, kind) && getStepStatus(step, state) === 'done');
  return isDone('snapshot') && hasMachineChanged(machine, state) && !isDone('prove');
}

/**
 * Returns true for the steps that lead from a guest's last upgrade or restart to its verification, if it has a snapshot. A pause there
 * could use up the time in which a rollback is allowed.
 */
export function mustFinishBeforePause(step: MachineStep, state: TurnState): boolean {
  const isAfterUpgrade = getMachinePatchSteps(step.machine, state).rest.some(({ id }) => id === step.id);
  return isAfterUpgrade && !isRestartStep(step) && !isUpgradeStep(step) && isUnverifiedSinceSnapshot(step.machine, state);
}

/** Returns true if a cancellation has verified the machine ahead of its restart. If the run is resumed after all, that must be repeated. */
export function wasVerifiedWithoutRestart(machine: string, state: TurnState): boolean {
  const { rest } = getMachinePatchSteps(machine, state);
  const isDone = (step: Step) => getStepStatus(step, state) === 'done';
  return rest.some((step) => isRestartStep(step) && !isDone(step)) && rest.some((step) => !isRestartStep(step) && isDone(step));
}

/** Reads the steps that patch a machine from the journal. They may differ from the steps in the original plan. */
import type { MachinePlan } from '../../model/plan/plan.ts';
import { isMachineStep, getStepKindWithoutStage, findStepDefinition, type MachineStep } from '../../model/plan/step.ts';
import type { RunState } from '../journal/run-state.ts';
import { buildWaveName } from '../journal/turn-waves.ts';

export interface MachinePatchSteps {
  /** The steps up to the end of the upgrade. */
  readonly upgrade: readonly MachineStep[];
  /** The steps that follow the upgrade, starting with the restart if there is one. */
  readonly rest: readonly MachineStep[];
}

export function splitStepsAtRestart(steps: readonly MachineStep[]): MachinePatchSteps {
  const found = steps.findIndex((step) => findStepDefinition(step)?.followsUpgrade === true);
  const index = found === -1 ? steps.length : found;
  return { upgrade: steps.slice(0, index), rest: steps.slice(index) };
}

/** Adds a health check after the upgrade, for a guest that is not restarted until its node reboots. */
export function insertPrecheckStep({ steps, precheck }: MachinePlan): readonly MachineStep[] {
  const { upgrade, rest } = splitStepsAtRestart(steps);
  return precheck === undefined ? steps : [...upgrade, precheck, ...rest];
}

/** Returns the machine's journaled steps, divided at its restart. Both lists are empty until work on the machine has begun. */
export function getMachinePatchSteps(machine: string, state: Pick<RunState, 'waves'>): MachinePatchSteps {
  const planned = splitStepsAtRestart(getWaveSteps(buildWaveName('turn', machine), state) ?? []);
  return { ...planned, rest: getWaveSteps(buildWaveName('after', machine), state) ?? planned.rest };
}

/** Returns true if the machine's remaining steps were planned again after its upgrade. */
export function wasMachineReplannedAfterUpgrade(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return getWaveSteps(buildWaveName('after', machine), state) !== undefined;
}

/**
 * Returns true if the guest's restart and verification are deferred until the nodes are patched. They are not deferred if the health check
 * after the upgrade found the guest broken.
 */
export function isGuestRestartDeferredToNodeReboot(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return (
    getMachinePatchSteps(machine, state).upgrade.some(({ kind }) => getStepKindWithoutStage(kind) === 'precheck') &&
    !wasMachineReplannedAfterUpgrade(machine, state)
  );
}

function getWaveSteps(name: string, { waves }: Pick<RunState, 'waves'>): readonly MachineStep[] | undefined {
  return waves.find(({ wave }) => wave === name)?.steps.filter(isMachineStep);
}

/** Reads the steps of a machine's turn from the journal, where they may differ from the plan. */
import type { MachinePlan } from '../../model/plan/plan.ts';
import { isMachineStep, getShortStepKind, type MachineStep } from '../../model/plan/step.ts';
import type { RunState } from '../journal/run-state.ts';

export interface MachineTurnSteps {
  /** The steps up to the end of the upgrade. */
  readonly upgrade: readonly MachineStep[];
  /** The steps from the restart on, or from where a restart would be. */
  readonly rest: readonly MachineStep[];
}

export function splitStepsAtRestart(steps: readonly MachineStep[]): MachineTurnSteps {
  const found = steps.findIndex(({ kind }) => /^(restart|open|clean-up|prove)$/.test(getShortStepKind(kind)));
  const index = found === -1 ? steps.length : found;
  return { upgrade: steps.slice(0, index), rest: steps.slice(index) };
}

/** Adds a health check after the upgrade, for a guest that is not restarted until its node reboots. */
export function insertPrecheckStep({ steps, precheck }: MachinePlan): readonly MachineStep[] {
  const { upgrade, rest } = splitStepsAtRestart(steps);
  return precheck === undefined ? steps : [...upgrade, precheck, ...rest];
}

/** Returns the machine's journaled steps, divided at its restart. Both lists are empty until work on the machine has begun. */
export function getMachineTurnSteps(machine: string, state: Pick<RunState, 'waves'>): MachineTurnSteps {
  const planned = splitStepsAtRestart(getWaveSteps(`turn:${machine}`, state) ?? []);
  return { ...planned, rest: getWaveSteps(`after:${machine}`, state) ?? planned.rest };
}

/** Whether the rest of the turn was planned again after the upgrade. */
export function isTurnReplanned(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return getWaveSteps(`after:${machine}`, state) !== undefined;
}

/**
 * Returns true if the guest's steps after its upgrade are deferred until the nodes are patched. Returns false if they were replanned to run
 * immediately, which happens when the precheck finds the guest broken.
 */
export function isTurnSplitAroundNodeReboots(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return (
    getMachineTurnSteps(machine, state).upgrade.some(({ kind }) => getShortStepKind(kind) === 'precheck') &&
    !isTurnReplanned(machine, state)
  );
}

function getWaveSteps(name: string, { waves }: Pick<RunState, 'waves'>): readonly MachineStep[] | undefined {
  return waves.find(({ wave }) => wave === name)?.steps.filter(isMachineStep);
}

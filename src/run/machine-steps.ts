/** The steps of a machine's turn as the journal has them, which may differ from the plan. Pure. */
import type { MachineTrack } from '../model/plan.ts';
import { isStageStep, stepWord, type StageStep } from '../model/step.ts';
import type { RunState } from './state.ts';

export interface TurnParts {
  /** The steps up to the end of the upgrade. */
  readonly upgrade: readonly StageStep[];
  /** The steps from the restart on, or from where a restart would be. */
  readonly rest: readonly StageStep[];
}

export function splitAtRestart(steps: readonly StageStep[]): TurnParts {
  const found = steps.findIndex(({ kind }) => /^(restart|open|clean-up|prove)$/.test(stepWord(kind)));
  const index = found === -1 ? steps.length : found;
  return { upgrade: steps.slice(0, index), rest: steps.slice(index) };
}

/** Returns the steps of a split turn, which checks the guest once before it is left to its node. */
export function withPrecheck({ steps, precheck }: MachineTrack): readonly StageStep[] {
  const { upgrade, rest } = splitAtRestart(steps);
  return precheck === undefined ? steps : [...upgrade, precheck, ...rest];
}

/** Both parts are empty before the turn has begun. */
export function getTurnParts(machine: string, state: Pick<RunState, 'waves'>): TurnParts {
  const planned = splitAtRestart(getWaveSteps(`turn:${machine}`, state) ?? []);
  return { ...planned, rest: getWaveSteps(`after:${machine}`, state) ?? planned.rest };
}

/** Whether the rest of the turn was planned again after the upgrade. */
export function isReplanned(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return getWaveSteps(`after:${machine}`, state) !== undefined;
}

/** Whether the turn stops after the upgrade until the nodes are done. A precheck that finds damage plans the rest for right away. */
export function isSplit(machine: string, state: Pick<RunState, 'waves'>): boolean {
  return getTurnParts(machine, state).upgrade.some(({ kind }) => stepWord(kind) === 'precheck') && !isReplanned(machine, state);
}

function getWaveSteps(name: string, { waves }: Pick<RunState, 'waves'>): readonly StageStep[] | undefined {
  return waves.find(({ wave }) => wave === name)?.steps.filter(isStageStep);
}

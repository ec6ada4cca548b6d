/** Builds the ids of steps on machines that are not nodes. An id has the form `STAGE/MACHINE/STEP`. */
import { getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import type { MachineStepName } from '../../model/plan/machine-steps.ts';

export function buildMachineStepId(stage: string, machine: string, name: MachineStepName): string {
  return `${stage}/${machine}/${name}`;
}

/** Returns the id of another step for the same machine and stage. */
export function getSiblingStepId(step: Pick<MachineStep, 'kind' | 'machine'>, name: MachineStepName): string {
  return buildMachineStepId(getStepStageName(step), step.machine, name);
}

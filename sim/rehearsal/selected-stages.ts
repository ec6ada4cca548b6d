/**
 * Limits the stages after the nodes to the machines that they patch on the real cluster, in that order. A machine can be skipped for more reasons than
 * the simulator can model, so a rehearsal takes over the decision and its reason.
 */
import type { MachinePatchStage, Stages } from '../../src/engine/context/runtime.ts';
import type { StageSelection } from '../../src/model/plan/planning-record.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import type { Scenario } from '../scenario/scenario.ts';

export function getRehearsalStages({ selections = {} }: Pick<Scenario, 'selections'>): Stages {
  const later = patchRunStages.later.map((stage) => {
    const selection = selections[stage.name];
    return selection === undefined ? stage : limitStage(stage, selection);
  });
  return { ...patchRunStages, later };
}

/** A machine that only the copy skips keeps the copy's reason, and so shows up as a difference. */
function limitStage(stage: MachinePatchStage, { patched, skipped }: StageSelection): MachinePatchStage {
  return {
    ...stage,
    plan: async (runtime, cluster) => {
      const { machines, skippedMachines } = await stage.plan(runtime, cluster);
      return {
        machines: patched.flatMap((name) => machines.filter(({ machine }) => machine === name)),
        skippedMachines: [...skipped, ...skippedMachines.filter(({ subject }) => patched.includes(subject))],
      };
    },
  };
}

/** Limits a retry to the work that is still due. Updates that have appeared since for the other machines wait for the next start. */
import type { SkippedMachine } from '../../model/plan/plan.ts';
import type { MachinePatchStage, Stages } from '../context/runtime.ts';

/**
 * A completed node is not excluded, because it still takes guests, and the run must still stop if it fails.
 *
 * @param completedMachines - This is missing unless the run is a retry.
 */
export function withoutCompletedMachines(stages: Stages, completedMachines: readonly string[] = []): Stages {
  if (completedMachines.length === 0) return stages;
  const completed = new Set(completedMachines);
  const { nodes, later } = stages;
  const plan: typeof nodes.plan = (...parameters) => {
    const planned = nodes.plan(...parameters);
    return { ...planned, skipsBlockedWork: true, skippedMachines: omitCompleted(planned.skippedMachines, completed) };
  };
  return { nodes: { ...nodes, plan }, later: later.map((stage) => limitStage(stage, completed)) };
}

function limitStage(stage: MachinePatchStage, completed: ReadonlySet<string>): MachinePatchStage {
  const refresh: NonNullable<MachinePatchStage['refresh']> = async (...parameters) =>
    ((await stage.refresh?.(...parameters)) ?? []).filter(({ step }) => !completed.has(step.machine));
  return {
    ...stage,
    ...(stage.refresh === undefined ? {} : { refresh }),
    plan: async (...parameters) => {
      const { machines, skippedMachines } = await stage.plan(...parameters);
      return {
        machines: machines.filter(({ machine }) => !completed.has(machine)),
        skippedMachines: omitCompleted(skippedMachines, completed),
      };
    },
  };
}

function omitCompleted<T extends SkippedMachine>(skipped: readonly T[], completed: ReadonlySet<string>): readonly T[] {
  return skipped.filter(({ subject }) => !completed.has(subject));
}

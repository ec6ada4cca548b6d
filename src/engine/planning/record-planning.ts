/** Keeps what the stages after the nodes read and decide, because a plan holds only part of it. */
import type { InspectedSystem, PlanningRecord, StageSelection } from '../../model/plan/planning-record.ts';
import type { MachinePatchStage, Runtime } from '../context/runtime.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';

/** @param plan - Makes a plan with the runtime that it is given. */
export async function recordPlanning<T extends object>(
  runtime: Runtime,
  plan: (recording: Runtime) => Promise<T>,
): Promise<T & { readonly record: PlanningRecord }> {
  const systems = new Map<string, InspectedSystem>();
  const selections = new Map<string, StageSelection>();
  const later = runtime.stages.later.map((stage): MachinePatchStage => ({
    ...stage,
    plan: async (...parameters) => {
      const planned = await stage.plan(...parameters);
      selections.set(stage.name, { patched: planned.machines.map(({ machine }) => machine), skipped: planned.skippedMachines });
      return planned;
    },
  }));
  const result = await plan({
    ...runtime,
    stages: { ...runtime.stages, later },
    onSystemInspected: (machine, system) => void systems.set(machine, system),
  });
  return {
    ...result,
    record: {
      systems: Object.fromEntries(systems),
      selections: Object.fromEntries(selections),
      ...omitUndefined({ reservations: runtime.config.reservations }),
    },
  };
}

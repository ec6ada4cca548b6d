/** Works out which hooks a plan will run. */
import type { Config } from '../../config/schema.ts';
import { listMachinesDisruptedByStep } from '../../gates/disruption/disrupted-machines.ts';
import { callsWholeRunHooks, doesHookApply } from '../../gates/run-control/hooks.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { type Plan, listPlannedTurns } from '../../model/plan/plan.ts';
import type { Step } from '../../model/plan/step.ts';
import { wholeRunSubject, type HookSubject, type PlannedHook } from '../../model/hooks/hook.ts';
import { maskPlannedHook } from '../../model/hooks/hook-secrets.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';
import type { PlannedMachine, Runtime } from '../context/runtime.ts';

type HookSettings = Pick<Runtime, 'config'>;

export function listPlannedHooks(plan: Plan, cluster: ClusterState, runtime: HookSettings): readonly PlannedHook[] {
  const steps = listPlannedTurns(plan).flatMap((turn): readonly Step[] => turn.steps);
  return listHooksOfSteps(steps, plan, cluster, runtime);
}

/**
 * Lists the hooks of the whole run and of these steps, each with the names of the machines it applies to. The names are sorted, because the
 * cluster reports its guests in no fixed order.
 */
export function listHooksOfSteps(
  steps: readonly Step[],
  plan: Plan,
  cluster: ClusterState,
  { config }: HookSettings,
  includes: (subject: HookSubject) => boolean = () => true,
): readonly PlannedHook[] {
  const hooks = Object.entries(config.hooks);
  if (hooks.length === 0) return [];
  const run = callsWholeRunHooks(plan.manualNode) ? [wholeRunSubject] : [];
  const all = [...run, ...listSubjects(steps, plan, cluster, config)].filter(includes);
  return hooks.flatMap(([name, settings]) => {
    const { before, after } = settings;
    const titles = new Set(all.filter((subject) => doesHookApply(settings, subject)).map(({ title }) => title));
    const subjects = [...titles].sort(compareNamesNaturally);
    return subjects.length === 0 ? [] : [maskPlannedHook({ name, ...omitUndefined({ before, after }), subjects, node: cluster.ownNode })];
  });
}

/**
 * Marks a machine that has hooks, so that it is not patched in parallel with others. A hook often removes its machine from a group, such as
 * a load balancer pool, that can spare only one member at a time.
 */
export function markMachineWithHooks(machine: PlannedMachine, plan: Plan, cluster: ClusterState, config: Config): PlannedMachine {
  const hooks = Object.values(config.hooks);
  if (hooks.length === 0) return machine;
  const hasHooks = listSubjects(machine.steps, plan, cluster, config).some((subject) => hooks.some((hook) => doesHookApply(hook, subject)));
  return hasHooks ? { ...machine, alone: true, hasHooks } : machine;
}

function listSubjects(steps: readonly Step[], plan: Plan, cluster: ClusterState, config: Config): readonly HookSubject[] {
  return steps.flatMap((step) => listMachinesDisruptedByStep(step, cluster, plan, config));
}

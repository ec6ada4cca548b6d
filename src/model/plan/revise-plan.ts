/**
 * Merges what a run has planned again into its plan. Guests are only ever added, because the run may already have acted on them, and its
 * reports and web permissions must keep naming them. A hook only goes when it has left the configuration.
 */
import type { PlannedHook } from '../hooks/hook.ts';
import { compareNamesNaturally } from '../text/compare-names.ts';
import { isDisruptionCovered, listDisruptedGuests, sortByVmid } from './disrupted-guests.ts';
import type { DisruptedGuest, MachinePlan, NodePlan, Plan } from './plan.ts';
import type { PackageSet } from '../packages/package-set.ts';
import { describePackageCount } from './package-changes.ts';

export function reviseNodePlan(plan: Plan, node: string, revise: (nodePlan: NodePlan) => NodePlan): Plan {
  return { ...plan, nodePlans: plan.nodePlans.map((nodePlan) => (nodePlan.node === node ? revise(nodePlan) : nodePlan)) };
}

function reviseMachinePlan(plan: Plan, machine: string, revise: (machinePlan: MachinePlan) => MachinePlan): Plan {
  return {
    ...plan,
    machines: (plan.machines ?? []).map((machinePlan) => (machinePlan.machine === machine ? revise(machinePlan) : machinePlan)),
  };
}

/** Replaces the packages of a node or another machine. */
export function replacePackageSet(plan: Plan, machine: string, set: PackageSet): Plan {
  const isNode = plan.nodePlans.some(({ node }) => node === machine);
  if (isNode) return reviseNodePlan(plan, machine, (old) => ({ ...old, set }));
  return reviseMachinePlan(plan, machine, (old) => {
    const oldCount = old.set && describePackageCount(old.set);
    return { ...old, set, plannedWork: old.plannedWork.map((text) => (text === oldCount ? describePackageCount(set) : text)) };
  });
}

/** Replaces a node's plan, but keeps its migrations, which were solved for all nodes together. */
export function replaceNodePlan(plan: Plan, fresh: NodePlan): Plan {
  // A guest that the run has moved here from another node stays listed under that node.
  const known = new Set(plan.nodePlans.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)));
  return reviseNodePlan(plan, fresh.node, (old) => ({
    ...old,
    ...fresh,
    guests: [
      ...old.guests.map((guest) => fresh.guests.find(({ vmid }) => vmid === guest.vmid) ?? guest),
      ...fresh.guests.filter(({ vmid }) => !known.has(vmid)),
    ],
    disrupts: listDisruptedGuests(old),
  }));
}

export function addDisruptedGuests(plan: Plan, node: string, guests: readonly DisruptedGuest[]): Plan {
  return reviseNodePlan(plan, node, (old) => {
    const known = listDisruptedGuests(old);
    const added = guests.filter((guest) => !isDisruptionCovered(guest, known));
    return { ...old, disrupts: sortByVmid([...known.filter((guest) => !isDisruptionCovered(guest, added)), ...added]) };
  });
}

/** A hook whose commands have changed replaces the hook of the same name. */
export function addHooks(plan: Plan, hooks: readonly PlannedHook[]): Plan {
  if (hooks.length === 0) return plan;
  const merged = new Map(plan.hooks?.map((hook) => [hook.name, hook]));
  for (const hook of hooks) {
    const subjects = new Set([...(merged.get(hook.name)?.subjects ?? []), ...hook.subjects]);
    merged.set(hook.name, { ...hook, subjects: [...subjects].sort(compareNamesNaturally) });
  }
  return { ...plan, hooks: [...merged.values()] };
}

export function removeHooks(plan: Plan, isRemoved: (hook: PlannedHook) => boolean): Plan {
  return plan.hooks?.some(isRemoved) === true ? { ...plan, hooks: plan.hooks.filter((hook) => !isRemoved(hook)) } : plan;
}

/**
 * Replaces the plans of the machines that the run has not begun to patch.
 *
 * @param fresh - The new plans and skip reasons of the given stages.
 * @param begun - The machines that the run has begun, finished or skipped.
 */
export function replaceMachinePlans(
  plan: Plan,
  fresh: Required<Pick<Plan, 'machines' | 'skippedMachines'>>,
  stages: readonly string[],
  begun: ReadonlySet<string>,
): Plan {
  const kept = plan.machines?.filter(({ stage, machine }) => !stages.includes(stage) || begun.has(machine)) ?? [];
  const machines = fresh.machines.filter(({ machine }) => !begun.has(machine));
  const skippedMachines = fresh.skippedMachines.filter(({ subject }) => !begun.has(subject));
  const replaced = new Set([...stages, ...machines.map(({ machine }) => machine), ...skippedMachines.map(({ subject }) => subject)]);
  return {
    ...plan,
    machines: [...kept, ...machines],
    skippedMachines: [...plan.skippedMachines.filter(({ subject }) => !replaced.has(subject)), ...skippedMachines],
  };
}

/** Builds small literal plans for tests of approval and admission. */
import type { PackageSet } from '../../src/model/packages/package-set.ts';
import type { MachinePlan, Plan, NodePlan } from '../../src/model/plan/plan.ts';
import type { MachineStep, Step } from '../../src/model/plan/step.ts';

/** Builds a step with only the fields that the plan digest reads. */
export function buildNodeStep(kind: string, more: object = {}): Step {
  return { kind, ...more } as Step;
}

export function buildMachineStep(kind: string): MachineStep {
  return { kind } as MachineStep;
}

export function buildPackageSet(changes: Partial<PackageSet> = {}): PackageSet {
  return { changes: [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian' }], removals: [], keptBack: [], ...changes };
}

export function buildTestNodePlan(changes: Partial<NodePlan> = {}): NodePlan {
  return {
    node: 'pve2',
    steps: [buildNodeStep('upgrade')],
    set: buildPackageSet(),
    rebootReasons: [],
    drained: false,
    guests: [],
    ...changes,
  };
}

export function buildTestMachinePlan(changes: Partial<MachinePlan> = {}): MachinePlan {
  return { stage: 'guests', machine: 'ct 201 (dns)', steps: [buildMachineStep('guests:upgrade')], plannedWork: ['1 package'], ...changes };
}

export function buildTestPlan(changes: Partial<Plan> = {}): Plan {
  return { takenAtMs: 0, nodePlans: [buildTestNodePlan()], skippedMachines: [], ...changes };
}

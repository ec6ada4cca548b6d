import type { MachinePlan } from './plan.ts';

/** Returns true if the machine was planned with `upgrade: command`, so that only its `update` command installs anything. */
export function isCommandOnlyPlan({ steps }: Pick<MachinePlan, 'steps'>): boolean {
  return steps.some(({ isCommandOnly }) => isCommandOnly === true);
}

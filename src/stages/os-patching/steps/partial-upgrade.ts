/** Lets the upgrade step of a guest or another machine say what it has installed, if the run gives up on it. */
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { refreshMachineConnectionTarget } from '../machine/define-step.ts';
import type { PackageManagerDriver } from '../package-managers/driver.ts';

export function withPartialUpgradeResult(handler: MachineStepHandler, driver: PackageManagerDriver): MachineStepHandler {
  return {
    ...handler,
    readPartialResult: async (step, _remembered, context) => {
      const { machine, set } = step;
      if (set === undefined) return undefined;
      await refreshMachineConnectionTarget(step, context);
      return driver.readPartialUpgrade(machine, set, context);
    },
  };
}

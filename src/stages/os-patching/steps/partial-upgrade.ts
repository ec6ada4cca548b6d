/** Lets the upgrade step of a guest or another machine say what it has installed, if the run gives up on it. */
import { upgradeUnitName } from '../../../clients/linux/unit-names.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import type { MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/steps/transient-errors.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import type { PartialStepResult } from '../../../model/run/event.ts';
import { readPartialAptUpgrade } from '../../debian/partial-upgrade.ts';
import type { NonAptDistribution } from '../non-apt-systems.ts';
import { refreshMachineConnectionTarget } from './define-step.ts';
import { withAddedPackages } from '../../../engine/journal/machine-changes.ts';

/** @param system - It is omitted for apt. */
export function withPartialUpgradeResult(handler: MachineStepHandler, system?: NonAptDistribution): MachineStepHandler {
  return {
    ...handler,
    readPartialResult: async (step, _remembered, context) => {
      const { node, set } = step;
      if (set === undefined) return undefined;
      await refreshMachineConnectionTarget(step, context);
      return system === undefined ? readPartialAptUpgrade(node, set, context) : readPartialNonAptUpgrade(system, node, set, context);
    },
  };
}

async function readPartialNonAptUpgrade(
  system: NonAptDistribution,
  machine: string,
  planned: PackageSet,
  context: RunContext,
): Promise<PartialStepResult | undefined> {
  const set = withAddedPackages(planned, machine, context.state());
  const shell = getHostShell(context, machine);
  if ((await system.jobs.state(shell, upgradeUnitName(context.state().run))).kind === 'working') return undefined;
  const pending = unwrapQueryResultOrThrow(await system.simulateUpgrade(shell, { mayKeepBack: true })).changes;
  const changes = set.changes.filter(({ name, from }) => !pending.some((other) => other.name === name && other.from === from));
  return changes.length === 0 ? { effect: 'none' } : { effect: 'partial', installed: { ...set, changes } };
}

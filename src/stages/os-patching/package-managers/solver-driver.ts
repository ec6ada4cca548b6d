/** Builds the driver of a package manager without pins from its commands. */
import { upgradeUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import type { PartialStepResult } from '../../../model/run/event.ts';
import { withAddedPackages } from '../../../engine/turns/machine-changes.ts';
import { knownValue } from '../../../model/query-result.ts';
import type { PackageManagerDriver } from './driver.ts';
import { createNonAptRefreshHandler, createNonAptUpgradeHandler } from './solver-steps.ts';
import { readPendingNonAptPackages, getUpgradeSolver, type SolverPackageManager } from './solver.ts';

export function createSolverDriver(system: SolverPackageManager): PackageManagerDriver {
  return {
    ...system,
    steps: { refresh: createNonAptRefreshHandler(system), upgrade: createNonAptUpgradeHandler(system) },
    getSolver: (hostShell) => getUpgradeSolver(system, hostShell),
    readPending: (planned, hostShell) => readPendingNonAptPackages(system, planned, hostShell),
    readPartialUpgrade: (machine, planned, context) => readPartialNonAptUpgrade(system, machine, planned, context),
    readRestartFacts: async (hostShell) => ({
      ...(await system.readRestartFacts(hostShell)),
      rebootRequiredBy: knownValue([]),
    }),
  };
}

async function readPartialNonAptUpgrade(
  system: SolverPackageManager,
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

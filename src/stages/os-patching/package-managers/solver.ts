/** Describes a package manager without pins, whose solver is told which packages to leave out. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { Argv } from '../../../ports/shell.ts';
import { readWithheldVersions } from '../../debian/pending-packages.ts';
import type { PackageManagerProperties, PackageRestartFacts } from './driver.ts';
import type { BackgroundJobRunner } from './job-runners.ts';
import { withholdNonAptUpdates, chooseNonAptUpdates, type UpgradeSolver } from './solver-withholding.ts';
import type { UpgradeRequest } from './upgrade-request.ts';

export interface SolverPackageManager extends PackageManagerProperties {
  readonly jobs: BackgroundJobRunner;
  /** Matches the log of a job that failed because another process holds the package database. */
  readonly lockedPattern: RegExp;
  upgradeArgv(request: UpgradeRequest): Argv;
  /** Asks the package manager's solver what `upgradeArgv` would do. */
  simulateUpgrade(hostShell: HostShell, request: UpgradeRequest): Promise<QueryResult<PackageSet>>;
  readRestartFacts(hostShell: HostShell): Promise<Pick<PackageRestartFacts, 'changed' | 'kernels'>>;
}

/** @throws PauseError if the list of rejections is damaged. */
export async function readPendingNonAptPackages(
  system: SolverPackageManager,
  planned: PackageSet,
  hostShell: HostShell,
): Promise<QueryResult<PackageSet>> {
  const [solver, { chosen }] = [getUpgradeSolver(system, hostShell), planned];
  const [pins, available] = await Promise.all([
    readWithheldVersions(planned, hostShell),
    solver.simulate({ mayKeepBack: chosen !== undefined }),
  ]);
  if (!pins.known) return pins;
  const allowed = available.known ? await withholdNonAptUpdates(solver, available.value, pins.value) : available;
  return chosen === undefined || !allowed.known ? allowed : chooseNonAptUpdates(solver, allowed.value, chosen);
}

export function getUpgradeSolver(system: SolverPackageManager, hostShell: HostShell): UpgradeSolver {
  return { tool: system.name, simulate: (request) => system.simulateUpgrade(hostShell, request) };
}

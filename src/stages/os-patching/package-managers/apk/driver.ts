/** Patches Alpine Linux. */
import { runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { runQueries } from '../../../../clients/core/query.ts';
import { knownValue, mapQueryResult } from '../../../../model/query-result.ts';
import type { PackageManagerDriver } from '../driver.ts';
import { detachedJobRunner } from '../job-runners.ts';
import { createSolverDriver } from '../solver-driver.ts';
import { apkUpgradeSimulationQuery, apkInstalledQuery, apkRefreshArgv, apkUpgradeArgv } from './clients/apk.ts';
import { readApkPackagesInUse } from './packages-in-use.ts';

export const apkDriver: PackageManagerDriver = createSolverDriver({
  family: 'alpine',
  name: 'apk',
  restartsServices: false,
  restartPackagePattern: /^(musl|openrc|linux-(lts|virt|stable|rpi))$/,
  lockedPattern: /Unable to lock database/,
  jobs: detachedJobRunner,
  needsSystemd: false,
  refreshArgv: apkRefreshArgv(),
  installedQuery: apkInstalledQuery,
  readPackagesInUse: readApkPackagesInUse,
  upgradeArgv: apkUpgradeArgv,
  simulateUpgrade: async (hostShell, request) => (await runQueries(hostShell, { pending: apkUpgradeSimulationQuery(request) })).pending,
  // apk does not record when packages were installed, so `changed` is always empty.
  readRestartFacts: async (hostShell) => {
    const { running } = await runQueries(hostShell, { running: runningKernelQuery });
    // The suffix of the kernel release identifies its package: `6.12.8-0-lts` comes from `linux-lts`.
    return { changed: knownValue([]), kernels: mapQueryResult(running, (release) => [`linux-${release.replace(/.*-/s, '')}`]) };
  },
});

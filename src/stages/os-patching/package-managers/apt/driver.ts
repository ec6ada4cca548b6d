/** Patches Debian and its relatives. What nodes use too is in `src/stages/debian/` and `src/clients/apt/`. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { listPackagesChangedSinceBoot, dpkgAuditQuery } from '../../../../clients/apt/dpkg.ts';
import {
  hostTimeQuery,
  rebootRequiredFileQuery,
  rebootRequiredPackagesQuery,
  listPackagesRequiringReboot,
  uptimeQuery,
} from '../../../../clients/linux/host.ts';
import { kernelAndRebootPackageInstallTimesQuery, kernelPackagesQuery } from '../../../../clients/linux/os-facts.ts';
import { runQueries, runQuery, tryQuery } from '../../../../clients/core/query.ts';
import { aptUpdateArgv } from '../../../../clients/apt/apt-get.ts';
import { installedSourcesQuery } from '../../../../clients/apt/installed-sources.ts';
import { upgradeArchiveSizesQuery } from '../../../../clients/apt/simulation.ts';
import { readPartialAptUpgrade } from '../../../debian/partial-upgrade.ts';
import { readPendingPackages } from '../../../debian/pending-packages.ts';
import type { PackageManagerDriver, PackageRestartFacts } from '../driver.ts';
import { refreshMachinePackageListsHandler, upgradeMachineHandler } from './steps.ts';
import { cmd } from '../../../../model/text/rich-text.ts';

export const aptDriver: PackageManagerDriver = {
  family: 'debian',
  name: 'apt',
  restartsServices: true,
  needsSystemd: true,
  refreshArgv: aptUpdateArgv(),
  installedQuery: installedSourcesQuery,
  upgradeSize: {
    manualCommand: cmd`apt-get --print-uris dist-upgrade`,
    read: (hostShell, pending) => tryQuery(hostShell, upgradeArchiveSizesQuery(pending)),
  },
  hasHalfInstalledPackages: async (hostShell) => (await runQuery(hostShell, dpkgAuditQuery)) !== '',
  steps: { refresh: refreshMachinePackageListsHandler, upgrade: upgradeMachineHandler },
  readPending: readPendingPackages,
  readPartialUpgrade: readPartialAptUpgrade,
  readRestartFacts: readDpkgFacts,
};

async function readDpkgFacts(hostShell: HostShell): Promise<PackageRestartFacts> {
  const { mark, packages, times, nowMs, uptimeS, kernels } = await runQueries(hostShell, {
    mark: rebootRequiredFileQuery,
    packages: rebootRequiredPackagesQuery,
    times: kernelAndRebootPackageInstallTimesQuery,
    nowMs: hostTimeQuery,
    uptimeS: uptimeQuery,
    kernels: kernelPackagesQuery,
  });
  return {
    rebootRequiredBy: listPackagesRequiringReboot(mark, packages),
    changed: listPackagesChangedSinceBoot(times, nowMs, uptimeS),
    kernels,
  };
}

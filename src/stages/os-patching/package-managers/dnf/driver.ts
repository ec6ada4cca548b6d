/** Patches Fedora and its relatives. */
import { hostTimeQuery, uptimeQuery } from '../../../../clients/linux/host.ts';
import { runningKernelQuery } from '../../../../clients/linux/kernel/kernel.ts';
import { runQueries, tryQuery } from '../../../../clients/core/query.ts';
import type { PackageChange, PackageSet } from '../../../../model/packages/package-set.ts';
import { combineQueryResults, mapQueryResult } from '../../../../model/query-result.ts';
import type { PackageManagerDriver } from '../driver.ts';
import { systemdJobRunner } from '../job-runners.ts';
import { createSolverDriver } from '../solver-driver.ts';
import { buildUpgradeRequest } from '../solver-withholding.ts';
import {
  dnfRefreshArgv,
  dnfUpgradeArgv,
  dnfUpgradeSimulationQuery,
  dnfArchiveSizeQuery,
  dnfSecuritySimulationQuery,
  type DnfTransaction,
} from './clients/dnf.ts';
import { rpmInstalledQuery, findRunningKernelRpms, type RpmPackage } from './clients/rpm.ts';
import { readRpmPackagesInUse } from './packages-in-use.ts';
import { cmd } from '../../../../model/text/rich-text.ts';

export const dnfDriver: PackageManagerDriver = createSolverDriver({
  family: 'fedora',
  name: 'dnf',
  restartsServices: true,
  // The list comes from needs_restarting.py in dnf-plugins-core.
  restartPackagePattern: /^(kernel(-core|-rt)?|glibc|linux-firmware|systemd|dbus(-broker|-daemon)?|microcode_ctl)$/,
  isConfinedBySelinux: true,
  lockedPattern: / already locked by \d|Failed to obtain rpm transaction lock/,
  jobs: systemdJobRunner,
  needsSystemd: true,
  refreshArgv: dnfRefreshArgv(),
  installedQuery: rpmInstalledQuery,
  readPackagesInUse: readRpmPackagesInUse,
  upgradeSize: {
    manualCommand: cmd`dnf --assumeno upgrade`,
    read: async (hostShell, pending) =>
      mapQueryResult(await tryQuery(hostShell, dnfArchiveSizeQuery(buildUpgradeRequest(pending))), (totalBytes) => ({
        missingBytes: totalBytes,
        totalBytes,
      })),
  },
  upgradeArgv: dnfUpgradeArgv,
  simulateUpgrade: async (hostShell, request) => {
    const results = await runQueries(hostShell, {
      upgrade: dnfUpgradeSimulationQuery(request),
      security: dnfSecuritySimulationQuery,
      installed: rpmInstalledQuery,
    });
    return mapQueryResult(combineQueryResults(results), ({ upgrade, security, installed }) => toPackageSet(upgrade, security, installed));
  },
  readRestartFacts: async (hostShell) => {
    const all = combineQueryResults(
      await runQueries(hostShell, {
        installed: rpmInstalledQuery,
        nowMs: hostTimeQuery,
        uptimeS: uptimeQuery,
        running: runningKernelQuery,
      }),
    );
    return {
      kernels: mapQueryResult(all, ({ installed, running }) => findRunningKernelRpms(installed, running)),
      changed: mapQueryResult(all, ({ installed, nowMs, uptimeS }) =>
        installed.filter(({ installedAtS }) => installedAtS > nowMs / 1000 - uptimeS).map(({ name }) => name),
      ),
    };
  },
});

/** Of a package with several installed versions, such as a kernel, the latest to be installed counts. */
function toPackageSet({ incoming, skipped }: DnfTransaction, security: DnfTransaction, installed: readonly RpmPackage[]): PackageSet {
  const versions = new Map([...installed].sort((a, b) => a.installedAtS - b.installedAtS).map(({ name, version }) => [name, version]));
  const fixed = new Set(security.incoming.flatMap(({ name, isDependency }) => (isDependency ? [] : name)));
  const changes = incoming.map(({ name, to, origin }): PackageChange => {
    const from = versions.get(name);
    return { name, ...(from === undefined ? {} : { from }), to, origin: fixed.has(name) ? `${origin}/security` : origin };
  });
  const keptBack = skipped.filter((name) => versions.has(name) && changes.every((change) => change.name !== name));
  return { changes, removals: [], keptBack };
}

/** Describes how systems that do not use apt are inspected and patched. */
import {
  apkInstalledQuery,
  apkRefreshArgv,
  apkUpgradeSimulationQuery,
  apkUpgradeArgv,
  dnfRefreshArgv,
  dnfSecurityUpgradesQuery,
  dnfUpgradeArgv,
  dnfUpgradesQuery,
  pacmanUpdateCountQuery,
  rpmInstalledQuery,
  findRunningKernelRpms,
  zypperUpdateCountQuery,
} from './clients/package-managers.ts';
import { runCommandOrThrow, type HostShell } from '../../clients/core/command.ts';
import { hostTimeQuery, uptimeQuery } from '../../clients/linux/host.ts';
import { packageDiskSpaceQuery, type OsRelease } from '../../clients/linux/os-facts.ts';
import { runningKernelQuery } from '../../clients/linux/kernel.ts';
import type { PackagesInUseFacts } from '../../model/cves/fix-state.ts';
import { readRpmPackagesInUse } from './rpm-packages-in-use.ts';
import { posixDiskSpaceQuery } from './clients/openrc.ts';
import { runQueries, runQuery, type Query } from '../../clients/core/query.ts';
import type { FileSystemFacts } from '../../model/cluster/node.ts';
import type { PackageSet, WithheldVersion } from '../../model/packages/package-set.ts';
import { combineQueryResults, knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { PackageManager } from '../../model/plan/step.ts';
import type { Argv } from '../../ports/shell.ts';
import { classifyAptFailure } from '../../clients/apt/apt-get.ts';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { removeDetachedJobCommand, detachedJobLogQuery, detachedJobStateQuery, startDetachedJobCommand } from './clients/detached-job.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, type SystemdJobState } from '../debian/systemd-job.ts';
import type { InstalledVersion } from '../../model/packages/rejected-installs.ts';
import { readWithheldVersions } from '../debian/pending-packages.ts';
import { withholdApkUpdates, withholdDnfUpdates } from './non-apt-withholding.ts';

/** Runs a long command so that it survives a lost connection: as a systemd unit, or as a detached process if there is no systemd. */
export interface BackgroundJobRunner {
  /** Starts the job, unless it is already running. */
  start(hostShell: HostShell, name: string, argv: Argv): Promise<void>;
  state(hostShell: HostShell, name: string): Promise<SystemdJobState>;
  /** Removes what is left of a finished job. */
  drop(hostShell: HostShell, name: string, ended: 'succeeded' | 'failed'): Promise<void>;
}

const systemdJobRunner: BackgroundJobRunner = { start: startSystemdJob, state: readSystemdJobState, drop: removeSystemdJob };

const detachedJobRunner: BackgroundJobRunner = {
  start: async (hostShell, name, argv) => {
    if ((await runQuery(hostShell, detachedJobStateQuery(name))).kind === 'working') return;
    await runCommandOrThrow(hostShell, removeDetachedJobCommand(name));
    await runCommandOrThrow(hostShell, startDetachedJobCommand(name, argv));
  },
  state: async (hostShell, name) => {
    const state = await runQuery(hostShell, detachedJobStateQuery(name));
    if (state.kind !== 'ended') return { kind: state.kind };
    if (state.exitCode === 0) return { kind: 'succeeded' };
    const log = await runQuery(hostShell, detachedJobLogQuery(name));
    return {
      kind: 'failed',
      log,
      cause: findFailureCauseInLog(log),
      failure: classifyAptFailure({ stdout: log, stderr: '' }),
      killed: state.exitCode > 128,
    };
  },
  drop: async (hostShell, name) => void (await runCommandOrThrow(hostShell, removeDetachedJobCommand(name))),
};

export interface NonAptDistribution {
  /** The distribution family, which is matched against `ID` and `ID_LIKE` in `/etc/os-release`. */
  readonly family: string;
  readonly tool: 'dnf' | 'apk';
  readonly marksSecurityUpdates: boolean;
  readonly jobs: BackgroundJobRunner;
  /** Whether upgrades on this system run as systemd units. */
  readonly needsSystemd: boolean;
  readonly refreshArgv: Argv;
  readonly installedQuery: Query<readonly InstalledVersion[]>;
  upgradeArgv(set: PackageSet): Argv;
  /** Returns what is left of the available updates if these versions are withheld. */
  withhold(hostShell: HostShell, available: PackageSet, pins: readonly WithheldVersion[]): Promise<QueryResult<PackageSet>>;
  readPackages(hostShell: HostShell): Promise<NonAptPackageState>;
  /** It is missing if the package manager identifies no security updates. */
  readonly readPackagesInUse?: (hostShell: HostShell) => Promise<PackagesInUseFacts | undefined>;
}

export interface NonAptPackageState {
  readonly pending: QueryResult<PackageSet>;
  /** The packages that were installed since the last boot. */
  readonly changed: QueryResult<readonly string[]>;
  /** The packages that contain the running kernel. */
  readonly kernels: QueryResult<readonly string[]>;
  readonly fileSystems: QueryResult<readonly FileSystemFacts[]>;
}

const fedora: NonAptDistribution = {
  family: 'fedora',
  tool: 'dnf',
  marksSecurityUpdates: true,
  jobs: systemdJobRunner,
  needsSystemd: true,
  refreshArgv: dnfRefreshArgv(),
  installedQuery: rpmInstalledQuery,
  readPackagesInUse: readRpmPackagesInUse,
  upgradeArgv: ({ changes, withheld }) => dnfUpgradeArgv(changes, withheld),
  withhold: (_hostShell, available, pins) => Promise.resolve(knownValue(withholdDnfUpdates(available, pins))),
  readPackages: async (hostShell) => {
    const { fileSystems, ...results } = await runQueries(hostShell, {
      upgrades: dnfUpgradesQuery,
      security: dnfSecurityUpgradesQuery,
      installed: rpmInstalledQuery,
      nowMs: hostTimeQuery,
      uptimeS: uptimeQuery,
      running: runningKernelQuery,
      fileSystems: packageDiskSpaceQuery,
    });
    const all = combineQueryResults(results);
    return {
      fileSystems,
      pending: mapQueryResult(all, ({ upgrades, security, installed }) => {
        const versions = new Map(installed.map(({ name, version }) => [name, version]));
        const isSecurity = new Set(security.map(({ name, to }) => `${name}=${to}`));
        const changes = upgrades.map(({ name, to, origin }) => {
          const from = versions.get(name);
          return {
            name,
            ...(from === undefined ? {} : { from }),
            to,
            origin: isSecurity.has(`${name}=${to}`) ? `${origin}/security` : origin,
          };
        });
        return { changes, removals: [], keptBack: [] };
      }),
      kernels: mapQueryResult(all, ({ installed, running }) => findRunningKernelRpms(installed, running)),
      changed: mapQueryResult(all, ({ installed, nowMs, uptimeS }) =>
        installed.filter(({ installedAtS }) => installedAtS > nowMs / 1000 - uptimeS).map(({ name }) => name),
      ),
    };
  },
};

const alpine: NonAptDistribution = {
  family: 'alpine',
  tool: 'apk',
  marksSecurityUpdates: false,
  jobs: detachedJobRunner,
  needsSystemd: false,
  refreshArgv: apkRefreshArgv(),
  installedQuery: apkInstalledQuery,
  upgradeArgv: ({ withheld = [] }) => apkUpgradeArgv(withheld.flatMap(({ name, indirect }) => (indirect === true ? [] : name))),
  withhold: withholdApkUpdates,
  // apk does not record when packages were installed, so `changed` is always empty.
  readPackages: async (hostShell) => {
    const { running, ...results } = await runQueries(hostShell, {
      pending: apkUpgradeSimulationQuery,
      fileSystems: posixDiskSpaceQuery,
      running: runningKernelQuery,
    });
    // The suffix of the kernel release identifies its package: `6.12.8-0-lts` comes from `linux-lts`.
    return { ...results, changed: knownValue([]), kernels: mapQueryResult(running, (release) => [`linux-${release.replace(/.*-/s, '')}`]) };
  },
};

export const nonAptDistributions: readonly NonAptDistribution[] = [fedora, alpine];

/**
 * Reads what a planned upgrade would install now, with the rejections that exist now.
 *
 * @throws PauseError if the list of rejections is damaged.
 */
export async function readPendingNonAptPackages(
  system: NonAptDistribution,
  planned: PackageSet,
  hostShell: HostShell,
): Promise<QueryResult<PackageSet>> {
  const [pins, { pending }] = await Promise.all([readWithheldVersions(planned, hostShell), system.readPackages(hostShell)]);
  if (!pins.known) return pins;
  if (!pending.known) return pending;
  return system.withhold(hostShell, pending.value, pins.value);
}

export function findPackageManager({ family }: OsRelease): PackageManager {
  return nonAptDistributions.find((system) => family.includes(system.family))?.tool ?? (family.includes('debian') ? 'apt' : 'other');
}

const countQueries: readonly { readonly family: string; readonly query: Query<number> }[] = [
  { family: 'arch', query: pacmanUpdateCountQuery },
  { family: 'suse', query: zypperUpdateCountQuery },
];

/** Counts the updates of a system on which proxroll cannot install them. Returns `undefined` if they cannot be counted. */
export async function countPendingUpdates(system: OsRelease, hostShell: HostShell): Promise<number | undefined> {
  const query = countQueries.find(({ family }) => system.family.includes(family))?.query;
  return query && valueOrDefault((await runQueries(hostShell, { count: query })).count, undefined);
}

/** Describes how systems that do not use apt are inspected and patched. */
import {
  apkInstalledQuery,
  apkRefreshArgv,
  apkUpgradeSimulationQuery,
  apkUpgradeArgv,
  pacmanUpdateCountQuery,
  rpmInstalledQuery,
  findRunningKernelRpms,
  zypperUpdateCountQuery,
  type RpmPackage,
  type UpgradeRequest,
} from './clients/package-managers.ts';
import {
  dnfRefreshArgv,
  dnfSecuritySimulationQuery,
  dnfUpgradeArgv,
  dnfUpgradeSimulationQuery,
  type DnfTransaction,
} from './clients/dnf.ts';
import { runCommandOrThrow, type HostShell } from '../../clients/core/command.ts';
import { hostTimeQuery, uptimeQuery } from '../../clients/linux/host.ts';
import type { OsRelease } from '../../clients/linux/os-facts.ts';
import { runningKernelQuery } from '../../clients/linux/kernel.ts';
import type { PackagesInUseFacts } from '../../model/cves/fix-state.ts';
import { readRpmPackagesInUse } from './rpm-packages-in-use.ts';
import { runQueries, runQuery, type Query } from '../../clients/core/query.ts';
import type { PackageChange, PackageSet } from '../../model/packages/package-set.ts';
import { combineQueryResults, knownValue, mapQueryResult, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { PackageManager } from '../../model/plan/step.ts';
import type { Argv } from '../../ports/shell.ts';
import { classifyAptFailure } from '../../clients/apt/apt-get.ts';
import { findFailureCauseInLog } from '../../clients/core/failure-cause.ts';
import { removeDetachedJobCommand, detachedJobLogQuery, detachedJobStateQuery, startDetachedJobCommand } from './clients/detached-job.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, type SystemdJobState } from '../debian/systemd-job.ts';
import type { InstalledVersion } from '../../model/packages/rejected-installs.ts';
import { readWithheldVersions } from '../debian/pending-packages.ts';
import { chooseNonAptUpdates, withholdNonAptUpdates, type UpgradeSolver } from './non-apt-withholding.ts';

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
  upgradeArgv(request: UpgradeRequest): Argv;
  /** Asks the package manager's solver what `upgradeArgv` would do. */
  simulateUpgrade(hostShell: HostShell, request: UpgradeRequest): Promise<QueryResult<PackageSet>>;
  readRestartFacts(hostShell: HostShell): Promise<NonAptRestartFacts>;
  /** It is missing if the package manager identifies no security updates. */
  readonly readPackagesInUse?: (hostShell: HostShell) => Promise<PackagesInUseFacts | undefined>;
}

export interface NonAptRestartFacts {
  /** The packages that were installed since the last boot. */
  readonly changed: QueryResult<readonly string[]>;
  /** The packages that contain the running kernel. */
  readonly kernels: QueryResult<readonly string[]>;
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
};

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

const alpine: NonAptDistribution = {
  family: 'alpine',
  tool: 'apk',
  marksSecurityUpdates: false,
  jobs: detachedJobRunner,
  needsSystemd: false,
  refreshArgv: apkRefreshArgv(),
  installedQuery: apkInstalledQuery,
  upgradeArgv: apkUpgradeArgv,
  simulateUpgrade: async (hostShell, request) => (await runQueries(hostShell, { pending: apkUpgradeSimulationQuery(request) })).pending,
  // apk does not record when packages were installed, so `changed` is always empty.
  readRestartFacts: async (hostShell) => {
    const { running } = await runQueries(hostShell, { running: runningKernelQuery });
    // The suffix of the kernel release identifies its package: `6.12.8-0-lts` comes from `linux-lts`.
    return { changed: knownValue([]), kernels: mapQueryResult(running, (release) => [`linux-${release.replace(/.*-/s, '')}`]) };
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
  const [solver, { chosen }] = [getUpgradeSolver(system, hostShell), planned];
  const [pins, available] = await Promise.all([
    readWithheldVersions(planned, hostShell),
    solver.simulate({ mayKeepBack: chosen !== undefined }),
  ]);
  if (!pins.known) return pins;
  const allowed = available.known ? await withholdNonAptUpdates(solver, available.value, pins.value) : available;
  return chosen === undefined || !allowed.known ? allowed : chooseNonAptUpdates(solver, allowed.value, chosen);
}

export function getUpgradeSolver(system: NonAptDistribution, hostShell: HostShell): UpgradeSolver {
  return { tool: system.tool, simulate: (request) => system.simulateUpgrade(hostShell, request) };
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

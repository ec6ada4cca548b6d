/**
 * Packages and updates of a host, asked again only after files of apt or dpkg have changed: the questions take more than a second of CPU on each
 * node. Phased updates would also depend on the time, and are left out (`unphased`).
 */
import { isDeepStrictEqual } from 'node:util';
import type { QueryResult } from '../../model/query-result.ts';
import { heldPackagesQuery, configuredRepositoriesQuery, fetchedRepositoriesQuery } from './apt-get.ts';
import { upgradeSimulationQuery } from './simulation.ts';
import { readOnlyCommand, splitArgv, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import { dpkgAuditQuery, installedPackagesQuery, rebootPackageInstallTimesQuery } from './dpkg.ts';
import { runQueries, nonEmptyLines, textQuery, unparsableOutput, type Query, type QueryResults } from '../core/query.ts';

/** Changes with any package, list, hold or setting of apt: the inode of each file and its time of change, which nobody can set back. */
export const aptFilesFingerprintQuery: Query<string> = textQuery(
  // Apt's own timers change `periodic`.
  readOnlyCommand(
    commandTimeoutsMs.dpkg,
    ...splitArgv(
      'find /etc/apt /var/lib/apt /var/lib/dpkg/status /var/lib/dpkg/updates -type f -not -path /var/lib/apt/periodic/* -printf',
    ),
    '%i %C@\\n',
  ),
  (text, source) => {
    const files = [...nonEmptyLines(text)].sort();
    const odd = files.length === 0 ? text : files.find((line) => !/^\d+ \d+\.\d+$/.test(line));
    if (odd !== undefined) throw unparsableOutput(source, 'a file of apt', odd);
    return files.join('\n');
  },
);

/** Without the simulation, which takes apt as long as all of these together. */
export const packageStateQueries = {
  aptFiles: aptFilesFingerprintQuery,
  installed: installedPackagesQuery,
  installTimes: rebootPackageInstallTimesQuery,
  dpkgAudit: dpkgAuditQuery,
  aptHolds: heldPackagesQuery,
  configured: configuredRepositoriesQuery,
  fetched: fetchedRepositoriesQuery,
};

/** The files are read first. */
const simulationQueries = { aptFiles: aptFilesFingerprintQuery, pending: upgradeSimulationQuery };

type SimulationResults = QueryResults<typeof simulationQueries>;
export type HostPackageState = QueryResults<typeof packageStateQueries> & SimulationResults;

/** The last answers, by shell and host. */
const packageStateCache = new WeakMap<HostShell['shell'], Map<string, HostPackageState>>();

/** After an upgrade: then the files need not be compared. */
export function clearPackageCache({ shell, host }: HostShell): void {
  packageStateCache.get(shell)?.delete(host.name);
}

export function hasCachedPackageState({ shell, host }: HostShell): boolean {
  return packageStateCache.get(shell)?.has(host.name) === true;
}

export function simulateUpgrade(at: HostShell): Promise<SimulationResults> {
  return runQueries(at, simulationQueries);
}

/** Keeps the answers if all are known and the files were the same before both halves; then later changes are noticed. @param said may contain more */
export function cachePackageState(
  { shell, host }: HostShell,
  simulated: SimulationResults,
  said: QueryResults<typeof packageStateQueries>,
): HostPackageState {
  const { aptFiles, installed, installTimes, dpkgAudit, aptHolds, configured, fetched } = said;
  const now = { ...simulated, installed, installTimes, dpkgAudit, aptHolds, configured, fetched };
  const isWhole = Object.values<QueryResult<unknown>>(now).every(({ known }) => known);
  const hosts = packageStateCache.get(shell) ?? new Map<string, HostPackageState>();
  packageStateCache.set(shell, hosts);
  if (isWhole && isDeepStrictEqual(aptFiles, simulated.aptFiles)) hosts.set(host.name, now);
  else hosts.delete(host.name);
  return now;
}

/** @param read the files as they are now, if they were already read */
export async function readPackageState(at: HostShell, read?: QueryResult<string>): Promise<HostPackageState> {
  const before = packageStateCache.get(at.shell)?.get(at.host.name);
  if (before !== undefined) {
    const aptFiles = read ?? (await runQueries(at, { aptFiles: aptFilesFingerprintQuery })).aptFiles;
    if (isDeepStrictEqual(aptFiles, before.aptFiles)) return before;
  }
  const [simulated, said] = await Promise.all([simulateUpgrade(at), runQueries(at, packageStateQueries)]);
  return cachePackageState(at, simulated, said);
}

/** Reads which versions a machine with rpm has on disk, and whether it still runs older code. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { optionalQuery, runQueries } from '../../../../clients/core/query.ts';
import { hostTimeQuery, uptimeQuery } from '../../../../clients/linux/host.ts';
import { loadedFilesQuery } from '../../../../clients/linux/loaded-code.ts';
import type { PackagesInUseFacts } from '../../../../model/cves/fix-state.ts';
import { combineQueryResults, knownValue, mapQueryResult } from '../../../../model/query-result.ts';
import { listPackagesNewerThanInterpreter } from '../../../../model/cves/interpreters.ts';
import { rpmInstalledQuery } from './clients/rpm.ts';

/**
 * rpm cannot name the owner of a file that is gone. If a process uses any replaced file, every package that was installed since the boot
 * therefore counts as outdated in memory.
 *
 * @throws ShellError if the machine does not respond.
 */
export async function readRpmPackagesInUse(hostShell: HostShell): Promise<PackagesInUseFacts | undefined> {
  const { loaded, ...results } = await runQueries(hostShell, {
    installed: rpmInstalledQuery,
    nowMs: hostTimeQuery,
    uptimeS: uptimeQuery,
    loaded: optionalQuery(loadedFilesQuery),
  });
  const all = combineQueryResults(results);
  if (!all.known) return undefined;
  const { installed, nowMs, uptimeS } = all.value;
  const changed = installed.filter(({ installedAtS }) => installedAtS > nowMs / 1000 - uptimeS).map(({ name }) => name);
  const times = Object.fromEntries(installed.map(({ name, installedAtS }) => [name, installedAtS]));
  return {
    installed: new Map(installed.map(({ name, version }) => [name, { version, sourceVersion: version }])),
    changedSinceBoot: knownValue(changed),
    outdatedInMemory: mapQueryResult(loaded, ({ replaced, files }) =>
      replaced.length === 0 ? listPackagesNewerThanInterpreter(times, files) : changed,
    ),
  };
}

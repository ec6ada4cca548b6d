/** Reads which versions a machine has on disk, and whether it still runs older code. */
import { listPackagesChangedSinceBoot, packageInstallTimesQuery, packagesOwningFilesQuery } from '../../clients/apt/dpkg.ts';
import { installedSourceVersionsQuery } from '../../clients/apt/source-packages.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { optionalQuery, runQueries, tryQuery } from '../../clients/core/query.ts';
import { hostTimeQuery, uptimeQuery } from '../../clients/linux/host.ts';
import { runningKernelQuery } from '../../clients/linux/kernel/kernel.ts';
import { changedServiceFilesQuery, loadedFilesQuery } from '../../clients/linux/loaded-code.ts';
import type { CodeInUseFacts } from '../../model/cves/fix-state.ts';
import { combineQueryResults, knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../model/query-result.ts';
import { ShellError } from '../../ports/shell.ts';
import { listPackagesNewerThanInterpreter } from '../../model/cves/interpreters.ts';
import { readLoadedDrivers } from '../../clients/linux/kernel/dkms.ts';

/** Returns `undefined` if the machine does not respond or its installed packages cannot be read. */
export async function readCodeInUse(hostShell: HostShell): Promise<CodeInUseFacts | undefined> {
  try {
    const { installed, runningKernel, times, nowMs, uptimeS, loaded, scripts } = await runQueries(hostShell, {
      installed: installedSourceVersionsQuery,
      runningKernel: runningKernelQuery,
      times: packageInstallTimesQuery(['*']),
      nowMs: hostTimeQuery,
      uptimeS: uptimeQuery,
      loaded: optionalQuery(loadedFilesQuery),
      scripts: optionalQuery(changedServiceFilesQuery),
    });
    if (!installed.known) return undefined;
    const old = combineQueryResults({ loaded, scripts });
    const owners = old.known ? await findOwningPackages(hostShell, old.value.loaded.replaced, old.value.scripts) : old;
    const changedSinceBoot = listPackagesChangedSinceBoot(times, nowMs, uptimeS);
    const drivers = changedSinceBoot.known ? await readLoadedDrivers(hostShell, changedSinceBoot.value) : [];
    return {
      installed: installed.value,
      runningKernel,
      changedSinceBoot,
      outdatedInMemory: mapQueryResult(combineQueryResults({ owners, times, loaded }), (facts) => [
        ...facts.owners,
        ...drivers,
        ...listPackagesNewerThanInterpreter(facts.times, facts.loaded.files),
      ]),
    };
  } catch (error) {
    if (error instanceof ShellError) return undefined;
    throw error;
  }
}

const maxFilePatterns = 500;

/**
 * Finds the packages that own replaced files. Only the file name is matched, because dpkg may know `/usr/lib` as `/lib`. A library's version
 * is ignored, because the new package may have renamed `libz.so.1.2` to `libz.so.1.3`. A script keeps its folder, because
 * many packages have an `index.js`.
 */
async function findOwningPackages(
  hostShell: HostShell,
  paths: readonly string[],
  scripts: readonly string[],
): Promise<QueryResult<readonly string[]>> {
  const toPattern = (path: string) =>
    `*/${path
      .slice(path.lastIndexOf('/') + 1)
      .replace(/\.dpkg-(new|tmp)$/, '')
      .replaceAll(/[^\w.+-]/g, '?')
      .replace(/(-\d[\d.]{0,20})?\.so(\..*)?$/, (_, version) => (version === undefined ? '.so*' : '-*.so*'))}`;
  const patterns = [...new Set([...paths.map(toPattern), ...scripts.flatMap((path) => [path, path.replace(/^\/usr\//, '/')])])];
  if (patterns.length > maxFilePatterns)
    return unknownValue(
      `running programs still use too many files from before an update to look up their packages (more than ${maxFilePatterns})`,
    );
  return patterns.length === 0 ? knownValue([]) : tryQuery(hostShell, packagesOwningFilesQuery(patterns));
}

/** Reads which versions a machine with apk has on disk, and whether it still runs older code. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { optionalQuery, runQueries } from '../../../../clients/core/query.ts';
import { loadedFilesQuery } from '../../../../clients/linux/loaded-code.ts';
import type { PackagesInUseFacts } from '../../../../model/cves/fix-state.ts';
import { mapQueryResult } from '../../../../model/query-result.ts';
import { apkInstalledQuery } from './clients/apk.ts';

/**
 * apk does not record when it has installed a package, so any replaced file in memory counts against all of them.
 *
 * @throws ShellError if the machine does not respond.
 */
export async function readApkPackagesInUse(hostShell: HostShell): Promise<PackagesInUseFacts | undefined> {
  const { packages, loaded } = await runQueries(hostShell, { packages: apkInstalledQuery, loaded: optionalQuery(loadedFilesQuery) });
  if (!packages.known) return undefined;
  const installed = new Map(packages.value.map(({ name, version }) => [name, { version, sourceVersion: version }]));
  const outdated = mapQueryResult(loaded, ({ replaced }) => (replaced.length === 0 ? [] : [...installed.keys()]));
  return { installed, changedSinceBoot: outdated, outdatedInMemory: outdated };
}

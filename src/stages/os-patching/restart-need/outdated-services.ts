/** Finds the services whose package has replaced their program without restarting them. */
import { packagesOwningFilesQuery } from '../../../clients/apt/dpkg.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { optionalQuery, runQueryList } from '../../../clients/core/query.ts';
import type { ServiceFile } from '../../../clients/linux/loaded-code.ts';
import { stripArchitecture, type PackageChange } from '../../../model/packages/package-set.ts';

/** These belong to logins, which a restart would end. */
const sessionUnitPattern = /getty[@.]|^user@/;

const maxLookups = 50;

/**
 * Only the packages of this turn count, so that a service is named once for each update, and never for its data files.
 *
 * @throws ShellError
 */
export async function readOutdatedServices(
  hostShell: HostShell,
  changedFiles: readonly ServiceFile[],
  installed: readonly PackageChange[],
): Promise<readonly string[]> {
  const files = changedFiles.filter(({ unit }) => !sessionUnitPattern.test(unit)).slice(0, maxLookups);
  // dpkg may know `/usr/sbin` as `/sbin`.
  const owners = await runQueryList(
    hostShell,
    files.map(({ path }) => optionalQuery(packagesOwningFilesQuery([path, path.replace(/^\/usr\//, '/')]))),
  );
  const names = new Set(installed.map(({ name }) => stripArchitecture(name)));
  const isUpdated = owners.map((owner) => owner.known && owner.value.some((name) => names.has(name)));
  return [...new Set(files.filter((_, index) => isUpdated[index]).map(({ unit }) => unit))].sort();
}

/** These queries work on any Linux system, including one without a package manager. */
import type { HostShell } from '../../../clients/core/command.ts';
import { isFileNotFound, runQueries, type Query } from '../../../clients/core/query.ts';
import { listPackagesRequiringReboot, rebootRequiredFileQuery, rebootRequiredPackagesQuery } from '../../../clients/linux/host.ts';
import { osReleaseQuery, type OsRelease } from '../../../clients/linux/os-facts.ts';
import type { QueryResult } from '../../../model/query-result.ts';

/** A system without `/etc/os-release` gets the defaults from `man os-release`. */
export const osReleaseOrDefaultQuery: Query<OsRelease> = {
  command: osReleaseQuery.command,
  parse: (result, host) =>
    isFileNotFound(result) ? { id: 'linux', family: ['linux'], name: 'Linux' } : osReleaseQuery.parse(result, host),
};

/** Lists the packages that have created `/run/reboot-required`. */
export async function readRebootRequests(hostShell: HostShell): Promise<QueryResult<readonly string[]>> {
  const { mark, packages } = await runQueries(hostShell, { mark: rebootRequiredFileQuery, packages: rebootRequiredPackagesQuery });
  return listPackagesRequiringReboot(mark, packages);
}

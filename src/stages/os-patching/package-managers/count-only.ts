/** Supports the package managers whose updates proxroll only counts. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { OsRelease } from '../../../clients/linux/os-facts.ts';
import { runQueries, type Query } from '../../../clients/core/query.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { pacmanUpdateCountQuery, zypperUpdateCountQuery } from '../clients/update-counts.ts';

const countQueries: readonly { readonly family: string; readonly query: Query<number> }[] = [
  { family: 'arch', query: pacmanUpdateCountQuery },
  { family: 'suse', query: zypperUpdateCountQuery },
];

/** Counts the updates of a system on which proxroll cannot install them. Returns `undefined` if they cannot be counted. */
export async function countPendingUpdates(system: OsRelease, hostShell: HostShell): Promise<number | undefined> {
  const query = countQueries.find(({ family }) => system.family.includes(family))?.query;
  return query && valueOrDefault((await runQueries(hostShell, { count: query })).count, undefined);
}

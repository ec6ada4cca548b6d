/** Finds out how old apt's package lists are. */
import { unknownValue, type QueryResult } from '../../model/query-result.ts';
import { commandTimeoutsMs, readOnlyCommand, type HostShell } from '../core/command.ts';
import { errorToUnknownQueryResult, matchOutputOrThrow, runQueries, textQuery, type Query, type QueryResults } from '../core/query.ts';
import { fetchedRepositoriesQuery } from './apt-get.ts';

/**
 * Returns when `apt-get update` last ran, successfully or not. The time is taken from apt's download folder, which every update modifies
 * (seen with apt 2.6). The list files are unsuitable, because apt leaves a list untouched if its repository has not changed.
 */
export const lastAptUpdateTimeQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%Y', '/var/lib/apt/lists/partial'),
  (text, source) => Number(matchOutputOrThrow(text, /^(\d{1,11})\s*$/, 'a time', source)[0]) * 1000,
);

export const packageListAgeQueries = { fetched: fetchedRepositoriesQuery, updatedAtMs: lastAptUpdateTimeQuery };

export function getPackageListsFetchedAtMs({ fetched, updatedAtMs }: QueryResults<typeof packageListAgeQueries>): QueryResult<number> {
  if (fetched.known && fetched.value.length === 0) return unknownValue('its package lists have never been fetched');
  return fetched.known && updatedAtMs.known ? updatedAtMs : unknownValue('the age of its package lists is unknown');
}

/** Reads when the host last fetched its apt package lists. The result is unknown if the host does not respond or does not use apt. */
export function readPackageListsFetchedAtMs(hostShell: HostShell): Promise<QueryResult<number>> {
  return runQueries(hostShell, packageListAgeQueries).then(getPackageListsFetchedAtMs, errorToUnknownQueryResult);
}

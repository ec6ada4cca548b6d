/** Turns a failed read into an unknown value, so that discovery can continue with the other facts. */
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueries, errorToUnknownQueryResult, type Query, type QueryResults } from '../../../clients/core/query.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { ShellError } from '../../../ports/shell.ts';

export async function tryRead<T>(read: () => Promise<T>): Promise<QueryResult<T>> {
  try {
    return knownValue(await read());
  } catch (error) {
    return errorToUnknownQueryResult(error);
  }
}

/** Runs several queries on a host. If the host is unreachable, every result is returned as unknown. */
export async function tryQueries<const Q extends Readonly<Record<string, Query<unknown>>>>(
  target: HostShell,
  queries: Q,
): Promise<QueryResults<Q>> {
  try {
    return await runQueries(target, queries);
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return Object.fromEntries(Object.keys(queries).map((name) => [name, unknownValue(error.message)])) as QueryResults<Q>;
  }
}

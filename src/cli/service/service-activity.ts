/** Lets the commands that only read records work without systemd, as in a rescue system. Commands that change anything must not use it. */
import { errorToUnknownQueryResult } from '../../clients/core/query.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import type { CliActions } from '../interfaces.ts';
import type { CliSession } from '../session.ts';

type ServiceActions = Pick<CliActions, 'isServiceActive'>;

export function readServiceActivity(actions: ServiceActions): Promise<QueryResult<boolean>> {
  return actions.isServiceActive().then(knownValue, errorToUnknownQueryResult);
}

export function describeUnknownServiceActivity(why: string): string {
  return `cannot tell whether proxroll.service is running, so a run that was in progress counts as interrupted: ${toSingleLine(why)}`;
}

/** Returns true only if the service is known to be active. Prints a notice if its state is unknown. */
export function reportServiceActivity(session: CliSession, activity: QueryResult<boolean>): boolean {
  if (!activity.known) session.printNotice(`proxroll: ${describeUnknownServiceActivity(activity.why)}`);
  return valueOrDefault(activity, false);
}

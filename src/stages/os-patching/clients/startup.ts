/** Reads what a machine is still starting, and what its services have logged. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';
import { parseUserServiceName } from '../../../model/health/workload.ts';

export interface StartJob {
  readonly service: string;
  /** Each attempt to start a service gets a new id from systemd. OpenRC has none. */
  readonly id?: string;
}

/** Lists the services that systemd is starting, or that wait for their turn. A job lasts until its service is ready or has failed. */
export const startJobsQuery: Query<readonly StartJob[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'list-jobs', '--full', '--no-legend', '--no-pager'),
  (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [id, service, type] = matchOutputOrThrow(line.trim(), /^(\d+) +(\S+) +(\S+) +\S+$/, 'a job', source);
      return service.endsWith('.service') && (type === 'start' || type === 'restart') ? [{ service, id }] : [];
    }),
);

export interface Startup {
  readonly isBooting: boolean;
  readonly jobs: readonly StartJob[];
}

/** OpenRC keeps the folder `rc.starting` while it enters a runlevel, and a symlink in `starting` for each service that it is starting. */
export const openrcStartupQuery: Query<Startup> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-1', '/run/openrc', '/run/openrc/starting'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    const heading = lines.indexOf('/run/openrc/starting:');
    if (heading < 0) throw createUnparsableOutputError(source, 'the starting services', text);
    return { isBooting: lines.slice(0, heading).includes('rc.starting'), jobs: lines.slice(heading + 1).map((service) => ({ service })) };
  },
);

/** Returns a unit's last lines of any priority, because systemd logs whatever a service prints as `info`. */
export function serviceLogQuery(name: string): Query<string> {
  const { unit, uid } = parseUserServiceName(name);
  const match = uid === undefined ? [`--unit=${unit}`] : [`_SYSTEMD_USER_UNIT=${unit}`, `_UID=${uid}`];
  return textQuery(readOnlyCommand(commandTimeoutsMs.systemd, 'journalctl', ...match, '--no-pager', '--lines=50'), (text) => text);
}

/** Returns the end of the system log on a machine without a journal. */
export const syslogTailQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'tail', '-c', '50000', '/var/log/messages'),
  (text) => text,
);

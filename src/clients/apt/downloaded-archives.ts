/**
 * Packages that apt has downloaded. Each file has the time that the server reports, which is when it was published there: the best source for the
 * age of a fix.
 */
import { isSecurityUpdate, type PackageSet } from '../../model/packages/package-set.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { nonEmptyLines, textQuery, unparsableOutput, type Query } from '../core/query.ts';

/** Milliseconds since the epoch by file name: `openssl_3.5.1-1+deb13u1_amd64.deb`. */
export type ArchivePublishTimes = Readonly<Record<string, number>>;

/** Source: `man find`; apt 2.6 sets the time of a file to its `Last-Modified`. */
export const archivePublishTimesQuery: Query<ArchivePublishTimes> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'find', '/var/cache/apt/archives', '-maxdepth', '1', '-name', '*.deb', '-printf', '%f\\t%T@\\n'),
  (text, source) =>
    Object.fromEntries(
      nonEmptyLines(text).map((line): [string, number] => {
        const [name, time] = line.split('\t');
        const seconds = Number(time);
        if (name === undefined || name === '' || time === undefined || !Number.isFinite(seconds))
          throw unparsableOutput(source, 'an archive', line);
        return [name, Math.round(seconds * 1000)];
      }),
    ),
);

/** When the oldest security fix of the set was published; nothing if there is none, or none was downloaded. */
export function findOldestSecurityFixMs(set: PackageSet, archives: ArchivePublishTimes): number | undefined {
  const times = set.changes.filter(isSecurityUpdate).flatMap(({ name, to }) => {
    // apt writes the colon of an epoch as %3a.
    const start = `${name.split(':')[0] ?? name}_${to.replaceAll(':', '%3a')}_`;
    return Object.entries(archives).flatMap(([file, ms]) => (file.startsWith(start) ? [ms] : []));
  });
  return times.length === 0 ? undefined : Math.min(...times);
}

/**
 * Reads the modification times of the package files that apt has downloaded. apt sets each file's time to the one reported by the server,
 * which shows when the package was published. That time is the best available indication of a security fix's age.
 */
import { isSecurityUpdate, type PackageSet } from '../../model/packages/package-set.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../core/query.ts';

/** Maps a file name such as `openssl_3.5.1-1+deb13u1_amd64.deb` to a time in milliseconds since the epoch. */
export type DebPublishTimes = Readonly<Record<string, number>>;

/**
 * Returns when each downloaded package file was published. apt sets the file's modification time from the server's `Last-Modified` header
 * (seen with apt 2.6).
 */
export const debPublishTimesQuery: Query<DebPublishTimes> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'find', '/var/cache/apt/archives', '-maxdepth', '1', '-name', '*.deb', '-printf', '%f\\t%T@\\n'),
  (text, source) =>
    Object.fromEntries(
      nonEmptyLines(text).map((line): [string, number] => {
        const [name, time] = line.split('\t');
        const seconds = Number(time);
        if (name === undefined || name === '' || time === undefined || !Number.isFinite(seconds))
          throw createUnparsableOutputError(source, 'an archive', line);
        return [name, Math.round(seconds * 1000)];
      }),
    ),
);

/** Returns when the oldest security fix in the set was published, or `undefined` if no security fix has been downloaded. */
export function findOldestSecurityFixPublishedAtMs(set: PackageSet, archives: DebPublishTimes): number | undefined {
  const times = set.changes.filter(isSecurityUpdate).flatMap(({ name, to }) => {
    // In file names, apt encodes the colon after a version's epoch as `%3a`.
    const start = `${name.split(':')[0] ?? name}_${to.replaceAll(':', '%3a')}_`;
    return Object.entries(archives).flatMap(([file, ms]) => (file.startsWith(start) ? [ms] : []));
  });
  return times.length === 0 ? undefined : Math.min(...times);
}

/**
 * Finds the database files that a guest has written lately. Open files would not show them, because many applications open SQLite only for
 * one request. The commands work with GNU's tools and with BusyBox.
 */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, textQuery, type Query } from '../../../clients/core/query.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';

/** Lists the root and the other writable file systems on the guest's disks. */
export const diskMountsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/mounts'),
  (text, source) => {
    const mounts = [...text.matchAll(/^\S* (\/\S*) (\S+) (r[ow])\b/gm)];
    if (mounts.length === 0) throw createUnparsableOutputError(source, 'a mount', '');
    const paths = mounts.flatMap(([, path = '', type = '', mode]) =>
      mode === 'rw' && /^(ext[234]|xfs|btrfs|zfs|f2fs|bcachefs|jfs)$/.test(type) ? path.replaceAll('\\040', ' ') : [],
    );
    return [...new Set(['/', ...paths])];
  },
);

/** These are the data files and write-ahead logs of SQLite and of the other common engines. */
const databasePaths = `*.db *.db3 *.sqlite *.sqlite3 *-wal *.wal */wal/* */pg_wal/* */ib_logfile* *#ib_redo* *.ibd *.wt */WiredTigerLog.*
  *.rdb *.aof *.mdb *.ldb *.sst *.bolt *.boltdb *.duckdb *.fdb */[0-9][0-9][0-9][0-9][0-9][0-9].log`;

/** Caches, and the bookkeeping that the system and its container engines write at any update or boot. */
const systemPaths = `/tmp /run /var/cache /var/log */.cache /usr/lib/sysimage /etc/aliases.db /etc/postfix /etc/mail /etc/pki
  /var/lib/apt /var/lib/dpkg /var/lib/rpm /var/lib/dnf /var/lib/PackageKit /var/lib/command-not-found /var/lib/[mp]locate /var/lib/wtmpdb
  /var/lib/lastlog /var/lib/fail2ban /var/lib/postfix /var/lib/sss /var/lib/fwupd /var/lib/colord /var/lib/vnstat /var/lib/nfs
  /var/lib/docker/buildkit /var/lib/docker/network /var/lib/docker/volumes/metadata.db */io.containerd.metadata.v1.bolt
  */io.containerd.snapshotter.v1.overlayfs/metadata.db */containers/storage/db.sql */containers/storage/libpod */containers/cache`;

/** SQLite's files can have any name. No other file's content leaves the guest. */
export const sqliteHeaderScript = String.raw`head -v -c 15 "$@" | grep -a -B 1 '^SQLite format 3' | sed -n 's/^==> \(.*\) <==$/\1/p'`;

function matchAnyPath(patterns: string): readonly string[] {
  const tests = patterns.split(/\s+/).flatMap((pattern) => ['-o', '-path', pattern]);
  return ['(', ...tests.slice(1), ')'];
}

export const searchTimeoutMs = 60_000;
const maxFiles = 20;

/** Files vanish during a search. What root cannot enter, such as an unprivileged container's lost+found, no application has written. */
export function isSearchComplete({ exitCode, stderr }: { readonly exitCode: number; readonly stderr: string }): boolean {
  const errors = nonEmptyLines(stderr);
  const hasOnlyGaps = errors.length > 0 && errors.every((line) => /(No such file or directory|Permission denied)$/.test(line));
  return exitCode === 0 || (exitCode === 1 && hasOnlyGaps);
}

export function writtenDatabaseFilesQuery(mounts: readonly string[], withinMinutes: number): Query<readonly string[]> {
  const isWritten = ['-type', 'f', '-size', '+0', '-mmin', `-${withinMinutes}`];
  const command = readOnlyCommand(
    searchTimeoutMs,
    ...(['find', ...mounts.map(assertNotCliOption), '-xdev', ...matchAnyPath(systemPaths), '-prune'] as const),
    ...['-o', ...isWritten, ...matchAnyPath(databasePaths), '-print'],
    // BusyBox never runs the last batch of an `-exec … +` that stands in parentheses.
    ...['-o', ...isWritten, '-exec', 'sh', '-c', sqliteHeaderScript, 'sh', '{}', '+'],
  );
  return rawQuery(command, ({ exitCode, stdout, stderr }, source, fail) => {
    const files = nonEmptyLines(stdout).filter((line) => line.startsWith('/'));
    if (files.length > 0) return files.slice(0, maxFiles).map((path) => toSingleLine(path, 200));
    if (!isSearchComplete({ exitCode, stderr })) throw fail();
    if (stdout.trim() !== '') throw createUnparsableOutputError(source, 'a path', stdout);
    return [];
  });
}

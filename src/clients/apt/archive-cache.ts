/** Lists and deletes the package files that apt has downloaded. Source: `man apt-get`, seen with apt 2.6 and 3.0. */
import assert from 'node:assert/strict';
import { aptCachePath, type CachedArchive } from '../../model/packages/archive-retention.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../core/query.ts';

/** apt names a file `NAME_VERSION_ARCHITECTURE.deb`, and writes the colon after an epoch as `%3a`. */
const archiveNamePattern = /^([a-z\d][a-z\d+.-]{0,200})_(\d[A-Za-z\d+.~%-]{0,200})_[a-z\d-]{1,30}\.deb$/;

/** Files that apt would have named differently are left out. */
export const cachedArchivesQuery: Query<readonly CachedArchive[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'find', aptCachePath, '-maxdepth', '1', '-name', '*.deb', '-printf', '%f\\t%s\\n'),
  (text, source) =>
    nonEmptyLines(text).flatMap((line): readonly CachedArchive[] => {
      const [file = '', size = ''] = line.split('\t');
      if (!/^\d{1,15}$/.test(size)) throw createUnparsableOutputError(source, 'an archive', line);
      const [, name, version] = archiveNamePattern.exec(file) ?? [];
      if (name === undefined || version === undefined) return [];
      return [{ file, name, version: version.replaceAll('%3a', ':'), sizeBytes: Number(size) }];
    }),
);

const keepOption = 'APT::Keep-Downloaded-Packages';

/**
 * Reads whether the administrator has told apt to keep its downloads. The option is unset by default, and off for the program `apt`, so
 * either of them being on is a decision.
 */
export const keepsDownloadsQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'apt-config', 'dump', keepOption, `Binary::apt::${keepOption}`, `Binary::apt-get::${keepOption}`),
  (text) => /::Keep-Downloaded-Packages "(?:1|true|yes|on|with|enable)";$/im.test(text),
);

/** Deletes all archives. The options spare apt's binary indexes, which its next call would only build again. */
export function aptCleanCommand(): ShellCommand {
  const options = ['-o', 'Dir::Cache::pkgcache=', '-o', 'Dir::Cache::srcpkgcache='];
  return mutatingCommand(commandTimeoutsMs.aptClean, 'apt-get', '-q', ...options, 'clean');
}

export function deleteArchivesCommand(files: readonly string[]): ShellCommand {
  for (const file of files) assert(archiveNamePattern.test(file), `not the name of an archive: ${file}`);
  return mutatingCommand(commandTimeoutsMs.aptClean, 'rm', '-f', ...files.map((file) => `${aptCachePath}/${file}`));
}

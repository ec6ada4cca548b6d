/** Counts the updates of pacman and zypper, which proxroll cannot install. The parsers are based on recorded output. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { rawQuery, nonEmptyLines, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../../../clients/core/query.ts';

/**
 * Counts the pending pacman updates, excluding ignored packages. pacman exits with 1 in two cases: if there are no updates, it prints
 * nothing; if its package lists are missing, it prints an error.
 */
export const pacmanUpdateCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'pacman', '-Qu'),
  (result, source, fail) => {
    if (result.exitCode === 1 && `${result.stdout}${result.stderr}` === '') return 0;
    if (result.exitCode !== 0) throw fail();
    if (result.stdout === '') throw createUnparsableOutputError(source, 'a package', result.stdout);
    return countUpdateLines(result.stdout, source, /^\S+ \S+ -> \S+( \[ignored\])?$/, (line) => !line.endsWith(']'));
  },
);

/** Counts the pending zypper updates. Empty output means that there are no updates. */
export const zypperUpdateCountQuery: Query<number> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'zypper', '-q', 'lu'),
  (result, source, fail) => {
    if (result.exitCode !== 0) throw fail();
    return countUpdateLines(result.stdout, source, /^(S |--|v ).*[|+]/, (line) => line.startsWith('v '));
  },
);

function countUpdateLines(text: string, source: CommandOutputOrigin, linePattern: RegExp, isPending: (line: string) => boolean): number {
  const lines = nonEmptyLines(text);
  const unexpected = lines.find((line) => !linePattern.test(line));
  if (unexpected !== undefined) throw createUnparsableOutputError(source, 'a package', unexpected);
  return lines.filter(isPending).length;
}

/** Names the programs that run on a machine, whether a unit or a container has started them. The scripts work with BusyBox too. */
import { secretStorePrograms } from '../../model/database-detection/data-servers.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../core/query.ts';

const storePattern = Object.keys(secretStorePrograms).join('|');

/**
 * Returns shell code that runs `body` for each server of a secret store below the current folder's `proc`. The same programs also run as
 * agents, which store nothing.
 *
 * @param body It can use `$process` (the folder), `$name` and `$words` (the arguments, one per line).
 */
export function forEachSecretStore(body: string): string {
  return String.raw`for comm in $(grep -lsxE '${storePattern}' proc/[0-9]*/comm); do
  process=$(dirname "$comm")
  words=$(tr '\0=' '\n\n' <"$process/cmdline") && read -r name <"$comm" || continue
  echo "$words" | grep -qx server || continue
${body}
done`;
}

/** A program can have any name, so only this last line shows that the list is complete. It is too long to be a name. */
export const endOfProgramNames = 'end of the programs';

/** Its argument is the root folder. */
export const runningProgramNamesScript = `cd "$1" || exit
grep -ahsvxE '${storePattern}' proc/[0-9]*/comm | sort -u
${forEachSecretStore('  echo "$name"')}
echo '${endOfProgramNames}'`;

/** The kernel cuts each name to 15 bytes. */
export const runningProgramNamesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', runningProgramNamesScript, 'programs', '/'),
  (text, source) => {
    const names = nonEmptyLines(text);
    if (names.length < 2 || names.at(-1) !== endOfProgramNames) throw createUnparsableOutputError(source, 'a program', text);
    return names.slice(0, -1);
  },
);

/** Reads the snapshots and reservations of ZFS datasets, which Proxmox VE does not show. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/** Lists a dataset's snapshots, oldest first, with the command by which Proxmox VE decides whether it can roll back. */
export function zfsSnapshotsQuery(parent: string): Query<readonly { readonly dataset: string; readonly name: string }[]> {
  const options = ['-H', '-r', '-t', 'snapshot', '-o', 'name', '-s', 'creation'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'list', ...options, assertNotCliOption(parent)), (text, source) =>
    nonEmptyLines(text).map((line) => {
      const [dataset, name] = matchOutputOrThrow(line, /^(\w[\w.:/-]{0,255})@([\w.:+ -]{1,255})$/, 'a snapshot', source);
      return { dataset, name };
    }),
  );
}

/**
 * Reads how much of the pool's free space a snapshot takes at once. That is the used part of the volume's reservation, because the volume
 * must still be able to overwrite all its data afterwards. It is 0 for a thin volume. Source: `refreservation` in `man zfsprops`.
 */
export function zfsUsedReservationQuery(dataset: string): Query<number> {
  const options = ['-Hp', '-o', 'name,property,value', 'refreservation,usedbyrefreservation'];
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'zfs', 'get', ...options, assertNotCliOption(dataset)), (text, source) => {
    const rows = nonEmptyLines(text).map((line) => line.split('\t'));
    const readBytes = (property: string): number => {
      const value = rows.find((row) => row[1] === property)?.[2] ?? '';
      if (!/^(\d{1,20}|none)$/.test(value)) throw createUnparsableOutputError(source, property, text);
      return value === 'none' ? 0 : Number(value);
    };
    return Math.max(0, readBytes('refreservation') - readBytes('usedbyrefreservation'));
  });
}

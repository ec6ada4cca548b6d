/** Finds a guest's volumes on their node. Source: `man pvesm`. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/** Proxmox VE derives the path from the volume ID, so the volume need not exist. */
export function volumePathQuery(volume: string): Query<string> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'path', assertNotCliOption(volume)),
    (text, source) => matchOutputOrThrow(text, /^(\/.{1,4095})$/m, 'a path', source)[0],
  );
}

export function imageNamesQuery(folder: string): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'ls', '-1', assertNotCliOption(folder)), nonEmptyLines);
}

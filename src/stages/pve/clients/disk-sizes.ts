/** Asks a storage for the sizes of its guest disks. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

/**
 * Reads the size in bytes of each guest disk, by volume id. A container's folder or dataset without a quota is listed with the size 0, and
 * is left out. Plugins may print warnings before the table. Recorded with pve-storage 9.1.7.
 */
export function diskSizesQuery(storage: string): Query<ReadonlyMap<string, number>> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'list', assertNotCliOption(storage)), (text, source) => {
    const lines = nonEmptyLines(text);
    const header = lines.findIndex((line) => /^Volid\s+Format\s+Type\s+Size\s/.test(line));
    if (header === -1) throw createUnparsableOutputError(source, 'the table of volumes', text);
    return new Map(
      lines.slice(header + 1).flatMap((line) => {
        const [, volume, bytes] = /^(\S+)\s+\S+\s+(?:images|rootdir)\s+([1-9]\d*)\s+\d+\s*$/.exec(line) ?? [];
        return volume === undefined ? [] : [[volume, Number(bytes)] as const];
      }),
    );
  });
}

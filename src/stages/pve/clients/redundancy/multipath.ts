/** Reads the paths of device-mapper multipath devices. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { RedundantVolume, VolumeMember } from '../../../../model/storage/storage-redundancy.ts';

/**
 * Lists the multipath devices with their paths. The columns are the WWID, the device's alias, the path, its state in the kernel, and the
 * result of the path checker. Source: the wildcards in libmultipath/print.c.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const multipathDevicesQuery: Query<readonly RedundantVolume[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.storageRedundancy, 'multipathd', 'show', 'paths', 'raw', 'format', '%w|%m|%d|%t|%T'),
  (stdout, source) => {
    const pathsByWwid = new Map<string, VolumeMember[]>();
    // multipathd answers `ok` if a command has no output.
    for (const line of nonEmptyLines(stdout).filter((text) => text !== 'ok')) {
      const columns = line.split('|').map((column) => column.trim());
      const [wwid = '', alias = '', name = '', kernelState = '', checkerState = ''] = columns;
      if (columns.length !== 5) throw createUnparsableOutputError(source, 'a path', line);
      // A disk that belongs to no multipath device, such as the boot disk, is listed as an orphan.
      if (alias === '[orphan]') continue;
      // A ghost path leads to the standby controller of an active/passive array, and is ready for a failover.
      const isWorking = kernelState === 'active' && (checkerState === 'ready' || checkerState === 'ghost');
      const paths = pathsByWwid.get(wwid) ?? [];
      paths.push({ name, state: isWorking ? 'healthy' : 'failed', detail: `${kernelState}, ${checkerState}` });
      pathsByWwid.set(wwid, paths);
    }
    return [...pathsByWwid].map(([name, members]) => ({ name, members }));
  },
);

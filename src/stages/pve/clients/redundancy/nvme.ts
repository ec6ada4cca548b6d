/** Reads the paths of NVMe over Fabrics. The kernel joins them by itself, so they have no device-mapper device. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, type Query } from '../../../../clients/core/query.ts';
import type { RedundantVolume, VolumeMember } from '../../../../model/storage/storage-redundancy.ts';
import { compareNamesNaturally } from '../../../../model/text/compare-names.ts';

/** The folder has a subfolder for each controller that is connected over TCP, RDMA or Fibre Channel. Local disks are not in it. */
export const nvmeControllersFolder = '/sys/devices/virtual/nvme-fabrics/ctl';

const discoverySubsystem = 'nqn.2014-08.org.nvmexpress.discovery';
const attributeNames = ['subsysnqn', 'state', 'cntrltype'];

/**
 * Lists the NVMe subsystems. Each of a subsystem's controllers is one path. Source: drivers/nvme/host/sysfs.c in Linux.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const nvmeSubsystemsQuery: Query<readonly RedundantVolume[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.storageRedundancy,
    ...['find', nvmeControllersFolder, '-mindepth', '2', '-maxdepth', '2', '('],
    ...attributeNames.flatMap((name, index) => [...(index === 0 ? [] : ['-o']), '-name', name]),
    ...[')', '-exec', 'grep', '-H', '', '{}', '+'],
  ),
  (result, source, fail) => {
    if (result.exitCode !== 0) throw fail();
    const controllers = new Map<string, Map<string, string>>();
    for (const line of nonEmptyLines(result.stdout)) {
      const [, name, attribute = '', value = ''] = /^\/(nvme\d+)\/([^:]+):(.*)$/.exec(line.slice(nvmeControllersFolder.length)) ?? [];
      if (name === undefined || !line.startsWith(nvmeControllersFolder))
        throw createUnparsableOutputError(source, 'an NVMe controller', line);
      controllers.set(name, (controllers.get(name) ?? new Map<string, string>()).set(attribute, value.trim()));
    }
    const pathsBySubsystem = new Map<string, VolumeMember[]>();
    for (const [name, attributes] of [...controllers].sort(([a], [b]) => compareNamesNaturally(a, b))) {
      const [subsystem, state, type] = attributeNames.map((attribute) => attributes.get(attribute));
      if (subsystem === undefined || state === undefined) throw createUnparsableOutputError(source, `the state of ${name}`, result.stdout);
      // A discovery controller carries no data.
      if (type === 'discovery' || subsystem === discoverySubsystem) continue;
      const paths = pathsBySubsystem.get(subsystem) ?? [];
      paths.push({ name, state: state === 'live' ? 'healthy' : 'failed', detail: state });
      pathsBySubsystem.set(subsystem, paths);
    }
    return [...pathsBySubsystem].map(([name, members]) => ({ name, members }));
  },
);

/** Detects DRBD, multipath, GlusterFS and NVMe over Fabrics on a node, and reads the state of those that are in use. */
import { commandTimeoutsMs, readOnlyCommand, type HostShell } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, runQueryList, type Query } from '../../../../clients/core/query.ts';
import {
  redundancySystems,
  type RedundancySystem,
  type RedundantStorageFacts,
  type RedundantVolume,
} from '../../../../model/storage/storage-redundancy.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { drbdResourcesQuery } from './drbd.ts';
import { glusterBricksQuery, glusterVolumesQuery } from './glusterfs.ts';
import { multipathDevicesQuery } from './multipath.ts';
import { nvmeControllersFolder, nvmeSubsystemsQuery } from './nvme.ts';

/**
 * These paths exist only if the DRBD module is loaded, a multipath device exists, the node is a server of a GlusterFS volume, or it has a
 * remote NVMe controller.
 */
const pathPrefixes = {
  drbd: '/proc/drbd',
  multipath: '/dev/disk/by-id/dm-uuid-mpath-',
  glusterfs: '/var/lib/glusterd/vols/',
  nvme: `${nvmeControllersFolder}/nvme`,
} as const;

const volumeQueries = { drbd: drbdResourcesQuery, multipath: multipathDevicesQuery, nvme: nvmeSubsystemsQuery };

/**
 * Detects which of these systems the node uses. storage.cfg does not show this, because they often lie underneath an LVM or
 * directory storage.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const redundancySystemsQuery: Query<readonly RedundancySystem[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    'find',
    '/proc/drbd',
    '/dev/disk/by-id',
    '/var/lib/glusterd/vols',
    nvmeControllersFolder,
    '-maxdepth',
    '1',
    ...redundancySystems.flatMap((system, index) => [...(index === 0 ? [] : ['-o']), '-path', `${pathPrefixes[system]}*`]),
  ),
  (result, source, fail) => {
    const errors = nonEmptyLines(result.stderr).filter((line) => line.startsWith('find: '));
    const hasOnlyMissingPaths = errors.length > 0 && errors.every((line) => line.endsWith('No such file or directory'));
    if (result.exitCode !== 0 && !hasOnlyMissingPaths) throw fail();
    const found = nonEmptyLines(result.stdout).map((path) => redundancySystems.find((system) => path.startsWith(pathPrefixes[system])));
    if (found.includes(undefined))
      throw createUnparsableOutputError(source, 'the files that show whether DRBD, multipath or GlusterFS is in use', result.stdout);
    return redundancySystems.filter((system) => found.includes(system));
  },
);

/**
 * Reads the volumes of the given systems. No command is sent if the list is empty.
 *
 * @throws ShellError if the node does not respond.
 */
export function readRedundantStorages(node: HostShell, systems: readonly RedundancySystem[]): Promise<readonly RedundantStorageFacts[]> {
  return Promise.all(systems.map(async (system) => ({ system, volumes: await readVolumes(node, system) })));
}

async function readVolumes(node: HostShell, system: RedundancySystem): Promise<QueryResult<readonly RedundantVolume[]>> {
  if (system === 'glusterfs') return readGlusterVolumes(node);
  const [volumes] = await runQueryList(node, [volumeQueries[system]]);
  return volumes;
}

async function readGlusterVolumes(node: HostShell): Promise<QueryResult<readonly RedundantVolume[]>> {
  const [started] = await runQueryList(node, [glusterVolumesQuery]);
  if (!started.known) return started;
  const volumes: RedundantVolume[] = [];
  for (const { name, isRedundant } of started.value) {
    const [bricks] = isRedundant ? await runQueryList(node, [glusterBricksQuery(name)]) : [knownValue([])];
    if (!bricks.known) return bricks;
    volumes.push({ name, members: bricks.value });
  }
  return knownValue(volumes);
}

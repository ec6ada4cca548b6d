/** Looks for the disks that a node's fstab names by a path or label. Most nodes have none, and need no further command. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueries } from '../../../../clients/core/query.ts';
import type { HostFacts } from '../../../../model/cluster/node.ts';
import { mapQueryResult, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { FstabMount } from '../../clients/boot/next-boot.ts';
import { statPathsQuery } from '../../clients/host-paths.ts';

export async function readFstabDisks(
  target: HostShell,
  mounts: QueryResult<readonly FstabMount[]>,
): Promise<Pick<HostFacts, 'neededDisks' | 'neededDevices'>> {
  const neededDisks = mapQueryResult(mounts, (all) => all.flatMap((mount) => ('uuid' in mount ? [mount] : [])));
  const devices = valueOrDefault(mounts, []).flatMap((mount) => ('device' in mount ? [mount] : []));
  if (devices.length === 0) return { neededDisks };
  const { files } = await runQueries(target, { files: statPathsQuery([...new Set(devices.map(({ device }) => device))]) });
  const findPresence = (device: string): QueryResult<boolean> => {
    if (!files.known) return files;
    const file = files.value.get(device);
    return file === undefined ? unknownValue('stat did not list it') : mapQueryResult(file, ({ kind }) => kind !== 'missing');
  };
  return { neededDisks, neededDevices: devices.map((mount) => ({ ...mount, isPresent: findPresence(mount.device) })) };
}

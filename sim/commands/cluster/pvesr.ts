/** `pvesr status`, with `env TZ=UTC` before it: the replication jobs of this node's guests. */
import type { SimProcess } from '../../hosts/process.ts';
import { getLastReplicationMs } from '../../cluster/replication.ts';
import { failIfPmxcfsDown } from './pmxcfs-down.ts';

/** `env NAME=VALUE... PROGRAM...`, for the one program that is asked that way. */
export function simulateEnvCommand(process: SimProcess): number {
  const words = process.argv.slice(1).filter((word) => !word.includes('='));
  if (words[0] === 'pvesr' && words[1] === 'status') return printPvesrStatus(process);
  return process.fail(127, `env: '${words[0] ?? ''}': No such file or directory`);
}

function printPvesrStatus(process: SimProcess): number {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const { world, node } = process;
  process.out('JobID      Enabled    Target                           LastSync             NextSync   Duration  FailCount State');
  for (const guest of world.guests.on(node.name))
    for (const [at, [target, { error, disabled }]] of [...guest.replicas].entries()) {
      const syncedAtMs = getLastReplicationMs(world, guest, target);
      const last = syncedAtMs === undefined ? '-' : world.dateTime(syncedAtMs).replace(' ', '_');
      const cells = [
        `${guest.vmid}-${at}`.padEnd(10),
        (disabled === true ? 'No' : 'Yes').padEnd(10),
        `local/${target}`.padEnd(32),
        last.padStart(20),
        'pending'.padStart(20),
        '2.51'.padStart(10),
        `${error === undefined ? 0 : 3}`.padStart(10),
        error ?? 'OK',
      ];
      process.out(cells.join(' '));
    }
  return 0;
}

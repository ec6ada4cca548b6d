/** Simulates `env TZ=UTC pvesr status`, which lists the replication jobs of the node's guests. */
import type { SimProcess } from '../../hosts/process.ts';
import { getLastReplicationMs } from '../../cluster/replication.ts';
import { failIfPmxcfsDown } from './pmxcfs-down.ts';

/** Simulates `env NAME=VALUE... PROGRAM...` for pvesr, the only program that proxroll runs this way. */
export function simulateEnvCommand(process: SimProcess): number {
  const args = process.argv.slice(1).filter((arg) => !arg.includes('='));
  if (args[0] === 'pvesr' && args[1] === 'status') return printPvesrStatus(process);
  return process.fail(127, `env: '${args[0] ?? ''}': No such file or directory`);
}

function printPvesrStatus(process: SimProcess): number {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const { world, node } = process;
  process.out('JobID      Enabled    Target                           LastSync             NextSync   Duration  FailCount State');
  for (const guest of world.guests.on(node.name))
    for (const [index, [target, { error, disabled }]] of [...guest.replicas].entries()) {
      const syncedAtMs = getLastReplicationMs(world, guest, target);
      const last = syncedAtMs === undefined ? '-' : world.dateTime(syncedAtMs).replace(' ', '_');
      const cells = [
        `${guest.vmid}-${index}`.padEnd(10),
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

/** Simulates `env TZ=UTC pvesr status`, which lists the replication jobs of the node's guests, and `pvesr schedule-now`. */
import type { SimProcess } from '../../hosts/process.ts';
import { getLastReplicationMs } from '../../cluster/replication.ts';
import { simulatePve8to9 } from '../packages/release-upgrade.ts';
import { failIfPmxcfsDown } from './pmxcfs-down.ts';
import { simulateUnitFacts } from '../system/unit-facts.ts';
import { simulatePs } from '../system/ps.ts';

/** Simulates `env NAME=VALUE... PROGRAM...` for the programs that proxroll runs this way. */
export function simulateEnvCommand(process: SimProcess): number {
  const args = process.argv.slice(1).filter((arg) => !arg.includes('='));
  if (args[0] === 'pvesr' && args[1] === 'status') return printPvesrStatus(process);
  if (args[0] === 'ps') return simulatePs(process);
  if (args[0] === 'systemctl') return simulateUnitFacts(process, args.slice(1));
  if (args.includes('pve8to9')) return simulatePve8to9(process);
  return process.fail(127, `env: '${args[0] ?? ''}': No such file or directory`);
}

/** The scheduler starts a due job within a minute. This is the time until the job has ended. */
const scheduledSyncMs = 40_000;

export function simulatePvesr(process: SimProcess): number {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const { world, node, argv } = process;
  const [vmid, index = 0] = (argv[2] ?? '').split('-').map(Number);
  const guest = world.guests.on(node.name).find((candidate) => candidate.vmid === vmid);
  const target = [...(guest?.replicas.keys() ?? [])][index];
  if (argv[1] !== 'schedule-now' || guest === undefined || target === undefined)
    return process.fail(255, `no such replication job '${argv[2] ?? ''}'`);
  world.timers.after(scheduledSyncMs, () => {
    const replica = guest.replicas.get(target);
    if (replica === undefined || replica.disabled === true || guest.node !== node.name || !node.alive) return;
    const hasFailed = replica.error !== undefined || !world.node(target).alive;
    const after = hasFailed ? { ...replica, failedAttempts: (replica.failedAttempts ?? 0) + 1 } : { syncedAtMs: world.timers.now() };
    guest.replicas = new Map([...guest.replicas, [target, after]]);
  });
  return 0;
}

function printPvesrStatus(process: SimProcess): number {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const { world, node } = process;
  process.out('JobID      Enabled    Target                           LastSync             NextSync   Duration  FailCount State');
  for (const guest of world.guests.on(node.name))
    for (const [index, [target, { error, disabled, failedAttempts = 0, retryAtMs = 0 }]] of [...guest.replicas].entries()) {
      const syncedAtMs = getLastReplicationMs(world, guest, target);
      const last = syncedAtMs === undefined ? '-' : world.dateTime(node.getWallTimeMs(syncedAtMs)).replace(' ', '_');
      const awaitsRetry = world.timers.now() < retryAtMs;
      const isSyncing = index === 0 && world.timers.now() < guest.replicatesUntilMs;
      const cells = [
        `${guest.vmid}-${index}`.padEnd(10),
        (disabled === true ? 'No' : 'Yes').padEnd(10),
        `local/${target}`.padEnd(32),
        last.padStart(20),
        'pending'.padStart(20),
        '2.51'.padStart(10),
        `${failedAttempts + (error === undefined ? Number(awaitsRetry) : 3)}`.padStart(10),
        isSyncing ? 'SYNCING' : (error ?? (awaitsRetry ? "command '/usr/bin/ssh' failed: exit code 255" : 'OK')),
      ];
      process.out(cells.join(' '));
    }
  return 0;
}

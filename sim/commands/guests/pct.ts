/** `pct`: the containers of this node (recorded: `pct-`). */
import type { SimProcess } from '../../hosts/process.ts';
import { findLocalGuestOrFail, parseGuestCommandArgs } from './guest-command.ts';
import type { GuestCommandArgs } from './guest-command.ts';
import {
  printGuestConfig,
  simulateGuestMigrate,
  simulateGuestShutdown,
  simulateGuestStart,
  simulateGuestStop,
  simulateGuestUnlock,
} from './lifecycle.ts';
import { simulateSnapshotDelete, simulateSnapshotList, simulateSnapshotRollback, simulateSnapshotCreate } from './snapshots.ts';
import { failIfPmxcfsDown } from '../cluster/pmxcfs-down.ts';

export function simulatePct(process: SimProcess): number | Promise<number> {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const words = parseGuestCommandArgs(process.argv);
  switch (words.verb) {
    case 'status':
      return printStatus(process, words);
    case 'list':
      return printList(process);
    case 'config':
      return printGuestConfig(process, 'lxc', words);
    case 'migrate':
      return simulateGuestMigrate(process, 'lxc', words);
    case 'start':
      return simulateGuestStart(process, 'lxc', words);
    case 'shutdown':
      return simulateGuestShutdown(process, 'lxc', words);
    case 'stop':
      return simulateGuestStop(process, 'lxc', words);
    case 'snapshot':
      return simulateSnapshotCreate(process, 'lxc', words);
    case 'delsnapshot':
      return simulateSnapshotDelete(process, 'lxc', words);
    case 'rollback':
      return simulateSnapshotRollback(process, 'lxc', words);
    case 'listsnapshot':
      return simulateSnapshotList(process, 'lxc', words);
    case 'unlock':
      return simulateGuestUnlock(process, 'lxc', words);
    default:
      return process.fail(255, `ERROR: unknown command 'pct ${words.verb}'`);
  }
}

function printStatus(process: SimProcess, words: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'lxc', words.operands[0]);
  if (guest === undefined) return 2;
  if (words.options['verbose'] === undefined) {
    process.out(`status: ${guest.status}`);
    return 0;
  }
  const { up } = guest;
  const uptime = up ? Math.floor((process.world.timers.now() - guest.startedAtMs) / 1000) : 0;
  const mem = up ? Math.round(guest.memoryBytes * 0.5) : 0;
  process.out(
    `cpus: ${guest.cores}`,
    'disk: 0',
    'diskread: 0',
    'diskwrite: 0',
    ...(guest.lock === undefined ? [] : [`lock: ${guest.lock}`]),
    `maxdisk: ${guest.disks[0]?.bytes ?? 0}`,
    `maxmem: ${guest.memoryBytes}`,
    'maxswap: 0',
  );
  process.out(
    `mem: ${mem}`,
    `name: ${guest.name}`,
    'netin: 0',
    'netout: 0',
    `status: ${guest.status}`,
    'swap: 0',
    'type: lxc',
    `uptime: ${uptime}`,
    `vmid: ${guest.vmid}`,
  );
  return 0;
}

function printList(process: SimProcess): number {
  const guests = process.world.guests.on(process.node.name).filter(({ kind }) => kind === 'lxc');
  if (guests.length === 0) return 0;
  process.out('VMID       Status     Lock         Name                ');
  for (const guest of guests)
    process.out(`${`${guest.vmid}`.padEnd(10)} ${guest.status.padEnd(10)} ${(guest.lock ?? '').padEnd(12)} ${guest.name.padEnd(20)}`);
  return 0;
}

/** Simulates `pct` for the containers of this node (recordings `pct-`). */
import type { SimProcess } from '../../hosts/process.ts';
import { failIfGuestActionRefused, findLocalGuestOrFail, parseGuestCommandArgs } from './guest-command.ts';
import type { GuestCommandArgs } from './guest-command.ts';
import {
  printGuestConfig,
  simulateGuestMigrate,
  simulateGuestShutdown,
  simulateGuestStart,
  simulateGuestStop,
  simulateGuestUnlock,
} from './lifecycle.ts';
import { simulateRestore } from './restore.ts';
import { simulateSnapshotDelete, simulateSnapshotRollback, simulateSnapshotCreate } from './snapshots.ts';
import { failIfPmxcfsDown } from '../cluster/pmxcfs-down.ts';

export function simulatePct(process: SimProcess): number | Promise<number> {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const args = parseGuestCommandArgs(process.argv);
  switch (args.verb) {
    case 'status':
      return printStatus(process, args);
    case 'set':
      return setOptions(process, args);
    case 'list':
      return printList(process);
    case 'config':
      return printGuestConfig(process, 'lxc', args);
    case 'migrate':
      return simulateGuestMigrate(process, 'lxc', args);
    case 'start':
      return simulateGuestStart(process, 'lxc', args);
    case 'shutdown':
      return simulateGuestShutdown(process, 'lxc', args);
    case 'stop':
      return simulateGuestStop(process, 'lxc', args);
    case 'snapshot':
      return simulateSnapshotCreate(process, 'lxc', args);
    case 'delsnapshot':
      return simulateSnapshotDelete(process, 'lxc', args);
    case 'rollback':
      return simulateSnapshotRollback(process, 'lxc', args);
    case 'restore':
      return simulateRestore(process);
    case 'unlock':
      return simulateGuestUnlock(process, 'lxc', args);
    default:
      return process.fail(255, `ERROR: unknown command 'pct ${args.verb}'`);
  }
}

function setOptions(process: SimProcess, { operands: [vmid], options }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'lxc', vmid);
  if (guest === undefined) return 2;
  const refusal = failIfGuestActionRefused(process, guest, 255);
  if (refusal !== undefined) return refusal;
  for (const [key, value] of Object.entries(options)) guest.set(key, value);
  return 0;
}

function printStatus(process: SimProcess, args: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'lxc', args.operands[0]);
  if (guest === undefined) return 2;
  if (args.options['verbose'] === undefined) {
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

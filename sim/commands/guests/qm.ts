/** Simulates `qm` for the VMs of this node (recordings `qm-`, `midmig-` and `killmig-`). */
import type { SimGuest } from '../../guests/guest.ts';
import { MiB } from '../../world/spec.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { findLocalGuestOrFail, parseGuestCommandArgs } from './guest-command.ts';
import type { GuestCommandArgs } from './guest-command.ts';
import {
  printGuestConfig,
  simulateGuestMigrate,
  simulateGuestReboot,
  simulateGuestShutdown,
  simulateGuestStart,
  simulateGuestStop,
  simulateGuestUnlock,
} from './lifecycle.ts';
import { simulateRestore } from './restore.ts';
import { simulateSnapshotDelete, simulateSnapshotRollback, simulateSnapshotCreate } from './snapshots.ts';
import { failIfPmxcfsDown } from '../cluster/pmxcfs-down.ts';

export function simulateQm(process: SimProcess): number | Promise<number> {
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  const args = parseGuestCommandArgs(process.argv);
  switch (args.verb) {
    case 'agent':
      return askAgent(process, args);
    case 'set':
      return setVmOptions(process, args);
    case 'status':
      return printStatus(process, args);
    case 'list':
      return printList(process);
    case 'config':
      return printGuestConfig(process, 'qemu', args);
    case 'migrate':
      return simulateGuestMigrate(process, 'qemu', args);
    case 'start':
      return simulateGuestStart(process, 'qemu', args);
    case 'shutdown':
      return simulateGuestShutdown(process, 'qemu', args);
    case 'reboot':
      return simulateGuestReboot(process, args);
    case 'resume':
      return resumeVm(process, args);
    case 'stop':
      return simulateGuestStop(process, 'qemu', args);
    case 'snapshot':
      return simulateSnapshotCreate(process, 'qemu', args);
    case 'delsnapshot':
      return simulateSnapshotDelete(process, 'qemu', args);
    case 'rollback':
      return simulateSnapshotRollback(process, 'qemu', args);
    case 'create':
      return simulateRestore(process);
    case 'unlock':
      return simulateGuestUnlock(process, 'qemu', args);
    case '':
      return process.fail(255, 'ERROR: no command specified', 'USAGE: qm <COMMAND> [ARGS] [OPTIONS]');
    default:
      return process.fail(255, `ERROR: unknown command 'qm ${args.verb}'`);
  }
}

/** Handles `qm agent VMID ping` (recordings `qm-agent-ping-`) and `network-get-interfaces`. */
function askAgent(process: SimProcess, { operands: [vmid, command] }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'qemu', vmid);
  if (guest === undefined) return 2;
  if (!/(^|,|=)1/.test(guest.configLines['agent'] ?? '')) return process.fail(255, 'No QEMU guest agent configured');
  if (!guest.up) return process.fail(2, `VM ${guest.vmid} is not running`);
  const isBooting = process.world.timers.now() - guest.startedAtMs < (guest.spec.inside?.answersAfterMs ?? 0);
  const answers = guest.inside !== undefined && guest.inside.power !== 'stopping' && !guest.hangs && !isBooting;
  if (!answers) return process.fail(255, 'QEMU guest agent is not running');
  if (command === 'network-get-interfaces') process.out(JSON.stringify(listAgentInterfaces(guest)));
  return 0;
}

/** A card without a lease gives itself a link-local address, as on Windows. */
function listAgentInterfaces({ inside, macAddress }: SimGuest): readonly object[] {
  const describe = (name: string, mac: string, addresses: readonly string[]) => ({
    name,
    'hardware-address': mac,
    'ip-addresses': addresses.map((one) => ({ 'ip-address': one, 'ip-address-type': one.includes(':') ? 'ipv6' : 'ipv4' })),
  });
  const own = inside?.hasAddress === true ? [inside.address, ...inside.serving.alsoAt] : ['169.254.7.9'];
  return [describe('lo', '00:00:00:00:00:00', ['127.0.0.1', '::1']), describe('eth0', macAddress, [...own, 'fe80::1'])];
}

/** Handles `qm set`, which applies the options and prints them (recording `qm-set-agent-running`). */
function setVmOptions(process: SimProcess, { operands: [vmid], options }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'qemu', vmid);
  if (guest === undefined) return 2;
  if (guest.lock !== undefined) return process.fail(255, `VM is locked (${guest.lock})`);
  for (const [key, value] of Object.entries(options)) guest.set(key, value);
  process.out(
    `update VM ${guest.vmid}: ${Object.entries(options)
      .map(([key, value]) => `-${key} ${value}`)
      .join(' ')}`,
  );
  return 0;
}

/** Handles `qm resume`, which prints nothing. */
function resumeVm(process: SimProcess, { operands: [vmid] }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'qemu', vmid);
  if (guest === undefined) return 2;
  if (!guest.up) return process.fail(255, `VM ${guest.vmid} not running`);
  if (guest.lock !== undefined && guest.lock !== 'backup') return process.fail(255, `VM is locked (${guest.lock})`);
  process.world.guests.resume(guest);
  return 0;
}

function printStatus(process: SimProcess, args: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, 'qemu', args.operands[0]);
  if (guest === undefined) return 2;
  if (args.options['verbose'] === undefined) process.out(`status: ${guest.status}`);
  else process.write(formatVerboseStatus(process, guest));
  return 0;
}

/** A paused VM has the status `running` here, and only `qmpstatus` shows the truth (seen on real hosts). */
function formatVerboseStatus(process: SimProcess, guest: SimGuest): string {
  const { up } = guest;
  const memory = up ? Math.round(guest.memoryBytes * 0.8) : 0;
  const lines: [string, string | number | undefined][] = [
    ['balloon', up ? guest.memoryBytes : undefined],
    ['cpus', guest.cores],
    ['disk', 0],
    ['diskread', up ? 0 : undefined],
    ['diskwrite', up ? 0 : undefined],
    ['lock', guest.lock],
    ['maxdisk', guest.disks[0]?.bytes ?? 0],
    ['maxmem', guest.memoryBytes],
    ['mem', memory],
    ['memhost', process.node.pve === 9 ? memory : undefined],
    ['name', guest.name],
    ['netin', 0],
    ['netout', 0],
    ['pid', up ? guest.pid : undefined],
    ['qmpstatus', guest.status],
    ['running-machine', up ? guest.runningMachine : undefined],
    ['running-qemu', up ? '10.2.2' : undefined],
    ['status', up ? 'running' : 'stopped'],
    ['tags', guest.tags.length > 0 ? guest.tags.join(';') : undefined],
    ['uptime', up ? Math.floor((process.world.timers.now() - guest.startedAtMs) / 1000) : 0],
    ['vmid', guest.vmid],
  ];
  return lines.map(([key, value]) => (value === undefined ? '' : `${key}: ${value}\n`)).join('');
}

function printList(process: SimProcess): number {
  const guests = process.world.guests.on(process.node.name).filter(({ kind }) => kind === 'qemu');
  if (guests.length === 0) return 0;
  process.out('      VMID NAME                 STATUS     MEM(MB)    BOOTDISK(GB) PID       ');
  for (const guest of guests) {
    const disk = ((guest.disks[0]?.bytes ?? 0) / 1024 / MiB).toFixed(2);
    const cells = [
      `${guest.vmid}`.padStart(10),
      guest.name.padEnd(20),
      (guest.up ? 'running' : 'stopped').padEnd(10),
      `${guest.memoryBytes / MiB}`.padEnd(10),
      disk.padStart(12),
    ];
    process.out(`${cells.join(' ')} ${`${guest.pid}`.padEnd(10)}`);
  }
  return 0;
}

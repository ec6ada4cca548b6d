/** The subcommands that work alike in `qm` and `pct`, such as `migrate`, `start` and `shutdown`. Their output follows the recordings. */
import type { SimGuest } from '../../guests/guest.ts';
import { SimMigration } from '../../guests/migration.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { runAsGuestTask, delegateToHaManager, findLocalGuestOrFail, failIfGuestActionRefused } from './guest-command.ts';
import type { GuestCommandArgs } from './guest-command.ts';

export async function simulateGuestMigrate(
  process: SimProcess,
  kind: SimGuest['kind'],
  { operands: [vmid, target = ''], options }: GuestCommandArgs,
): Promise<number> {
  const { world, node } = process;
  const program = kind === 'qemu' ? 'qm' : 'pct';
  if (target === node.name)
    return process.fail(
      2,
      '400 Parameter verification failed.',
      'target: target is local node.',
      `${program} migrate <vmid> <target> [OPTIONS]`,
    );
  const to = world.findNode(target);
  if (to === undefined) return process.fail(2, `no such cluster node '${target}'`);
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  world.log.recordCommand({ action: 'migrate', to: target, ...guest.commandTarget });
  const haExitCode = delegateToHaManager(process, guest, 'migration', target);
  if (haExitCode !== undefined) return haExitCode;
  const refusalCode = failIfGuestActionRefused(process, guest, 2) ?? failWithoutRunningOption(process, guest, options);
  if (refusalCode !== undefined) return refusalCode;
  const missing = guest.disks.find(({ storage }) => !world.storages.availableOn(storage, to));
  if (missing !== undefined) return process.fail(255, `storage '${missing.storage}' is not available on node '${target}'`);
  return runAsGuestTask(process, undefined, async () => {
    const migration = new SimMigration(world, {
      guest,
      from: node,
      to,
      withLocalDisks: options['with-local-disks'] === '1',
      ...(options['restart'] === '1' ? { restart: { timeoutMs: Number(options['timeout'] ?? '180') * 1000 } } : {}),
      out: (line) => process.out(line),
    });
    process.onKill = (by) => migration.kill(by);
    const result = await migration.done;
    return result.ok ? 'OK' : result.error;
  });
}

/** A running VM needs `--online`, and a running container needs `--restart`. */
function failWithoutRunningOption(process: SimProcess, guest: SimGuest, options: GuestCommandArgs['options']): number | undefined {
  if (guest.kind === 'lxc')
    return guest.up && options['restart'] !== '1'
      ? process.fail(255, "can't migrate running container without --online or --restart")
      : undefined;
  if (guest.up && options['online'] !== '1') return process.fail(25, "can't migrate running VM without --online");
  if (!guest.up && options['online'] === '1') process.err("VM isn't running. Doing offline migration instead.");
  return undefined;
}

export async function simulateGuestStart(
  process: SimProcess,
  kind: SimGuest['kind'],
  { operands: [vmid] }: GuestCommandArgs,
): Promise<number> {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 255;
  const haExitCode = delegateToHaManager(process, guest, 'start');
  if (haExitCode !== undefined) return haExitCode;
  const refusalCode = failIfGuestActionRefused(process, guest, 2);
  if (refusalCode !== undefined) return refusalCode;
  if (guest.template) return process.fail(255, "you can't start a vm if it's a template");
  if (guest.up) return process.fail(255, `${kind === 'qemu' ? 'VM' : 'CT'} ${guest.vmid} already running`);
  return runAsGuestTask(process, kind === 'qemu' ? `start VM ${guest.vmid}` : `starting CT ${guest.vmid}`, () =>
    process.world.guests.start(guest, process.node),
  );
}

export async function simulateGuestShutdown(
  process: SimProcess,
  kind: SimGuest['kind'],
  { operands: [vmid], options }: GuestCommandArgs,
): Promise<number> {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 255;
  process.world.log.recordCommand({ action: 'shutdown', isForced: options['forceStop'] === '1', ...guest.commandTarget });
  const haExitCode = delegateToHaManager(process, guest, 'stop');
  if (haExitCode !== undefined) return haExitCode;
  if (guest.lock !== undefined) return process.fail(255, `${kind === 'qemu' ? 'VM' : 'CT'} is locked (${guest.lock})`);
  if (!guest.up)
    return kind === 'qemu' ? process.fail(0, `VM ${guest.vmid} not running\n`) : process.fail(255, `CT ${guest.vmid} not running`);
  const timeoutMs = Number(options['timeout'] ?? '60') * 1000;
  return runAsGuestTask(process, `shutdown ${kind === 'qemu' ? 'VM' : 'CT'} ${guest.vmid}`, async () => {
    const result = await process.world.guests.shutdown(guest, process.node, timeoutMs, 'shutdown', options['forceStop'] === '1');
    return result === 'OK' || kind === 'qemu' ? result : 'command failed: received interrupt';
  });
}

/** Simulates `qm reboot` as a shutdown followed by a start. It is not passed to the HA manager. */
export async function simulateGuestReboot(process: SimProcess, { operands: [vmid], options }: GuestCommandArgs): Promise<number> {
  const guest = findLocalGuestOrFail(process, 'qemu', vmid);
  if (guest === undefined) return 2;
  if (!guest.up) return process.fail(255, `VM ${guest.vmid} not running`);
  if (guest.lock !== undefined) return process.fail(255, `VM is locked (${guest.lock})`);
  const { guests, log } = process.world;
  log.recordCommand({ action: 'restart', ...guest.commandTarget });
  return runAsGuestTask(process, `reboot VM ${guest.vmid}`, async () => {
    const result = await guests.shutdown(guest, process.node, Number(options['timeout'] ?? '60') * 1000, 'restart');
    return result === 'OK' ? guests.start(guest, process.node) : result;
  });
}

export function simulateGuestStop(process: SimProcess, kind: SimGuest['kind'], { operands: [vmid] }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 255;
  process.world.log.recordCommand({ action: 'shutdown', isForced: true, ...guest.commandTarget });
  const haExitCode = delegateToHaManager(process, guest, 'stop');
  if (haExitCode !== undefined) return haExitCode;
  process.world.guests.halt(guest, 'stop');
  return 0;
}

/** Only `pct unlock` fails if the guest has no lock. */
export function simulateGuestUnlock(process: SimProcess, kind: SimGuest['kind'], { operands: [vmid] }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  if (process.world.corosync.view(process.node)?.quorate === false) return process.fail(13, 'cluster not ready - no quorum?');
  if (guest.lock === undefined && kind === 'lxc') return process.fail(255, `CT ${guest.vmid} has no lock`);
  const isOfOwnBackup = guest.lockedForBackupOf === 'proxroll';
  if (guest.lock !== undefined)
    process.world.log.recordCommand({ action: 'unlock', lock: guest.lock, isOfOwnBackup, ...guest.commandTarget });
  guest.lock = undefined;
  return 0;
}

export function printGuestConfig(process: SimProcess, kind: SimGuest['kind'], { operands: [vmid] }: GuestCommandArgs): number {
  const guest = findLocalGuestOrFail(process, kind, vmid);
  if (guest === undefined) return 2;
  process.write(guest.configWithPending);
  return 0;
}

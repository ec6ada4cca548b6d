/** Reads the facts that decide whether a node can use `systemctl soft-reboot`, which restarts user space and keeps the kernel running. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { parseUnitProperties } from '../../../../clients/linux/systemd/systemd.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  textQuery,
  optionalFileQuery,
  createUnparsableOutputError,
  type Query,
} from '../../../../clients/core/query.ts';
import type { BlockDevice } from '../../../../model/kernels/boot.ts';

const watchdogPath = '/sys/class/watchdog/watchdog0';

/**
 * Reads whether the watchdog would reset the node during a soft reboot. watchdog-mux disarms the watchdog when it exits, but the kernel
 * refuses that if `nowayout` is set. A normal reboot resets the watchdog in time. Sources: watchdog-mux.c in pve-ha-manager 5 and the
 * kernel's sysfs-class-watchdog. This has not been verified on a real node.
 */
export const isWatchdogUnstoppableQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', `${watchdogPath}/dev`, `${watchdogPath}/nowayout`),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    if (stdout === '') return false;
    // If the `nowayout` file is missing, the watchdog is assumed to be unstoppable.
    const [, noWayOut] = matchOutputOrThrow(
      stdout,
      /^(\d+:\d+)\n([01]?)\s*$/,
      'the watchdog device number and whether it can be stopped',
      source,
    );
    return noWayOut !== '0';
  },
);

const fileExistsQuery = (path: string): Query<boolean> =>
  optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', path), false, () => true);

/** Reads whether network changes are waiting for the next boot. A soft reboot would apply them to a network that is still up. */
export const hasPendingNetworkConfigQuery = fileExistsQuery('/etc/network/interfaces.new');

/** Reads whether SDN is configured. pve-sdn-commit sets up SDN once per boot and would not run again after a soft reboot. */
export const hasSdnConfigQuery = fileExistsQuery('/etc/network/interfaces.d/sdn');

/**
 * Lists essential services that a soft reboot would not restart. systemd stops only services that conflict with one of the shutdown
 * targets, and considers all others still active afterwards (observed with systemd 257). This affects zfs-mount in OpenZFS 2.3, so file
 * systems would be missing; later versions declare the conflict. Open vSwitch would be killed.
 */
export const softRebootUnsafeUnitsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    'systemctl',
    'show',
    'zfs-mount.service',
    'ovs-vswitchd.service',
    '--property=Id,ActiveState,Conflicts',
  ),
  (text, source) =>
    text.split(/\n\s*\n/).flatMap((unit) => {
      const [id] = matchOutputOrThrow(unit, /^Id=(\S+)$/m, 'Id', source);
      const { ActiveState: active, Conflicts: conflicts = '' } = parseUnitProperties(unit);
      return active !== 'active' || /\b(shutdown|umount|soft-reboot)\.target\b/.test(conflicts) ? [] : [id];
    }),
);

/**
 * Lists the block devices and whether each one holds the root file system. The query asks for all mount points of a device, because
 * systemd's sandbox for the proxroll service mounts the root file system in several places. lsblk separates the mount points with an
 * escaped newline.
 */
export const blockDevicesQuery: Query<readonly BlockDevice[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'lsblk', '--raw', '--noheadings', '--output', 'NAME,TYPE,MOUNTPOINTS'),
  (text, source) => {
    const rows = nonEmptyLines(text);
    if (rows.length === 0) throw createUnparsableOutputError(source, 'a block device', text);
    return rows.map((row) => {
      const [name, type, mountPoints] = matchOutputOrThrow(
        row,
        /^(\S{1,200}) ([\w-]{1,40})(?: ((?:[/[]\S*)?))?$/,
        'a block device',
        source,
      );
      return { name, type, holdsRoot: mountPoints.split('\\x0a').includes('/') };
    });
  },
);

export interface RunningProgram {
  readonly name: string;
  readonly forS: number;
}

/** Lists all processes except kernel threads and PID 1, which re-executes itself in a soft reboot. Source: `man ps`. */
export const runningProgramsQuery: Query<readonly RunningProgram[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ps', '-e', '-o', 'pid=,ppid=,etimes=,comm='),
  (text, source) => {
    matchOutputOrThrow(text, /^ *1 /m, 'a process', source);
    return nonEmptyLines(text).flatMap((line) => {
      const [pid, parent, seconds, name] = matchOutputOrThrow(line, /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(.*)$/, 'a process', source);
      return pid === '1' || pid === '2' || parent === '2' ? [] : [{ name, forS: Number(seconds) }];
    });
  },
);

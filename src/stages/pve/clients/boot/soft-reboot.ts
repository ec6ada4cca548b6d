/** Facts for soft reboots of a node (`systemctl soft-reboot`): the kernel goes on, and all programs start anew. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { parseUnitProperties } from '../../../../clients/linux/systemd.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOrThrow,
  textQuery,
  optionalFileQuery,
  unparsableOutput,
  type Query,
} from '../../../../clients/core/query.ts';
import type { BlockDevice } from '../../../../model/cluster/boot.ts';

const watchdogPath = '/sys/class/watchdog/watchdog0';

/**
 * Whether the watchdog resets the node once nobody feeds it. watchdog-mux holds it on every node and switches it off when it ends, which the
 * kernel refuses with `nowayout`. A normal reboot resets it in time. Source: watchdog-mux.c of pve-ha-manager 5, the kernel's
 * sysfs-class-watchdog. Not proven on a real node.
 */
export const isWatchdogUnstoppableQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', `${watchdogPath}/dev`, `${watchdogPath}/nowayout`),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    if (stdout === '') return false;
    // Without the second file the kernel does not tell.
    const [, noWayOut] = matchOrThrow(stdout, /^(\d+:\d+)\n([01]?)\s*$/, 'a device and whether it can be switched off', source);
    return noWayOut !== '0';
  },
);

const fileExistsQuery = (path: string): Query<boolean> =>
  optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', path), false, () => true);

/** Network settings that the next boot takes: they would be applied to a network that is still up. */
export const hasPendingNetworkConfigQuery = fileExistsQuery('/etc/network/interfaces.new');

/** pve-sdn-commit sets up the rest of SDN once a boot: it stays active over a soft reboot, and is not started again. */
export const hasSdnConfigQuery = fileExistsQuery('/etc/network/interfaces.d/sdn');

/**
 * Services that must run again and would not: a soft reboot stops only those that conflict with one of its targets, and all others still count as active
 * afterwards (seen with systemd 257). zfs-mount of OpenZFS 2.3 is one, so file systems would be missing; later ones have the conflict. Open vSwitch
 * would be killed.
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
      const [id] = matchOrThrow(unit, /^Id=(\S+)$/m, 'Id', source);
      const { ActiveState: active, Conflicts: conflicts = '' } = parseUnitProperties(unit);
      return active !== 'active' || /\b(shutdown|umount|soft-reboot)\.target\b/.test(conflicts) ? [] : [id];
    }),
);

/** All mount points are listed, joined by an escaped newline, because the service's sandbox mounts the root file system several times. */
export const blockDevicesQuery: Query<readonly BlockDevice[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'lsblk', '--raw', '--noheadings', '--output', 'NAME,TYPE,MOUNTPOINTS'),
  (text, source) => {
    const rows = nonEmptyLines(text);
    if (rows.length === 0) throw unparsableOutput(source, 'a block device', text);
    return rows.map((row) => {
      const [name, type, mountPoints] = matchOrThrow(row, /^(\S{1,200}) ([\w-]{1,40})(?: ((?:[/[]\S*)?))?$/, 'a block device', source);
      return { name, type, holdsRoot: mountPoints.split('\\x0a').includes('/') };
    });
  },
);

export interface RunningProgram {
  readonly name: string;
  readonly forS: number;
}

/** All but the first process, which goes on with a new program, and those of the kernel. Source: `man ps`. */
export const runningProgramsQuery: Query<readonly RunningProgram[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ps', '-e', '-o', 'pid=,ppid=,etimes=,comm='),
  (text, source) => {
    matchOrThrow(text, /^ *1 /m, 'a process', source);
    return nonEmptyLines(text).flatMap((line) => {
      const [pid, parent, seconds, name] = matchOrThrow(line, /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(.*)$/, 'a process', source);
      return pid === '1' || pid === '2' || parent === '2' ? [] : [{ name, forS: Number(seconds) }];
    });
  },
);

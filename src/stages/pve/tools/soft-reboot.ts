/** Facts for soft reboots of a node (`systemctl soft-reboot`): the kernel goes on, and all programs start anew. */
import { reads, deadlines } from '../../../clients/at.ts';
import { propertiesIn } from '../../../clients/systemd.ts';
import { answerQuery, filledLines, partsOf, textQuery, unlessMissing, unparsable, type Query } from '../../../clients/query.ts';
import type { BlockDevice } from '../../../model/boot.ts';

const watchdog = '/sys/class/watchdog/watchdog0';

/**
 * Whether the watchdog resets the node once nobody feeds it. watchdog-mux holds it on every node and switches it off when it ends, which the
 * kernel refuses with `nowayout`. A normal reboot resets it in time. Source: watchdog-mux.c of pve-ha-manager 5, the kernel's
 * sysfs-class-watchdog. Not proven on a real node.
 */
export const watchdogStaysQuery: Query<boolean> = answerQuery(
  reads(deadlines.file, 'cat', `${watchdog}/dev`, `${watchdog}/nowayout`),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    if (stdout === '') return false;
    // Without the second file the kernel does not tell.
    const [, noWayOut] = partsOf(stdout, /^(\d+:\d+)\n([01]?)\s*$/, 'a device and whether it can be switched off', source);
    return noWayOut !== '0';
  },
);

const exists = (path: string): Query<boolean> => unlessMissing(reads(deadlines.file, 'stat', '-c', '%n', path), false, () => true);

/** Network settings that the next boot takes: they would be applied to a network that is still up. */
export const newNetworkQuery = exists('/etc/network/interfaces.new');

/** pve-sdn-commit sets up the rest of SDN once a boot: it stays active over a soft reboot, and is not started again. */
export const sdnQuery = exists('/etc/network/interfaces.d/sdn');

/**
 * Services that must run again and would not: a soft reboot stops only those that conflict with one of its targets, and all others still count as active
 * afterwards (seen with systemd 257). zfs-mount of OpenZFS 2.3 is one, so file systems would be missing; later ones have the conflict. Open vSwitch
 * would be killed.
 */
export const notStartedAgainQuery: Query<readonly string[]> = textQuery(
  reads(deadlines.systemd, 'systemctl', 'show', 'zfs-mount.service', 'ovs-vswitchd.service', '--property=Id,ActiveState,Conflicts'),
  (text, source) =>
    text.split(/\n\s*\n/).flatMap((unit) => {
      const [id] = partsOf(unit, /^Id=(\S+)$/m, 'Id', source);
      const { ActiveState: active, Conflicts: conflicts = '' } = propertiesIn(unit);
      return active !== 'active' || /\b(shutdown|umount|soft-reboot)\.target\b/.test(conflicts) ? [] : [id];
    }),
);

/** All mount points are listed, joined by an escaped newline, because the service's sandbox mounts the root file system several times. */
export const blockDevicesQuery: Query<readonly BlockDevice[]> = textQuery(
  reads(deadlines.file, 'lsblk', '--raw', '--noheadings', '--output', 'NAME,TYPE,MOUNTPOINTS'),
  (text, source) => {
    const rows = filledLines(text);
    if (rows.length === 0) throw unparsable(source, 'a block device', text);
    return rows.map((row) => {
      const [name, type, mountPoints] = partsOf(row, /^(\S{1,200}) ([\w-]{1,40})(?: ((?:[/[]\S*)?))?$/, 'a block device', source);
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
  reads(deadlines.file, 'ps', '-e', '-o', 'pid=,ppid=,etimes=,comm='),
  (text, source) => {
    partsOf(text, /^ *1 /m, 'a process', source);
    return filledLines(text).flatMap((line) => {
      const [pid, parent, seconds, name] = partsOf(line, /^\s*(\d+)\s+(\d+)\s+(\d+)\s+(.*)$/, 'a process', source);
      return pid === '1' || pid === '2' || parent === '2' ? [] : [{ name, forS: Number(seconds) }];
    });
  },
);

/** Simulates `stat -c FORMAT PATH...` for the formats that proxroll uses. */
import type { SimProcess } from '../../hosts/process.ts';
import { getFileMode } from '../../hosts/paths.ts';
import { readSimHostFile } from './host-files.ts';
import { defaultStartMs } from '../../runtime/virtual-clock.ts';

const kernelPinFile = '/etc/kernel/proxmox-boot-pin';

export function simulateStat(process: SimProcess): number {
  if (process.argv[3] === '%t:%T') return printDeviceNumber(process);
  if (process.argv[1] === '-L') return printFileModes(process);
  const [, option, format, ...paths] = process.argv;
  if (option !== '-c' || format === undefined) return process.fail(1, `stat: unrecognized option '${option ?? ''}'`);
  if (format === '%A' && paths[0] === '/etc/pve/local') return printLocalLinkMode(process);
  if (format === '%Y' && paths[0] === '/var/lib/apt/lists/partial') return printLastAptUpdateTime(process);
  if (format === '%Y' && paths[0] === kernelPinFile) return printKernelPinTime(process);
  let exitCode = 0;
  for (const path of paths) {
    const made = path.startsWith('/etc/pve/') ? process.world.pmxcfs.made.get(path.slice('/etc/pve/'.length)) : undefined;
    const file = readSimHostFile(process, path);
    if (!file.found && made === undefined) {
      exitCode = process.fail(1, `stat: cannot statx '${path}': ${file.why}`);
      continue;
    }
    const values: Readonly<Record<string, string>> = {
      s: `${file.found ? file.text.length : 0}`,
      n: path,
      F: made?.kind === 'dir' ? 'directory' : 'regular file',
      Y: `${made?.mtimeS ?? 0}`,
    };
    process.out(format.replace(/%([snFY])/g, (whole, letter: string) => values[letter] ?? whole));
  }
  return exitCode;
}

/** Handles `stat -L -c '%f %n' -- PATH...`, which follows links and prints each mode in hexadecimal. */
function printFileModes(process: SimProcess): number {
  let exitCode = 0;
  for (const path of process.argv.slice(5)) {
    const mode = getFileMode(process.node, path);
    if (mode === undefined) exitCode = process.fail(1, `stat: cannot statx '${path}': No such file or directory`);
    else process.out(`${mode.toString(16)} ${path}`);
  }
  return exitCode;
}

/** Handles `stat -L -c %t:%T PATH`, which prints hexadecimal numbers. A device's file may hold its numbers as `c 195:0`. */
function printDeviceNumber(process: SimProcess): number {
  const path = process.argv[4] ?? '';
  if (getFileMode(process.node, path) === undefined) return process.fail(1, `stat: cannot statx '${path}': No such file or directory`);
  const [, major = 0, minor = 0] = /^[bc] (\d+):(\d+)/.exec(process.node.files.get(path) ?? '') ?? [];
  process.out(`${Number(major).toString(16)}:${Number(minor).toString(16)}`);
  return 0;
}

/** The write bit of `/etc/pve/local` shows whether the cluster file system is writable. */
function printLocalLinkMode(process: SimProcess): number {
  const { world, node } = process;
  if (!world.pmxcfs.mounted(node)) return process.fail(1, "stat: cannot statx '/etc/pve/local': No such file or directory");
  process.out(world.corosync.quorate(node) ? 'lrwxr-xr-x' : 'lr-xr-xr-x');
  return 0;
}

/** Until a host's first `apt-get update`, its package lists count as just refreshed. */
function printLastAptUpdateTime(process: SimProcess): number {
  process.out(`${Math.floor((process.node.apt.lastUpdateAtMs ?? process.world.timers.now()) / 1000)}`);
  return 0;
}

/** Unless its age is given, a pin that a world starts with is 41 days older than the simulation's default start time. */
function printKernelPinTime(process: SimProcess): number {
  const { pinnedForMs } = process.node.spec;
  const initialMs = pinnedForMs === undefined ? defaultStartMs - 41 * 86_400_000 : process.world.beganMs - pinnedForMs;
  const { pinnedKernel, pinnedAtMs = initialMs } = process.node;
  if (pinnedKernel === undefined) return process.fail(1, `stat: cannot statx '${kernelPinFile}': No such file or directory`);
  process.out(`${Math.floor(pinnedAtMs / 1000)}`);
  return 0;
}

/**
 * Simulates `df --block-size=1 --output=target,size,avail PATH...` and the POSIX form `df -P -k PATH...`. Each path is reported
 * as the mount point that contains it.
 */
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDf(process: SimProcess): number {
  const { fileSystems, system: os } = process.node;
  if (process.argv.includes('-P')) return printPortableFormat(process);
  if (os === 'alpine') return process.fail(1, 'df: unrecognized option: block-size=1');
  const rows: string[][] = [['Mounted on', '1B-blocks', 'Avail']];
  let exitCode = 0;
  for (const path of process.argv.slice(1)) {
    if (path.startsWith('-')) continue;
    if (path === '/boot/efi' && fileSystems['/boot/efi'] === undefined) {
      exitCode = process.fail(1, `df: ${path}: No such file or directory`);
      continue;
    }
    const target = findMountPoint(path, Object.keys(fileSystems));
    const system = fileSystems[target];
    if (system !== undefined) rows.push([target, `${system.totalBytes}`, `${system.freeBytes}`]);
  }
  if (rows.length === 1) return process.fail(1, 'df: no file systems processed');
  const [a, b, c] = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  for (const [target = '', size = '', free = ''] of rows)
    process.out(`${target.padEnd(a ?? 0)} ${size.padStart(b ?? 0)} ${free.padStart(c ?? 0)}`);
  return exitCode;
}

function findMountPoint(path: string, mountPoints: readonly string[]): string {
  const holding = mountPoints.filter((point) => point === '/' || path === point || path.startsWith(`${point}/`));
  return holding.sort((a, b) => b.length - a.length)[0] ?? '/';
}

function printPortableFormat(process: SimProcess): number {
  const { fileSystems } = process.node;
  process.out('Filesystem           1024-blocks    Used Available Capacity Mounted on');
  for (const path of process.argv.filter((arg) => arg.startsWith('/'))) {
    const target = findMountPoint(path, Object.keys(fileSystems));
    const { totalBytes = 0, freeBytes = 0 } = fileSystems[target] ?? {};
    const [total, free] = [totalBytes, freeBytes].map((bytes) => Math.floor(bytes / 1024)) as [number, number];
    process.out(
      `/dev/sda1            ${total} ${total - free} ${free} ${Math.ceil(((total - free) / Math.max(1, total)) * 100)}% ${target}`,
    );
  }
  return 0;
}

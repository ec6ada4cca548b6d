/**
 * Simulates `findmnt --target /boot/grub`, which shows the file system under GRUB's files, and `findmnt --fstab`, which lists
 * the mounts needed at boot. With `--list`, it prints the whole mount table or fstab (recordings `findmnt-`).
 */
import { listShares } from '../../hosts/mounts.ts';
import { parseSimFstab } from '../../hosts/boot-blockers.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { readSimHostFile } from '../files/host-files.ts';

export function simulateFindmnt(process: SimProcess): number {
  const { grubOn } = process.node;
  if (process.argv.includes('--list')) return printMountList(process);
  if (process.argv[1] === '--fstab') {
    const file = readSimHostFile(process, '/etc/fstab');
    const rows = file.found ? parseSimFstab(file.text) : [];
    process.out(...rows.map(({ source, target, options }) => `${source} ${target} ${options}`));
    return rows.length === 0 ? 1 : 0;
  }
  if (process.argv.at(-1) !== '/boot/grub') return 1;
  const row = { fstype: 'ext4', source: grubOn, options: 'rw,relatime,errors=remount-ro' };
  process.write(`${JSON.stringify({ filesystems: [row] }, undefined, 3)}\n`);
  return 0;
}

function printMountList(process: SimProcess): number {
  const file = readSimHostFile(process, '/etc/fstab');
  const fstab = (file.found ? parseSimFstab(file.text) : []).map(({ target, source, type }) => ({ target, source, fstype: type }));
  const shares = listShares(process.node, process.world.spec).flatMap(({ target, source, type, state }) => {
    if (state === 'unmounted') return [];
    return [state === 'idle' ? { target, source: 'systemd-1', fstype: 'autofs' } : { target, source, fstype: type }];
  });
  const filesystems = process.argv[1] === '--fstab' ? fstab : [{ target: '/', source: '/dev/sda1', fstype: 'ext4' }, ...shares];
  if (filesystems.length === 0) return 1;
  process.write(`${JSON.stringify({ filesystems }, undefined, 3)}\n`);
  return 0;
}

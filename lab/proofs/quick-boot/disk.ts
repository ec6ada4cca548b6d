/** The disk of an emulated node: Debian with systemd, kexec-tools, its own initramfs and two kernels, and the menu of GRUB. */
import { randomBytes } from 'node:crypto';
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { bootstrap } from '../../rootfs.ts';
import type { Suite } from '../../suite.ts';
import { cacheFolder, exists, hashOf, keep, prepareTools } from '../../tools.ts';

const included = ['systemd-sysv', 'dbus', 'libpam-systemd', 'udev', 'initramfs-tools', 'zstd', 'kexec-tools', 'linux-image-6*-cloud-amd64'];
const mib = 1024 * 1024;
const rootBytes = 640 * mib;
export const uuid = '6a1f0c52-6d5b-4c5e-9a3e-0f4c1d2b3a49';
/** systemd starts these units at every boot. The proof does not need them, and under emulation they would take most of the boot time. */
const usual = ['sysinit', 'sockets', 'timers'].map((target) => `${target}.target.wants`);

export interface NodeDisk {
  /** With the file system's image and the menu. */
  readonly folder: string;
  readonly kernels: { readonly before: string; readonly fresh: string };
  readonly menu: string;
}

/** Needs the network the first time. */
export async function nodeDisk(suite: Suite): Promise<NodeDisk> {
  const ours = await Promise.all(['begin.sh', 'lab.service', 'disk.ts'].map((name) => readFile(new URL(name, import.meta.url), 'utf8')));
  const folder = join(cacheFolder, `node-${suite}-${hashOf([suite, ...ours])}`);
  if (!(await exists(folder))) await make(suite, folder);
  const menu = await readFile(join(folder, 'grub.cfg'), 'utf8');
  const [before = '', fresh = ''] = [...menu.matchAll(/^\s*echo Loading Linux (\S+)/gm)].map(([, kernel]) => kernel);
  return { folder, kernels: { before, fresh }, menu };
}

async function make(suite: Suite, folder: string): Promise<void> {
  const building = `${folder}.${randomBytes(4).toString('hex')}`;
  const [root, early] = [join(building, 'root'), join(building, 'early')];
  // An initramfs with little in it is unpacked sooner.
  await written(early, 'etc/initramfs-tools/conf.d/lab', 'MODULES=list\n');
  await written(early, 'usr/share/initramfs-tools/modules.d/lab', 'virtio_pci\nvirtio_blk\n');
  await bootstrap(suite, root, included, await prepareTools(), [`--essential-hook=sync-in ${early} /`]);
  const kernels = (await readdir(join(root, 'boot'))).flatMap((name) => /^vmlinuz-(.+)$/.exec(name)?.[1] ?? []);
  const [before, fresh] = kernels.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).slice(-2);
  if (before === undefined || fresh === undefined) throw new Error(`${suite} has a single kernel: ${kernels.join(', ')}`);
  const menu = grubMenu([before, fresh]);
  await written(building, 'grub.cfg', menu);
  await written(root, 'boot/grub/grub.cfg', menu);
  await written(root, 'etc/fstab', `UUID=${uuid} / ext4 defaults 0 0\n`);
  await written(root, 'etc/machine-id', `${'6'.repeat(32)}\n`);
  await mkdir(join(root, 'lab/tasks'), { recursive: true });
  await cp(new URL('begin.sh', import.meta.url), join(root, 'lab/begin'));
  await cp(new URL('lab.service', import.meta.url), join(root, 'etc/systemd/system/lab.service'));
  await run(['systemctl', `--root=${root}`, 'enable', 'lab.service']);
  for (const units of ['usr/lib/systemd/system', 'etc/systemd/system'])
    for (const name of usual) await rm(join(root, units, name), { recursive: true, force: true });
  // The modules that the initramfs loads are sufficient.
  await rm(join(root, 'usr/lib/modules'), { recursive: true });
  await run(['mke2fs', '-q', '-t', 'ext4', '-U', uuid, '-d', root, join(building, 'root.img'), `${rootBytes / 1024}`]);
  await Promise.all([root, early].map((path) => rm(path, { recursive: true })));
  await keep(building, folder);
}

async function written(folder: string, path: string, text: string): Promise<void> {
  await mkdir(join(folder, path, '..'), { recursive: true });
  await writeFile(join(folder, path), text);
}

/** Mirrors the boot entries that `update-grub` writes. Their command lines differ, so that a kernel reveals which entry booted it. */
function grubMenu(kernels: readonly [before: string, fresh: string]): string {
  const entry = (kernel: string, at: number) => `menuentry 'Debian GNU/Linux, with Linux ${kernel}' {
	search --no-floppy --fs-uuid --set=root ${uuid}
	echo Loading Linux ${kernel} ...
	linux	/boot/vmlinuz-${kernel} root=UUID=${uuid} ro  quiet mitigations=off console=ttyS0 lab.entry=${at}
	initrd	/boot/initrd.img-${kernel}
}
`;
  return `serial --unit=0\nterminal_output serial\nset timeout=0\nset default=0\n${kernels.map(entry).join('')}`;
}

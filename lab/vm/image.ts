/**
 * This file builds and caches the disk of an emulated host that boots quickly: Debian 13 with its unmodified kernel and LVM, but without
 * GRUB and systemd. The first call of each function needs network access.
 */
import { cp, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { run } from '../command.ts';
import { bootstrap } from '../rootfs.ts';
import { buildIntoCache, prepareTools } from '../tools.ts';
import { prepareEmulatorTools } from './tools.ts';

/** The kernel's package needs an initramfs generator. tiny-initramfs is the quickest, and its result is not used. */
const bootPackages = ['linux-image-amd64', 'tiny-initramfs', 'busybox-static', 'kmod', 'udev'];
const packages = [...bootPackages, 'lvm2', 'thin-provisioning-tools', 'e2fsprogs', 'procps'];
const diskKib = 2 * 1024 * 1024;

export interface VmRoot {
  /** The root file system, which must not be changed. */
  readonly folder: string;
  /** The kernel's release as `uname -r` prints it. Additional modules must be built for it. */
  readonly kernelRelease: string;
}

export interface VmImage {
  /** The path of a raw disk image. */
  readonly disk: string;
  /** What QEMU boots directly. Without it, the BIOS starts the disk's boot loader. */
  readonly linux?: { readonly kernel: string; readonly initrd: string; readonly commandLine: string };
}

/** Returns the cached root file system from which the images are made. */
export async function prepareVmRoot(): Promise<VmRoot> {
  const folder = await buildIntoCache('vm-root', packages, async (root) => bootstrap('trixie', root, packages, await prepareTools()));
  const [kernelRelease] = await readdir(join(folder, 'usr/lib/modules'));
  if (kernelRelease === undefined) throw new Error(`${folder} has no kernel modules. Delete it to rebuild it.`);
  return { folder, kernelRelease };
}

/**
 * Returns the cached image of a host.
 *
 * @param layers Folders that are copied over the root file system. `modprobe` finds their modules below `usr/lib/modules/RELEASE`. Only
 *   their paths are hashed, so a layer with other contents needs another name.
 */
export async function prepareVmImage(layers: readonly string[] = []): Promise<VmImage> {
  await prepareEmulatorTools('trixie');
  const { folder: base, kernelRelease } = await prepareVmRoot();
  const sources = await Promise.all(['agent.pl', 'init.sh', 'image.ts'].map((name) => readFile(new URL(name, import.meta.url), 'utf8')));
  const folder = await buildIntoCache('vm-image', [base, kernelRelease, ...layers, ...sources], async (fresh) => {
    const root = join(fresh, 'root');
    await run(['cp', '-a', base, root]);
    for (const layer of layers) await copyLayer(layer, root, join(fresh, 'layer.tar'));
    if (layers.length > 0) for (const argv of [['depmod', kernelRelease], ['ldconfig']]) await run(['chroot', root, ...argv]);
    await installAgent(root);
    await cp(new URL('init.sh', import.meta.url), join(root, 'lab-init'));
    await buildInitrd(root, kernelRelease, join(fresh, 'initrd'));
    await cp(join(root, `boot/vmlinuz-${kernelRelease}`), join(fresh, 'kernel'));
    await run(['mke2fs', '-q', '-t', 'ext4', '-d', root, join(fresh, 'disk'), String(diskKib)]);
    await rm(root, { recursive: true });
  });
  const linux = { kernel: join(folder, 'kernel'), initrd: join(folder, 'initrd'), commandLine: emulatedKernelOptions };
  return { disk: join(folder, 'disk'), linux };
}

/**
 * These options save work under emulation. Programs start nearly twice as fast at fixed addresses. A panic ends QEMU at once, and SysRq
 * shows the tasks of a host that hangs.
 */
export const emulatedKernelOptions =
  'console=ttyS0 quiet mitigations=off cryptomgr.notests no_timer_check norandmaps init_on_alloc=0 audit=0 preempt=none panic=-1 sysrq_always_enabled';

/** Copies the program that runs the lab's commands into a root file system. The host has to start it at each boot. */
export async function installAgent(root: string): Promise<void> {
  await cp(new URL('agent.pl', import.meta.url), join(root, 'usr/local/lib/proxroll-lab/agent'));
}

/** Returns the paths in `root` of these modules and of those that they need, in the order in which they must be loaded. */
export async function listModuleFiles(root: string, kernelRelease: string, names: readonly string[]): Promise<readonly string[]> {
  const commands = await run(['chroot', root, 'modprobe', '--set-version', kernelRelease, '--show-depends', '--all', ...names]);
  // The emulated CPU lacks the instructions for crc32c-intel.
  return [...new Set([...commands.matchAll(/^insmod (?!.*-intel)(\S+)/gm)].map(([, path = '']) => path))];
}

/** Unlike cp, tar can follow the root's link from /lib to /usr/lib. */
async function copyLayer(layer: string, root: string, archive: string): Promise<void> {
  await run(['tar', '-cf', archive, '-C', layer, '.']);
  await run(['tar', '-xf', archive, '-C', root, '--keep-directory-symlink', '--no-overwrite-dir']);
  await rm(archive);
}

/** Builds an initrd that only mounts the first disk. The one of initramfs-tools would start udev, which is slow under emulation. */
async function buildInitrd(root: string, kernelRelease: string, initrd: string): Promise<void> {
  const modules = await listModuleFiles(root, kernelRelease, ['virtio_pci', 'virtio_blk', 'ext4']);
  const folder = join(root, 'tmp/initrd');
  for (const name of ['dev', 'root']) await mkdir(join(folder, name), { recursive: true });
  for (const file of ['/usr/bin/busybox', ...modules]) await cp(join(root, file), join(folder, basename(file)));
  const commands = [
    ...modules.map((path) => `insmod /${basename(path, '.xz')}`),
    'mount -t devtmpfs devtmpfs /dev',
    'mount -t ext4 /dev/vda /root',
    'mount --move /dev /root/dev',
  ];
  const lines = ['#!/busybox sh', ...commands.map((command) => `/busybox ${command}`), 'exec /busybox switch_root /root /lab-init'];
  await writeFile(join(folder, 'init'), `${lines.join('\n')}\n`, { mode: 0o755 });
  await run(['chroot', root, 'sh', '-ec', 'cd /tmp/initrd; busybox unxz *.xz; find . | busybox cpio -o -H newc >../initrd.cpio']);
  await cp(`${folder}.cpio`, initrd);
  for (const path of [folder, `${folder}.cpio`]) await rm(path, { recursive: true });
}

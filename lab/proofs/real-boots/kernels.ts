/**
 * This file turns Debian 13's two newest kernels into the kernels of the lab's releases `v1` and `v2`. proxroll only rolls back between
 * kernels whose release ends in `-pve`, so that string is replaced in the kernel's image. The code and `uname -v` stay Debian's.
 */
import { cp, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { run } from '../../command.ts';
import {
  getKernelPackageName,
  getKernelRelease,
  listProxmoxPackages,
  type DebianPackage,
  type ReleaseName,
} from '../../packages/proxmox-packages.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { buildIntoCache, prepareTools } from '../../tools.ts';
import { listModuleFiles } from '../../vm/image.ts';
import { downloadSuitePackages } from '../../vm/tools.ts';

const bootPackages = ['udev', 'kmod', 'lvm2', 'e2fsprogs', 'initramfs-tools', 'zstd', 'grub-pc-bin', 'grub2-common'];
const earlyModules = ['virtio_pci', 'virtio_blk', 'virtio_rng', 'virtio_console', 'virtio_net', '9pnet_virtio', '9p', 'dm_mod', 'ext4'];

/** Returns the node's base system, which has GRUB and LVM but no kernel. The first call needs network access. */
export async function prepareBootableBase(): Promise<string> {
  return prepareBaseFileSystem('trixie', await prepareTools(), bootPackages);
}

/** Returns a cached folder with the files of each release's kernel package. The first call needs network access. */
export async function prepareKernels(): Promise<string> {
  const base = await prepareBootableBase();
  const releases = ['v1', 'v2'] as const;
  const inputs = [base, await readFile(new URL(import.meta.url), 'utf8'), ...releases.map((name) => getKernelRelease('trixie', name))];
  return buildIntoCache('real-kernels', inputs, async (fresh) => {
    const [archives, root] = [join(fresh, 'archives'), join(fresh, 'root')];
    await downloadSuitePackages(archives, 'trixie', ['linux-image-6*+deb13-amd64']);
    const names = (await readdir(archives)).filter((name) => name.endsWith('.deb'));
    if (names.length < 2) throw new Error(`the proof needs two kernels, but Debian 13 has only ${names.join(', ')}`);
    const newest = names.sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).slice(-2);
    await run(['cp', '-a', base, root]);
    await writeFile(join(root, 'etc/initramfs-tools/conf.d/lab'), 'MODULES=list\nFSTYPE=ext4\nRESUME=none\n');
    await writeFile(join(root, 'etc/initramfs-tools/modules'), `${earlyModules.join('\n')}\n`);
    for (const [position, name] of releases.entries())
      await buildKernelFiles(join(archives, newest[position] ?? ''), getKernelRelease('trixie', name), root, join(fresh, name));
    for (const folder of [archives, root]) await rm(folder, { recursive: true });
  });
}

/**
 * Returns the stub packages of a release with a real kernel. Its postinst runs the real `update-grub`, but only copies its initrd, because
 * `update-initramfs` takes minutes under emulation. Like that program, it renames the file and then syncs.
 */
export async function listPackagesWithRealKernel(release: ReleaseName): Promise<readonly DebianPackage[]> {
  const folder = join(await prepareKernels(), release);
  const paths = (await run(['find', folder, '-type', 'f'])).trim().split('\n').sort();
  const files = await Promise.all(paths.map(async (path) => ({ path: `/${relative(folder, path)}`, text: await readFile(path) })));
  const kernel = getKernelRelease('trixie', release);
  const initrd = `/boot/initrd.img-${kernel}`;
  const always = `cp /usr/lib/modules/${kernel}/initrd ${initrd}.new\nmv ${initrd}.new ${initrd}`;
  const configure = `sync -f ${initrd}\nupdate-grub`;
  return listProxmoxPackages('trixie', release).map((spec) =>
    spec.name === getKernelPackageName('trixie', release) ? { ...spec, files, always, configure } : spec,
  );
}

/** Writes the renamed image, a few unpacked modules and an initrd to `target`. Debian 13's own tools do the work, in `root`. */
async function buildKernelFiles(archive: string, release: string, root: string, target: string): Promise<void> {
  await run(['dpkg-deb', '-x', archive, root]);
  const [, original = ''] = /linux-image-([^_/]+)_/.exec(archive) ?? [];
  await run(['chroot', root, 'depmod', original]);
  const [from, to] = [`usr/lib/modules/${original}`, `usr/lib/modules/${release}`];
  const modules = (await listModuleFiles(root, original, [...earlyModules, 'autofs4'])).map((path) =>
    path.replace(/^.*\/(?=kernel\/)/, ''),
  );
  for (const path of [...modules, 'modules.order', 'modules.builtin', 'modules.builtin.modinfo']) {
    await mkdir(dirname(join(root, to, path)), { recursive: true });
    await rename(join(root, from, path), join(root, to, path));
    if (path.endsWith('.xz')) await run(['unxz', join(root, to, path)]);
  }
  await cp(join(root, `boot/config-${original}`), join(root, `boot/config-${release}`));
  await run(['chroot', root, 'depmod', release]);
  await run(['chroot', root, 'mkinitramfs', '-o', `/${to}/initrd`, release]);
  await cp(join(root, to), join(target, to), { recursive: true });
  await mkdir(join(target, 'boot'));
  const image = await readFile(join(root, `boot/vmlinuz-${original}`));
  await writeFile(join(target, `boot/vmlinuz-${release}`), await renameKernelImage(image, original, release, root));
}

/** The offsets are those of Documentation/arch/x86/boot.rst. The payload's last four bytes hold its unpacked size. */
async function renameKernelImage(image: Buffer, original: string, release: string, root: string): Promise<Buffer> {
  const start = (image.readUInt8(0x1f1) + 1) * 512 + image.readUInt32LE(0x248);
  const payload = image.subarray(start, start + image.readUInt32LE(0x24c) - 4);
  const [packed, unpacked] = ['/tmp/vmlinux.zst', '/tmp/vmlinux'];
  await writeFile(join(root, packed), payload);
  await run(['chroot', root, 'zstd', '-d', '-f', packed]);
  const renamed = renameUnpackedKernel(await readFile(join(root, unpacked), 'latin1'), original, release);
  await writeFile(join(root, unpacked), renamed, 'latin1');
  await run(['chroot', root, 'zstd', '-22', '--ultra', '-f', unpacked]);
  const repacked = await readFile(join(root, packed));
  if (repacked.length > payload.length)
    throw new Error(`the renamed kernel ${original} is ${repacked.length - payload.length} bytes too long`);
  repacked.copy(payload.fill(0));
  return image;
}

/**
 * Replaces the release that `uname` and the boot message show, and moves no byte. The version magic stays, so the modules still load. The
 * help text of tracefs is blanked, because the kernel must compress to no more than its old size.
 */
function renameUnpackedKernel(kernel: string, original: string, release: string): string {
  return kernel
    .replaceAll(`${original}\0`, release.padEnd(original.length + 1, '\0'))
    .replaceAll(`Linux version ${original}`, `Linux version ${release.padEnd(original.length)}`)
    .replace(/tracing mini-HOWTO:[\t\n -~]+/, (text) => ' '.repeat(text.length));
}

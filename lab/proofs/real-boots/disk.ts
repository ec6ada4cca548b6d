/**
 * This file builds and caches the disk of an emulated node. As after Proxmox VE's installer on a BIOS machine, GRUB reads `/boot` from the
 * root file system, which is the volume pve/root. The node has the stub packages of release `v1`.
 */
import { createHash } from 'node:crypto';
import { cp, mkdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../../command.ts';
import { getHostAddress } from '../../hosts/network.ts';
import { buildOverlayLayer, maskedUnits, proxmoxUnits } from '../../hosts/overlay-layer.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { LabAptRepository } from '../../packages/repository.ts';
import { buildIntoCache } from '../../tools.ts';
import { VmHost } from '../../vm/host.ts';
import { emulatedKernelOptions, installAgent, prepareVmImage, type VmImage } from '../../vm/image.ts';
import { prepareEmulatorTools } from '../../vm/tools.ts';
import { listPackagesWithRealKernel, prepareBootableBase, prepareKernels } from './kernels.ts';

const mib = 1024 * 1024;
const rootMib = 8192;
/** The partition starts at 1 MiB, and LVM's first extent 1 MiB later. */
const rootOffsetMib = 2;

/** The proof does not need these units, and under emulation each would add seconds to every boot. */
const slowUnits = [
  ...['ssh.service', 'ldconfig.service', 'systemd-journal-catalog-update.service', 'lvm2-monitor.service', 'e2scrub_reap.service'],
  ...['e2scrub_all.timer', 'fstrim.timer', 'dpkg-db-backup.timer', 'modprobe@.service', 'systemd-hwdb-update.service'],
  ...['sys-kernel-debug.mount', 'sys-kernel-tracing.mount', 'dev-hugepages.mount', 'dev-mqueue.mount'],
];

const kernelOptions = `${emulatedKernelOptions} net.ifnames=0 systemd.default_device_timeout_sec=900 systemd.default_timeout_start_sec=900`;

const nodeFiles: Readonly<Record<string, string>> = {
  'etc/hostname': 'pve1\n',
  'etc/hosts': `127.0.0.1 localhost\n${getHostAddress(1)} pve1.lab.test pve1\n`,
  'etc/machine-id': `${'7'.repeat(32)}\n`,
  'etc/fstab': '/dev/pve/root / ext4 errors=remount-ro 0 1\n',
  'etc/default/grub': `GRUB_DEFAULT=0\nGRUB_TIMEOUT=0\nGRUB_DISTRIBUTOR="Proxmox VE"\nGRUB_TERMINAL=serial\nGRUB_CMDLINE_LINUX="${kernelOptions}"\n`,
};

/** The files that decide what the disk contains, relative to the lab's folder. */
const sources = ['files', 'hosts/overlay-layer.ts', 'packages', 'vm/agent.pl', 'proofs/real-boots/disk.ts', 'proofs/real-boots/files'];

/** Returns the cached disk. Call this inside the lab's namespaces, after `downloadNodeDiskInputs`. */
export async function prepareNodeDisk(labRun: LabRun, repository: LabAptRepository): Promise<VmImage> {
  const archives = await repository.add(await listPackagesWithRealKernel('v1'));
  const folder = await buildIntoCache('real-boots', [await prepareKernels(), kernelOptions, await hashSources()], async (fresh) => {
    const base = await prepareBootableBase();
    const layer = await buildOverlayLayer(labRun, base, repository, {
      name: 'emulated-node',
      archives,
      chosen: 'proxmox-ve',
      masked: [...maskedUnits, ...slowUnits],
      enabled: proxmoxUnits,
      standIns: ['timedatectl'],
    });
    const root = join(labRun.folder, 'emulated-root');
    await copyMergedLayers([layer, base], root);
    await addNodeFiles(root);
    await writeRootFileSystem(root, join(fresh, 'disk'));
    await rm(root, { recursive: true });
    await installLvmAndGrub(join(fresh, 'disk'), labRun);
  });
  return { disk: join(folder, 'disk') };
}

/** Caches everything that needs the network. */
export async function downloadNodeDiskInputs(): Promise<void> {
  await prepareVmImage();
  await prepareKernels();
}

async function hashSources(): Promise<string> {
  const lab = fileURLToPath(new URL('../..', import.meta.url));
  const hash = createHash('sha256');
  for (const path of (await run(['find', ...sources, '-type', 'f'], { cwd: lab })).trim().split('\n').sort())
    hash.update(path).update(await readFile(join(lab, path)));
  return hash.digest('hex');
}

async function copyMergedLayers(layers: readonly string[], root: string): Promise<void> {
  const merged = `${root}-layers`;
  await mkdir(merged);
  await run(['mount', '-t', 'overlay', '-o', `lowerdir=${layers.join(':')}`, 'overlay', merged]);
  await run(['cp', '-a', merged, root]);
  await run(['umount', merged]);
}

async function addNodeFiles(root: string): Promise<void> {
  await cp(fileURLToPath(new URL('files', import.meta.url)), root, { recursive: true });
  await installAgent(root);
  for (const [path, text] of Object.entries(nodeFiles)) await writeFile(join(root, path), text);
  await run(['chroot', root, 'systemctl', 'enable', 'proxroll-lab-agent.service', 'proxroll-lab-cluster.socket']);
}

/** Writes the file system to where its volume will be, which is much faster than copying it under emulation. */
async function writeRootFileSystem(root: string, disk: string): Promise<void> {
  const { machine, env } = await prepareEmulatorTools('trixie');
  await writeFile(disk, '');
  await truncate(disk, (rootOffsetMib + rootMib) * mib);
  await run([join(machine, 'sbin/sfdisk'), '-q', disk], { env, input: 'label: dos\nstart=1MiB, type=8e, bootable\n' });
  const options = `offset=${rootOffsetMib * mib},assume_storage_prezeroed=1`;
  await run(['mke2fs', '-q', '-F', '-t', 'ext4', '-E', options, '-d', root, disk, `${rootMib}M`]);
}

/** This needs device-mapper, which the lab's machine may not have, so an emulated host does it. */
async function installLvmAndGrub(disk: string, { folder }: LabRun): Promise<void> {
  const devices = ['-drive', `file=${disk},format=raw,if=virtio,cache=unsafe`];
  const host = await VmHost.start({ image: await prepareVmImage(), folder, devices, hasHighPriority: true });
  try {
    await host.run(['vgcreate', '--dataalignment', '1m', 'pve', '/dev/vdb1']);
    await host.run(['lvcreate', '--zero', 'n', '--wipesignatures', 'n', '--size', `${rootMib}m`, '--name', 'root', 'pve']);
    await host.run(['mount', '/dev/pve/root', '/mnt']);
    for (const path of ['/dev', '/proc', '/sys', '/run']) await host.run(['mount', '--bind', path, `/mnt${path}`]);
    await host.run(['chroot', '/mnt', 'grub-install', '--target=i386-pc', '/dev/vdb']);
    await host.run(['chroot', '/mnt', 'update-grub']);
    await host.run(['umount', '--recursive', '/mnt']);
    await host.run(['sync']);
  } finally {
    await host.stop();
  }
}

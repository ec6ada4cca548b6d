/**
 * This file builds disk images without a loop device. Each has an EFI partition and may have a partition for /boot. The kernels
 * on them are fake programs that only print their name.
 */
import { cp, mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseGrubEntries, getSystemdBootEntry } from '../../../src/stages/pve/clients/boot/kernel-trial.ts';
import { run } from '../../command.ts';
import { buildLvmPhysicalVolume } from './lvm.ts';
import type { EmulatorTools } from '../../vm/tools.ts';

export const fakeKernelReleases = { before: '6.14.11-4-pve', fresh: '6.17.4-2-pve' } as const;

/** The file system that holds `/boot`. */
export type GrubLayout = 'ext4' | 'FAT' | 'ext4 on LVM' | 'btrfs';
export const grubLayouts: readonly GrubLayout[] = ['ext4', 'FAT', 'ext4 on LVM', 'btrfs'];

const mib = 1024 * 1024;
const partitionBytes = 64 * mib;
/** mkfs.btrfs cannot create a smaller file system. */
const bootPartitionBytes = 192 * mib;

/** Builds a disk on which GRUB defaults to the old kernel and is set to boot the new kernel once. Returns its path. */
export async function buildGrubDisk(folder: string, layout: GrubLayout, tools: EmulatorTools): Promise<string> {
  const boot = join(folder, 'boot');
  await mkdir(join(boot, 'grub'), { recursive: true });
  const menu = formatGrubMenu();
  await writeFile(join(boot, 'grub/grub.cfg'), menu);
  const environment = join(boot, 'grub/grubenv');
  const editenv = join(tools.machine, 'usr/bin/grub-editenv');
  await run([editenv, environment, 'create'], { env: tools.env });
  // This does the same as grub-reboot, using the menu entry that proxroll would find.
  const entry = parseGrubEntries(menu, { host: 'lab', command: 'cat' }).get(fakeKernelReleases.fresh) ?? '';
  await run([editenv, environment, 'set', `next_entry=${entry}`], { env: tools.env });
  const early = `search --no-floppy --label LABBOOT --set=root\nset prefix=($root)/grub\nconfigfile $prefix/grub.cfg\n`;
  const modules = 'part_gpt ext2 fat btrfs lvm diskfilter search search_label configfile loadenv test minicmd';
  const loader = await buildGrubImage(folder, 'loader.efi', early, modules, tools);
  const esp = await buildEfiPartition(folder, [[loader, 'EFI/BOOT/BOOTX64.EFI']], tools);
  return assembleDiskImage(folder, esp, await buildBootFileSystem(folder, boot, layout, tools), tools);
}

/**
 * Builds a disk for the systemd-boot case and returns its path.
 *
 * @param role A `setter` disk acts as the running system and sets the one-time entry. A `loader` disk has systemd-boot as
 * proxmox-boot-tool installs it.
 */
export async function buildSystemdBootDisk(folder: string, role: 'setter' | 'loader', tools: EmulatorTools): Promise<string> {
  const file = async (name: string, text: string): Promise<string> => {
    await writeFile(join(folder, name), text);
    return join(folder, name);
  };
  if (role === 'setter') {
    const variable = 'LoaderEntryOneShot -guid 4a67b082-0a4c-41cf-b6c7-440b29bb8c4f -nv -bs -rt';
    const script = `setvar ${variable} =L"${getSystemdBootEntry(fakeKernelReleases.fresh)}" =0x0000\r\necho LAB: set\r\nreset -s\r\n`;
    return assembleDiskImage(
      folder,
      await buildEfiPartition(folder, [[await file('startup.nsh', script), 'startup.nsh']], tools),
      undefined,
      tools,
    );
  }
  const entries = await Promise.all(
    Object.values(fakeKernelReleases).map(async (kernel): Promise<readonly (readonly [string, string])[]> => {
      const program = await buildGrubImage(folder, `${kernel}.efi`, formatFakeKernelScript(kernel), 'minicmd', tools);
      const text = `title Proxmox Virtual Environment\nversion ${kernel}\nefi /EFI/proxmox/${kernel}.efi\n`;
      return [
        [program, `EFI/proxmox/${kernel}.efi`],
        [await file(`${kernel}.conf`, text), `loader/entries/${getSystemdBootEntry(kernel)}`],
      ];
    }),
  );
  const pinned = await file('loader.conf', `timeout 3\ndefault ${getSystemdBootEntry(fakeKernelReleases.before)}\n`);
  const loader = join(tools.loaders, 'usr/lib/systemd/boot/efi/systemd-bootx64.efi');
  const esp = await buildEfiPartition(folder, [[loader, 'EFI/BOOT/BOOTX64.EFI'], [pinned, 'loader/loader.conf'], ...entries.flat()], tools);
  return assembleDiskImage(folder, esp, undefined, tools);
}

/** Returns the GRUB script of a fake kernel. The new kernel hangs, and the old one shuts the machine down. */
function formatFakeKernelScript(kernel: string): string {
  return `serial --unit=0\nterminal_output serial\necho "LAB: ${kernel} boots"\n${kernel === fakeKernelReleases.fresh ? 'sleep 3600' : 'halt'}\n`;
}

/** Returns the parts of `update-grub`'s output that decide which kernel boots. */
function formatGrubMenu(): string {
  const entry = (kernel: string) =>
    `\tmenuentry 'Proxmox VE GNU/Linux, with Linux ${kernel}' --class os $menuentry_id_option 'gnulinux-${kernel}-advanced-1a2b' {\n${formatFakeKernelScript(kernel)}\t}\n`;
  return `menuentry_id_option="--id"
export menuentry_id_option
serial --unit=0
terminal_output serial
if [ -s $prefix/grubenv ]; then
  load_env
fi
if [ "\${next_entry}" ] ; then
   set default="\${next_entry}"
   set next_entry=
   save_env next_entry
   set boot_once=true
else
   set default="gnulinux-advanced-1a2b>gnulinux-${fakeKernelReleases.before}-advanced-1a2b"
fi
set timeout=0
submenu 'Advanced options for Proxmox VE GNU/Linux' $menuentry_id_option 'gnulinux-advanced-1a2b' {
${entry(fakeKernelReleases.fresh)}${entry(fakeKernelReleases.before)}}
`;
}

export async function buildGrubImage(folder: string, name: string, config: string, modules: string, tools: EmulatorTools): Promise<string> {
  const file = join(folder, name);
  await writeFile(`${file}.cfg`, config);
  const from = join(tools.loaders, 'usr/lib/grub/x86_64-efi');
  const argv = ['-d', from, '-O', 'x86_64-efi', '-p', '/none', '-c', `${file}.cfg`, '-o', file] as const;
  const all = ['normal', 'echo', 'sleep', 'halt', 'serial', 'terminal', ...modules.split(' ')];
  await run([join(tools.machine, 'usr/bin/grub-mkimage'), ...argv, ...all], { env: tools.env });
  return file;
}

export async function buildEfiPartition(
  folder: string,
  files: readonly (readonly [from: string, to: string])[],
  tools: EmulatorTools,
): Promise<string> {
  const esp = join(folder, 'esp.img');
  await createFatImage(esp, 'LABESP', partitionBytes, tools);
  await copyIntoFatImage(esp, files, tools);
  return esp;
}

async function createFatImage(file: string, label: string, bytes: number, tools: EmulatorTools): Promise<void> {
  await createSparseFile(file, bytes);
  await run([join(tools.machine, 'sbin/mkfs.fat'), '-F', '32', '-n', label, file], { env: tools.env });
}

async function copyIntoFatImage(
  image: string,
  files: readonly (readonly [from: string, to: string])[],
  { machine, env }: EmulatorTools,
): Promise<void> {
  const folders = files.flatMap(([, to]) =>
    to
      .split('/')
      .slice(0, -1)
      .map((_, position, parts) => parts.slice(0, position + 1).join('/')),
  );
  for (const made of new Set(folders)) await run([join(machine, 'usr/bin/mmd'), '-i', image, `::/${made}`], { env });
  for (const [from, to] of files) await run([join(machine, 'usr/bin/mcopy'), '-i', image, from, `::/${to}`], { env });
}

async function buildBootFileSystem(folder: string, boot: string, layout: GrubLayout, tools: EmulatorTools): Promise<string> {
  const image = join(folder, 'second.img');
  switch (layout) {
    case 'FAT':
      await createFatImage(image, 'LABBOOT', bootPartitionBytes, tools);
      await copyIntoFatImage(
        image,
        ['grub/grub.cfg', 'grub/grubenv'].map((name) => [join(boot, name), name] as const),
        tools,
      );
      return image;
    case 'btrfs':
      await createSparseFile(image, bootPartitionBytes);
      await run([join(tools.machine, 'sbin/mkfs.btrfs'), '-q', '-L', 'LABBOOT', '--rootdir', boot, image], { env: tools.env });
      return image;
    case 'ext4':
    case 'ext4 on LVM':
      await createSparseFile(image, partitionBytes);
      await run(['mke2fs', '-q', '-t', 'ext4', '-L', 'LABBOOT', '-d', boot, image]);
      if (layout === 'ext4 on LVM') await writeFile(image, buildLvmPhysicalVolume(await readFile(image)));
      return image;
    default:
      return layout satisfies never;
  }
}

async function createSparseFile(file: string, bytes: number): Promise<void> {
  const handle = await open(file, 'w');
  await handle.truncate(bytes);
  await handle.close();
}

/** Builds a partitioned disk from the EFI partition and an optional partition for /boot. */
export async function assembleDiskImage(folder: string, esp: string, second: string | undefined, tools: EmulatorTools): Promise<string> {
  const disk = join(folder, 'disk.img');
  await createSparseFile(disk, mib + partitionBytes + bootPartitionBytes + mib);
  const table = [
    `start=2048,size=${partitionBytes / 512},type=U`,
    `start=${(mib + partitionBytes) / 512},size=${bootPartitionBytes / 512},type=L`,
  ];
  await run([join(tools.machine, 'sbin/sfdisk'), '-q', disk], { env: tools.env, input: `label: gpt\n${table.join('\n')}\n` });
  const handle = await open(disk, 'r+');
  await handle.write(await readFile(esp), 0, undefined, mib);
  if (second !== undefined) await handle.write(await readFile(second), 0, undefined, mib + partitionBytes);
  await handle.close();
  return disk;
}

/** Copies the firmware's default EFI variables for one machine and returns the path of the copy. */
export async function createEfiVariablesFile(folder: string, { machine }: EmulatorTools): Promise<string> {
  const file = join(folder, 'variables.fd');
  await cp(join(machine, 'usr/share/OVMF/OVMF_VARS_4M.fd'), file);
  return file;
}

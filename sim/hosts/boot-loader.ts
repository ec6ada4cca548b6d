/** The boot loader of a simulated host: its persistent state and its choice of kernel. */
import { listLoadableKernels, nextBootPinPath, syncEfiPartitions } from './efi-partitions.ts';
import { compareKernelsNaturally, type SimNode } from './node.ts';

/** Returns the bytes of an EFI variable as efivarfs shows them, attributes first, or `undefined` if it does not exist. */
export function readEfiVariable(node: SimNode, name: string): readonly number[] | undefined {
  if (node.loader !== 'systemd-boot') return undefined;
  // These are the feature flags of systemd-boot 252, which include one-shot entries.
  if (name === 'LoaderFeatures') return [6, 0, 0, 0, 0x7f, 0, 0, 0, 0, 0, 0, 0];
  if (name === 'LoaderEntryOneShot' && node.onceEntry !== undefined) return [7, 0, 0, 0, ...Buffer.from(`${node.onceEntry}\0`, 'utf16le')];
  return undefined;
}

/** Returns the kernel that the loader starts. The loader clears a one-time entry first, if it can write to the device that stores it. */
export function selectBootKernel(node: SimNode): string {
  const once = listLoadableKernels(node).find((kernel) => getBootEntryName(node, kernel) === node.onceEntry);
  if (node.loader === 'systemd-boot' || /^\/dev\/(?:sd|nvme)/.test(node.grubOn)) node.onceEntry = undefined;
  return once ?? node.nextKernel;
}

/** Writes the pins into the loader's configuration, as proxmox-boot-tool does. The pin for the next boot goes first. */
export function applyKernelPins(node: SimNode): void {
  const isGrub = node.spec.esps === undefined || node.loader === 'grub';
  node.defaultKernel = node.files.get(nextBootPinPath) ?? node.pinnedKernel ?? (isGrub ? node.spec.grubDefault : undefined);
  syncEfiPartitions(node);
}

/** Simulates proxmox-boot-cleanup.service, which runs only if the boot succeeds. */
export function removeNextBootPin(node: SimNode): void {
  if (node.files.delete(nextBootPinPath)) applyKernelPins(node);
}

/** Returns the name of a kernel's entry in the boot loader. */
function getBootEntryName(node: SimNode, kernel: string): string {
  if (node.loader === 'systemd-boot') return `proxmox-${kernel}.conf`;
  return `gnulinux-advanced-${rootId}>gnulinux-${kernel}-advanced-${rootId}`;
}

const rootId = '5c9d0a4e-9d0b-4f7e-8a55-1f6f3c0f7a21';

/** Returns the parts of `/boot/grub/grub.cfg` that proxroll reads, as `update-grub` writes them. */
export function formatGrubConfig(node: SimNode): string | undefined {
  if (node.loader !== 'grub') return undefined;
  const title = 'Proxmox VE GNU/Linux';
  const entry = (indent: string, name: string, id: string, kernel: string) =>
    `${indent}menuentry '${name}' --class proxmox --class gnu-linux --class gnu --class os $menuentry_id_option '${id}' {\n${indent}\tlinux\t/boot/vmlinuz-${kernel} root=/dev/mapper/pve-root ro  quiet\n${indent}\tinitrd\t/boot/initrd.img-${kernel}\n${indent}}\n`;
  const kernels = [...node.kernels].sort((a, b) => compareKernelsNaturally(b, a));
  return [
    'if [ -s $prefix/grubenv ]; then\n  set have_grubenv=true\n  load_env\nfi\n',
    'if [ "${next_entry}" ] ; then\n   set default="${next_entry}"\n   set next_entry=\n   save_env next_entry\n   set boot_once=true\nelse\n',
    `   set default="${node.defaultKernel === undefined ? '0' : getBootEntryName(node, node.defaultKernel)}"\nfi\n`,
    entry('', title, `gnulinux-simple-${rootId}`, kernels[0] ?? node.runningKernel),
    `submenu 'Advanced options for ${title}' $menuentry_id_option 'gnulinux-advanced-${rootId}' {\n`,
    ...kernels.map((kernel) => entry('\t', `${title}, with Linux ${kernel}`, `gnulinux-${kernel}-advanced-${rootId}`, kernel)),
    '}\n',
  ].join('');
}

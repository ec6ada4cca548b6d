/** Simulates `proxmox-boot-tool` with `kernel list`, `kernel pin`, `kernel unpin`, `status` and `refresh`. */
import { applyKernelPins } from '../../hosts/boot-loader.ts';
import { listAutomaticKernels, listLoadableKernels, nextBootPinPath } from '../../hosts/efi-partitions.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateProxmoxBootTool(process: SimProcess): number {
  const { argv, node } = process;
  const managed = node.spec.esps !== undefined;
  switch (argv[1]) {
    case 'kernel':
      return runKernelSubcommand(process, managed);
    case 'refresh':
      // The tool does not prompt without a terminal, and its hooks do nothing without EFI partitions.
      if (managed) applyKernelPins(node);
      process.out("Running hook script 'proxmox-auto-removal'..", "Running hook script 'zz-proxmox-boot'..");
      return 0;
    case 'status':
      return managed ? printStatus(process) : process.fail(2, 'E: /etc/kernel/proxmox-boot-uuids does not exist.');
    default:
      return process.fail(1, 'E: unknown command');
  }
}

function runKernelSubcommand(process: SimProcess, managed: boolean): number {
  const { argv, node } = process;
  if (argv[2] === 'list') {
    const manual = node.files.get('/etc/kernel/proxmox-boot-manual-kernels')?.trim() ?? 'None.';
    process.out('Manually selected kernels:', manual, '', 'Automatically selected kernels:', ...listAutomaticKernels(node));
    if (node.pinnedKernel !== undefined) process.out('', 'Pinned kernel:', node.pinnedKernel);
    const nextBootPin = node.files.get(nextBootPinPath);
    if (nextBootPin !== undefined) process.out('', 'Kernel pinned on next-boot:', nextBootPin);
    return 0;
  }
  if (argv[2] === 'pin') return pinKernel(process, managed);
  if (argv[2] !== 'unpin') return process.fail(1, 'E: unknown command');
  node.files.delete(nextBootPinPath);
  node.pinnedKernel = undefined;
  process.out('Removed /etc/kernel/next-boot-pin.', 'Removed /etc/kernel/proxmox-boot-pin.');
  if (!managed) {
    applyKernelPins(node);
    process.out('Reset default grub entry and running update-grub.');
  }
  return 0;
}

/** With EFI partitions, neither kind of pin has any effect before a refresh. The tool offers one only on a terminal. */
function pinKernel(process: SimProcess, managed: boolean): number {
  const { argv, node } = process;
  const version = argv[3] ?? '';
  if (!node.kernels.includes(version)) return process.fail(1, `E: no kernel image found in /boot for '${version}', not setting default.`);
  const isForNextBoot = argv[4] === '--next-boot';
  if (isForNextBoot) node.files.set(nextBootPinPath, version);
  else {
    node.pinnedKernel = version;
    node.pinnedAtMs = process.world.timers.now() + node.clockOffsetMs;
  }
  const file = isForNextBoot ? nextBootPinPath : '/etc/kernel/proxmox-boot-pin';
  if (managed) process.out(`Set kernel '${version}' in ${file}. Use the 'refresh' command to update the ESPs.`);
  else {
    applyKernelPins(node);
    process.out(`Setting '${node.nextKernel}' as grub default entry and running update-grub.`);
  }
  if (isForNextBoot) process.out('Pinned for next boot only.');
  return 0;
}

function printStatus(process: SimProcess): number {
  const { node } = process;
  process.out(
    "Re-executing '/usr/sbin/proxmox-boot-tool' in new private mount namespace..",
    `System currently booted with ${node.loader === 'grub' ? 'legacy bios' : 'uefi'}`,
  );
  const versions = listLoadableKernels(node);
  for (const [index, uuid] of (node.spec.esps ?? []).entries()) {
    const stale = node.spec.staleEsp === true && index > 0;
    const present = stale ? versions.filter((version) => version === node.runningKernel) : versions;
    process.out(`${uuid} is configured with: ${node.loader === 'grub' ? 'grub' : 'uefi'} (versions: ${present.join(', ')})`);
  }
  return 0;
}

/** Simulates `bootPartitionSpaceScript`, with clusters of 4 KiB. */
export function printBootPartitionSpace(process: SimProcess): number {
  const { esps = [], espFreeMib = 700, kernelMib = 100 } = process.node.spec;
  const usedClusters = 76_800;
  for (const share of [0.25, 0.75]) process.out(`kernel file ${Math.round(kernelMib * share * 2 ** 20)}`);
  for (const uuid of esps)
    process.out(
      '      4096 bytes per cluster',
      `/dev/disk/by-uuid/${uuid}: 21 files, ${usedClusters}/${usedClusters + Math.floor(espFreeMib * 256)} clusters`,
    );
  process.out('end');
  return 0;
}

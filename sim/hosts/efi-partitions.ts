/** The kernels that proxmox-boot-tool keeps on a host's EFI partitions. Source: `src/proxmox-boot/functions` of proxmox-kernel-helper 8.1. */
import { compareKernelsNaturally, defaultKernelByPveMajor, type SimNode } from './node.ts';

/** The partitions are not mounted, so no command reads this entry of the host's files. It has one kernel on each line. */
const contentsPath = '/EFI/proxmox';

export const nextBootPinPath = '/etc/kernel/next-boot-pin';

type KernelState = Pick<SimNode, 'kernels' | 'runningKernel'>;

/** Lists the kernels that the tool selects by itself: the running one, the two newest, and the newest of the previous series. */
export function listAutomaticKernels({ kernels, runningKernel }: KernelState): readonly string[] {
  const all = kernels.filter((kernel) => kernel.endsWith('-pve')).sort(compareKernelsNaturally);
  const getSeries = (kernel = '') => kernel.split('.', 2).join('.');
  const ofOlderSeries = all.filter((kernel) => getSeries(kernel) !== getSeries(all.at(-1)));
  return filterInstalled(kernels, [runningKernel, ...all.slice(-2), ofOlderSeries.at(-1)]);
}

/**
 * Copies the selected kernels to the partitions and deletes the others there. That happens at a refresh, and when a kernel comes or goes.
 *
 * @param installing The kernel whose installation has caused this, which is copied too.
 */
export function syncEfiPartitions(node: SimNode, installing?: string): void {
  if (node.spec.esps === undefined) return;
  const manual = node.files.get('/etc/kernel/proxmox-boot-manual-kernels')?.split('\n') ?? [];
  const selected = [...listAutomaticKernels(node), ...manual, node.pinnedKernel, node.files.get(nextBootPinPath), installing];
  node.files.set(contentsPath, filterInstalled(node.kernels, selected).join('\n'));
}

/** Lists the kernels that the boot loader can start. Without managed partitions, GRUB reads them from `/boot`. */
export function listLoadableKernels(node: SimNode): readonly string[] {
  const { spec } = node;
  if (spec.esps === undefined) return node.kernels;
  const runningKernel = spec.kernel ?? defaultKernelByPveMajor[spec.pve ?? 9];
  const copied =
    node.files.get(contentsPath)?.split('\n') ?? listAutomaticKernels({ runningKernel, kernels: [runningKernel, ...(spec.kernels ?? [])] });
  // The loader's default is only ever written together with its kernel.
  return filterInstalled(node.kernels, [...copied, node.defaultKernel]);
}

function filterInstalled(installed: readonly string[], wanted: readonly (string | undefined)[]): readonly string[] {
  return installed.filter((kernel) => wanted.includes(kernel)).sort(compareKernelsNaturally);
}

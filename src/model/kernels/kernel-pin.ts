/** Finds out whether a pin keeps a node on an old kernel. Such a node gets no kernel fixes, however often it is patched or rebooted. */
import { compareVersions } from '../packages/version.ts';
import { formatDays } from '../text/format.ts';
import type { Age } from '../time/age.ts';
import type { HostFacts } from '../cluster/node.ts';
import { findNewestProxmoxKernel } from './kernel-waits.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

export interface OutdatedKernelPin {
  readonly kernel: string;
  /** The kernel that would boot without the pin. */
  readonly newest: string;
  /** How long the pin has been set. If the age is uncertain, the pin may be older. */
  readonly age?: Age;
  /** True if `proxroll rollback` has set the pin. */
  readonly isRollback?: true;
}

/** @param pendingKernels - The releases of kernels that are about to be installed. */
export function findOutdatedKernelPin(
  { kernel, kernelPinAge }: Pick<HostFacts, 'kernel' | 'kernelPinAge'>,
  pendingKernels: readonly string[] = [],
): OutdatedKernelPin | undefined {
  if (!kernel.known || !kernel.value.pinned) return undefined;
  const { expected, installed, rollbackPin } = kernel.value;
  const newest = findNewestProxmoxKernel([...installed, ...pendingKernels]);
  if (newest === undefined || compareVersions(newest, expected) <= 0) return undefined;
  return {
    kernel: expected,
    newest,
    ...(kernelPinAge === undefined ? {} : { age: kernelPinAge }),
    ...(rollbackPin === undefined ? {} : { isRollback: true }),
  };
}

/** Returns a phrase such as `pinned to kernel 6.14.11-4-pve for 41 days, so it does not boot 6.17.4-2-pve`. */
export function describeKernelPin({ kernel, newest, age }: OutdatedKernelPin): string {
  return `pinned to kernel ${kernel}${age === undefined ? '' : ` ${formatKernelPinAge(age)}`}, so it does not boot ${newest}`;
}

export function formatKernelPinAge({ ms, isCertain }: Age): string {
  if (isCertain) return `for ${formatDays(ms)}`;
  return ms < 86_400_000 ? 'for an unknown time' : `for at least ${formatDays(ms)}`;
}

export function formatUnpinAdvice(node: string, { isRollback, newest }: OutdatedKernelPin): RichText {
  if (isRollback === true)
    return rich`proxroll rollback has set this pin, and the run that installs a kernel after ${newest} lifts it; if that kernel is fine after all, lift its rejection and run on ${node}: ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}`;
  return rich`when the newer kernel is safe, reset GRUB_DEFAULT if you have set it, and run on ${node}: ${cmd`proxmox-boot-tool kernel unpin && proxmox-boot-tool refresh`}`;
}

/** Whether a node boots a kernel for the first time, and whether its boot loader can take it for that boot only. Pure. */
import type { KernelTrial, HostFacts } from '../../../model/cluster/node.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { findNewKernel } from './reboot-reasons.ts';

export type KernelTrialForecast =
  | { readonly kind: 'trial'; readonly trial: KernelTrial }
  /** `pinned`: a person has chosen, and wants nothing else. `lacks`: the package with which it could be tried. */
  | { readonly kind: 'no-trial'; readonly kernel: string; readonly why: string; readonly pinned: boolean; readonly lacks?: string };

/** @param set what will be installed before the reboot; empty once it is @returns nothing where no new kernel is booted, or nobody has asked the loader */
export function forecastKernelTrial(facts: HostFacts, set: PackageSet): KernelTrialForecast | undefined {
  const { kernel, bootOnce } = facts;
  const next = findNewKernel(facts, set);
  if (next === undefined || bootOnce === undefined || !kernel.known) return undefined;
  const no = (why: string, pinned = false): KernelTrialForecast => ({ kind: 'no-trial', kernel: next, why, pinned });
  const { running, installed, pinned } = kernel.value;
  if (pinned) return no('it is pinned', true);
  if (!bootOnce.known) return no(bootOnce.why);
  if (!bootOnce.value.can) {
    const { why, lacks } = bootOnce.value;
    return { ...no(why), ...(lacks === undefined ? {} : { lacks }) };
  }
  if (!installed.includes(running)) return no(`kernel ${running}, which runs, is not installed any more`);
  return { kind: 'trial', trial: { by: bootOnce.value.by, kernel: next, before: running } };
}

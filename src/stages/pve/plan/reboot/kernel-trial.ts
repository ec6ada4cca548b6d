/** Predicts whether a node will boot a new kernel and whether its boot loader can select that kernel for a single boot. */
import type { KernelTrialBoot, HostFacts } from '../../../../model/cluster/node.ts';
import type { PackageSet } from '../../../../model/packages/package-set.ts';
import { getKernelSeries } from '../../../../model/kernels/kernel-waits.ts';
import type { RunConfig } from '../../../../config/run-config.ts';
import { findNewKernel } from './reboot-reasons.ts';

export type KernelTrialBootPrediction =
  | { readonly kind: 'trial'; readonly trial: KernelTrialBoot }
  /**
   * A new kernel will boot, but without a one-time trial boot. `pinned` is true if the administrator has pinned a kernel. `lacks` names the
   * missing package that would make a trial boot possible.
   */
  | { readonly kind: 'no-trial'; readonly kernel: string; readonly why: string; readonly pinned: boolean; readonly lacks?: string };

/**
 * Predicts whether the node's new kernel can be tried for a single boot before it becomes the default.
 *
 * @param set The packages that will be installed before the reboot. The set is empty after the upgrade.
 * @returns `undefined` if no new kernel will boot or the boot loader was not queried.
 */
export function predictKernelTrialBoot(facts: HostFacts, set: PackageSet): KernelTrialBootPrediction | undefined {
  const { kernel, bootOnce } = facts;
  const next = findNewKernel(facts, set);
  if (next === undefined || bootOnce === undefined || !kernel.known) return undefined;
  const noTrial = (why: string, pinned = false): KernelTrialBootPrediction => ({ kind: 'no-trial', kernel: next, why, pinned });
  const { running, installed, pinned } = kernel.value;
  if (pinned) return noTrial('it is pinned', true);
  if (!bootOnce.known) return noTrial(bootOnce.why);
  if (!bootOnce.value.can) {
    const { why, lacks } = bootOnce.value;
    return { ...noTrial(why), ...(lacks === undefined ? {} : { lacks }) };
  }
  if (!installed.includes(running)) return noTrial(`the running kernel ${running} is no longer installed`);
  return { kind: 'trial', trial: { by: bootOnce.value.by, kernel: next, before: running } };
}

export type KernelBootMode = Exclude<RunConfig['new_kernel'], 'try-new-series'>;

/** Decides what `new_kernel` means for one kernel. A new series is the change that can rename a network interface or lose a driver. */
export function decideKernelBootMode(setting: RunConfig['new_kernel'], forecast: KernelTrialBootPrediction): KernelBootMode {
  if (setting !== 'try-new-series') return setting;
  return forecast.kind === 'trial' && getKernelSeries(forecast.trial.kernel) !== getKernelSeries(forecast.trial.before) ? 'try' : 'boot';
}

/**
 * Decides whether a machine changes to a new kernel series. Many serious regressions came with such a change, so the timer stays on the old
 * series for a while, and an operator's run does not.
 */
import {
  defaultKernelPackages,
  findNewestProxmoxKernel,
  getKernelSeries,
  listPendingKernels,
  type KernelWaitPolicy,
} from '../../model/kernels/kernel-waits.ts';
import type { PackageChange, WithheldVersion } from '../../model/packages/package-set.ts';
import { compareVersions } from '../../model/packages/version.ts';
import type { KernelSeriesChange } from '../../model/packages/kernel-series-change.ts';

const dayMs = 86_400_000;

type SeriesPair = Pick<KernelSeriesChange, 'from' | 'to'>;

/**
 * Finds the series that an update of `proxmox-default-kernel` brings, through a package such as `proxmox-kernel-7.0`. An administrator who
 * has installed that series or a later one has already decided.
 *
 * @param installed - The releases of the installed kernels.
 */
export function findNewKernelSeries(changes: readonly PackageChange[], installed: readonly string[]): SeriesPair | undefined {
  const isPending = (wanted: string) => changes.some(({ name }) => name === wanted);
  if (!isPending('proxmox-default-kernel')) return undefined;
  const [current, next] = [findNewestProxmoxKernel(installed), findNewestProxmoxKernel(listPendingKernels(changes))];
  if (current === undefined || next === undefined) return undefined;
  const [from, to] = [getKernelSeries(current), getKernelSeries(next)];
  return compareVersions(to, from) > 0 && isPending(`proxmox-kernel-${to}`) ? { from, to } : undefined;
}

/** @param ageMs - The time since proxroll first saw the new series. */
export function decideKernelSeries(series: SeriesPair, ageMs: number, waitDays: number, policy: KernelWaitPolicy): KernelSeriesChange {
  const remainingDays = Math.max(0, Math.ceil(waitDays - (ageMs + (policy.aheadMs ?? 0)) / dayMs));
  const decision = policy.decided?.series?.[series.to] ?? (policy.waitsForSeries === true && remainingDays > 0 ? 'wait' : 'take');
  return { ...series, remainingDays, decision };
}

/** Lists what keeps a machine on its series. That series still gets its updates. */
export function listSeriesPins(change: KernelSeriesChange | undefined, changes: readonly PackageChange[]): readonly WithheldVersion[] {
  if (change?.decision !== 'wait') return [];
  return listPinsAgainstSeries(change.to, changes, { cause: 'kernel-series', reason: `the timer stays on kernel series ${change.from}` });
}

/**
 * Withholds a whole series. The default packages are withheld too, because apt would report them as kept back. That alone would not do, as
 * the repository may have several versions of them that depend on the series.
 */
export function listPinsAgainstSeries(
  series: string,
  changes: readonly PackageChange[],
  explanation: Pick<WithheldVersion, 'cause' | 'reason'>,
): readonly WithheldVersion[] {
  const defaults = changes.filter(({ name }) => defaultKernelPackages.includes(name));
  return [
    { package: `proxmox-kernel-${series}`, version: '*', ...explanation },
    ...defaults.map(({ name, to }) => ({ package: name, version: to, ...explanation })),
  ];
}

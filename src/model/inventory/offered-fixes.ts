/** Lists the security fixes among a machine's pending updates. */
import { getKernelImageRelease } from '../cves/source-updates.ts';
import { isProxmoxKernelPackage, stripArchitecture } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import { getKernelSeriesPackage } from '../rejected-versions/rejection.ts';
import type { PendingUpdate, SeenFix, UpdateReading } from './inventory.ts';

/** A Proxmox kernel goes by the package of its series, because each version has a package of its own. */
export function getFixName(packageName: string): string {
  return (packageName.startsWith('proxmox-kernel-') ? getKernelSeriesPackage(packageName) : undefined) ?? stripArchitecture(packageName);
}

/** Headers and the package that chooses the series count as security updates only so that they are installed with the kernel. */
export function canCarryFix(name: string): boolean {
  return !isProxmoxKernelPackage(name) || /-kernel-\d/.test(name);
}

/** A new package replaces no vulnerable code, unless it is a kernel of a series that the machine has. */
export function listOfferedFixes({ updates, keptBackFixes = [], marksNoFixes, readAtMs }: UpdateReading): readonly SeenFix[] {
  const newSeries = new Set(updates.flatMap(({ name, from }) => (from === undefined && getKernelSeriesPackage(name) === name ? name : [])));
  const replacesOlderCode = ({ name, from, to }: Pick<PendingUpdate, 'name' | 'from' | 'to'>): boolean =>
    from === undefined ? getKernelImageRelease(name) !== undefined && !newSeries.has(getFixName(name)) : compareVersions(to, from) > 0;
  return [
    ...updates.filter((update) => update.class === 'security' || marksNoFixes === true),
    ...keptBackFixes.map((fix) => ({ ...fix, firstSeenAtMs: readAtMs })),
  ]
    .filter((update) => canCarryFix(update.name) && replacesOlderCode(update))
    .map(({ name, to, firstSeenAtMs }) => ({ name: getFixName(name), version: to, firstSeenAtMs }));
}

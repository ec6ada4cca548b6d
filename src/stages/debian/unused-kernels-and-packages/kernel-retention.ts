/**
 * Decides which of the packages that apt calls unused may be removed. Every kernel that the machine may still boot keeps all its packages.
 */
import type { KernelFacts } from '../../../model/cluster/node.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { findForbiddenPackageRemovals } from '../../../model/packages/allowed-removals.ts';
import { compareVersions } from '../../../model/packages/version.ts';

export interface KernelInventory extends Pick<KernelFacts, 'running' | 'expected' | 'installed'> {
  /** The kernels that an administrator has pinned, added to proxmox-boot-tool, or chosen in GRUB. */
  readonly selected: readonly string[];
  /** The installed kernels that are rejected. Such a kernel is no fallback. */
  readonly rejected?: readonly string[];
}

export interface KernelRetentionCriteria {
  readonly scope: 'kernels' | 'autoremove';
  /** The machine's kernels. If they are unknown, this is `undefined` and all kernel packages are kept. */
  readonly kernels: KernelInventory | undefined;
  /** This kernel was running before the run rebooted the machine. */
  readonly kernelBefore: string | undefined;
  /** Damaged guests last worked on these kernels. */
  readonly waysBack?: readonly string[];
  /** These packages own a running program or service, which apt does not take into account. */
  readonly packagesInUse: readonly string[];
}

/** Simulates removals with apt, without changing anything. */
export interface AptRemovalSimulator {
  /** Simulates `apt-get autoremove` as if these packages were needed. */
  autoremove(kept: readonly string[]): Promise<PackageSet>;
  remove(names: readonly string[]): Promise<PackageSet>;
}

export interface PackageCleanUpPlan {
  readonly removes: readonly string[];
  /** The packages that apt considers unused but that are protected from removal. */
  readonly keeps: readonly string[];
}

/**
 * Decides which unused packages to remove and which to keep.
 *
 * @param unused - The packages that `apt-get autoremove` would remove.
 */
export async function planPackageCleanUp(
  unused: readonly string[],
  input: KernelRetentionCriteria,
  apt: AptRemovalSimulator,
): Promise<PackageCleanUpPlan> {
  const candidates = input.scope === 'kernels' ? unused.filter(isKernelPackage) : unused;
  const allBut = (names: readonly string[]) => candidates.filter((name) => !names.includes(name));
  let removes = candidates;
  // A kept package may depend on a kernel, whose headers must then be kept too.
  for (
    let allowed = listRemovablePackages(removes, input);
    allowed.length < removes.length;
    allowed = listRemovablePackages(removes, input)
  ) {
    const { removals } = await apt.autoremove(allBut(allowed));
    removes = allowed.filter((name) => removals.includes(name));
  }
  if (removes.length > 0 && !removesOnlyGivenPackages(await apt.remove(removes), removes)) return { removes: [], keeps: candidates };
  return { removes, keeps: allBut(removes) };
}

/** Returns whether apt would remove exactly these packages and change nothing else. */
export function removesOnlyGivenPackages({ changes, removals }: PackageSet, names: readonly string[]): boolean {
  return changes.length === 0 && removals.length === names.length && removals.every((name) => names.includes(name));
}

export function isKernelPackage(name: string): boolean {
  return parseKernelVersion(name) !== undefined;
}

function listRemovablePackages(
  names: readonly string[],
  { kernels, kernelBefore, waysBack = [], packagesInUse }: KernelRetentionCriteria,
): readonly string[] {
  const essential = findForbiddenPackageRemovals({ changes: [], removals: names, keptBack: [] }, undefined);
  const staying = kernels && [...listRetainedKernels(kernels, kernelBefore, names), ...waysBack];
  return names.filter((name) => {
    if (essential.includes(name) || packagesInUse.includes(stripArchitecture(name))) return false;
    const version = parseKernelVersion(name);
    return version === undefined || (staying !== undefined && !staying.some((kernel) => belongsTo(version, kernel)));
  });
}

/** Lists the protected kernels, and all other kernels whose image apt does not want to remove. */
function listRetainedKernels(kernels: KernelInventory, kernelBefore: string | undefined, unused: readonly string[]): readonly string[] {
  const { running, expected, installed, selected, rejected = [] } = kernels;
  const fallback = installed
    .filter((kernel) => compareVersions(kernel, running) < 0 && !rejected.includes(kernel))
    .sort((a, b) => compareVersions(b, a))
    .slice(0, 1);
  const unusedImages = unused.filter((name) => /^(?:proxmox-kernel|pve-kernel|linux-image)-/.test(name)).map(parseKernelVersion);
  const others = installed.filter((kernel) => !unusedImages.includes(kernel));
  return [running, expected, kernelBefore ?? running, ...selected, ...fallback, ...others];
}

/** Returns `6.14.8-2-pve` for `proxmox-kernel-6.14.8-2-pve-signed`, and the series `6.14` for `proxmox-headers-6.14`. */
function parseKernelVersion(name: string): string | undefined {
  return /^(?:proxmox|pve|linux)-[a-z-]+-(\d+\.\d.*?)(?:-signed|-unsigned)?$/.exec(stripArchitecture(name))?.[1];
}

/**
 * Returns whether a package with this version in its name belongs to the kernel. A series such as `6.14` belongs to every kernel of that
 * series, because its metapackages pull in later kernels and headers. Kernel flavours share packages, so `6.1.0-18-common` belongs to
 * `6.1.0-18-amd64`.
 */
function belongsTo(version: string, kernel: string): boolean {
  const withoutFlavour = kernel.replace(/-[a-z].*/, '');
  return kernel.startsWith(`${version}.`) || `${version}-`.startsWith(`${withoutFlavour}-`);
}

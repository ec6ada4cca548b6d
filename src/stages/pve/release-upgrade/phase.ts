/** Determines how far a node has got in the release upgrade. Only the node's state counts, so work that was done by hand is recognised. */
import { findReleaseUpgrades } from '../../../gates/admission/release-upgrade.ts';
import type { HostFacts, KernelFacts } from '../../../model/cluster/node.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import { compareVersions, getMajorVersion } from '../../../model/packages/version.ts';
import { newRelease } from '../../../model/cluster/supported-upgrade.ts';

/**
 * The phases in their order.
 *
 * - `sources-switched`: apt's sources name the new release, but no package has been upgraded.
 * - `upgrading`: the upgrade is running, or was interrupted.
 * - `upgraded`: the node has the new packages, but has not rebooted.
 * - `rebooted`: the node runs the new release, but is still drained.
 */
export type ReleasePhase = 'not-started' | 'drained' | 'sources-switched' | 'upgrading' | 'upgraded' | 'rebooted' | 'done';

export interface ReleasePhaseInput {
  readonly pveVersion: string;
  readonly codename: string;
  readonly kernel: Pick<KernelFacts, 'running' | 'expected'>;
  readonly changedSinceBoot: HostFacts['changedSinceBoot'];
  readonly libcVersion: string | undefined;
  readonly dpkgAudit: string;
  /** What apt would install from the node's current package lists. It is undefined if apt cannot tell. */
  readonly pending: PackageSet | undefined;
  readonly isDrained: boolean;
  /** True if the node has the new release's packages, but still runs the old release's kernel and libraries. */
  readonly isAwaitingReboot: boolean;
  readonly isUpgradeRunning: boolean;
  readonly areSourcesSwitched: boolean;
}

export function determineReleasePhase(input: ReleasePhaseInput): ReleasePhase {
  const major = getMajorVersion(input.pveVersion) ?? 0;
  if (major > newRelease.pveMajor) return 'done';
  const hasNewProxmox = major === newRelease.pveMajor;
  const hasNewDebian = input.codename === newRelease.codename;
  if (input.isUpgradeRunning || hasNewProxmox !== hasNewDebian) return 'upgrading';
  if (hasNewProxmox) return determinePhaseOnNewRelease(input);
  if (input.areSourcesSwitched) return hasUpgradeBegun(input) ? 'upgrading' : 'sources-switched';
  return input.isDrained ? 'drained' : 'not-started';
}

/**
 * A node in the phase `upgrading` gets its commands even while the check is blocked, so a broken package on a node in service is not enough
 * evidence. The C library is among the first packages to be upgraded, and Debian 12 has version 2.36.
 */
function hasUpgradeBegun({ libcVersion = '0', dpkgAudit, isDrained }: ReleasePhaseInput): boolean {
  return compareVersions(libcVersion, '2.37') >= 0 || (isDrained && dpkgAudit !== '');
}

function determinePhaseOnNewRelease(input: ReleasePhaseInput): ReleasePhase {
  const { kernel, changedSinceBoot, dpkgAudit, pending } = input;
  const needsReboot = kernel.running !== kernel.expected || changedSinceBoot?.known !== true || changedSinceBoot.value.length > 0;
  // If dpkg was interrupted before the new kernel could boot, the node does not seem to be waiting for a reboot.
  if (dpkgAudit !== '' && isKernelOfOldRelease(kernel.running)) return 'upgrading';
  // Ordinary updates also call for a reboot, so a node that is in service counts as unfinished only if it still runs the old kernel.
  if (!input.isDrained && !input.isAwaitingReboot) return 'done';
  if (dpkgAudit !== '' || pending === undefined || replacesOldRelease(pending)) return 'upgrading';
  if (!needsReboot) return 'rebooted';
  return pending.changes.length > 0 ? 'upgrading' : 'upgraded';
}

function replacesOldRelease(pending: PackageSet): boolean {
  return findReleaseUpgrades(pending).length > 0 || pending.changes.some(({ from = '' }) => /(deb|bpo)12/.test(from));
}

/** Proxmox VE 9 started with kernel 6.14.8. The later builds of 6.14 for Proxmox VE 8 have `bpo12` in their name. */
export function isKernelOfOldRelease(release: string): boolean {
  return release.includes('bpo12') || compareVersions(release, '6.14.8') < 0;
}

/** Returns whether the node still has all packages of the old release. */
export function isBeforeUpgrade(phase: ReleasePhase): boolean {
  return phase === 'not-started' || phase === 'drained' || phase === 'sources-switched';
}

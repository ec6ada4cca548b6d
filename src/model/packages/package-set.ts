/** What apt would do to one machine, by its simulation (`apt-get -s dist-upgrade`). */
import { compareVersions } from './version.ts';

export interface PackageChange {
  readonly name: string;
  /** Missing if the package is not installed yet. */
  readonly from?: string;
  readonly to: string;
  /** The repositories it comes from, as apt prints them: `Debian-Security:12/oldstable-security`. */
  readonly origin: string;
}

/** Names are apt's own, in apt's order. */
export interface PackageSet {
  readonly changes: readonly PackageChange[];
  readonly removals: readonly string[];
  readonly keptBack: readonly string[];
  /** Packages of `keptBack` that the archive gives to some of its users first; they come by themselves. */
  readonly phased?: readonly string[];
  /** What apt was asked for, as `name=version`, if not everything. */
  readonly chosen?: readonly string[];
}

export const emptyPackageSet: PackageSet = { changes: [], removals: [], keptBack: [] };

/** Nothing happens to packages that are kept back, so they do not count. */
export function isEmptyPackageSet(set: PackageSet): boolean {
  return set.changes.length === 0 && set.removals.length === 0;
}

export function countSecurityUpdates(set: PackageSet): number {
  return set.changes.filter(isSecurityUpdate).length;
}

/** By the origin, as unattended-upgrades does it. */
export function isSecurityUpdate({ origin }: Pick<PackageChange, 'origin'>): boolean {
  return /Debian-Security|[-/]security/i.test(origin);
}

/** One line that is equal for equal sets. */
export function getPackageSetFingerprint(set: PackageSet): string {
  return listPackageSpecs(set).join(' ');
}

function listPackageSpecs(set: PackageSet): readonly string[] {
  return [...set.changes.map((change) => `${change.name}=${change.to}`).sort(), ...set.removals.map((name) => `-${name}`).sort()];
}

export function findDowngrades(set: PackageSet): readonly PackageChange[] {
  return set.changes.filter(({ from, to }) => from !== undefined && compareVersions(to, from) < 0);
}

/** apt names a foreign architecture (`libc6:i386`), dpkg's lists do not. */
export function stripArchitecture(name: string): string {
  return name.replace(/:.*/s, '');
}

/** Whether the change is still to be made; a newer version than planned is as good. @param installed versions by bare name */
export function isPackageChangePending({ name, to }: PackageChange, installed: Readonly<Record<string, string>>): boolean {
  const version = installed[stripArchitecture(name)];
  return version === undefined || compareVersions(version, to) < 0;
}

/** What was added to a set and what is gone from it, in words. */
export function diffPackageSets(was: PackageSet, is: PackageSet): { readonly added: string; readonly gone: string } {
  const [before, after] = [listPackageSpecs(was), listPackageSpecs(is)];
  const text = (some: readonly string[]) => some.join(', ') || 'none';
  return { added: text(after.filter((word) => !before.includes(word))), gone: text(before.filter((word) => !after.includes(word))) };
}

/** Whether all of `now` was planned: after an interruption less is pending. */
export function isPackageSubset(now: PackageSet, planned: PackageSet): boolean {
  const wanted = new Set(listPackageSpecs(planned));
  return listPackageSpecs(now).every((word) => wanted.has(word));
}

/**
 * What `upgrade: security` installs: upgrades from a security origin, and those that the configuration names. apt adds the new packages they need.
 * @param also names, or patterns with `*` @returns `name=version`, sorted
 */
export function selectSecurityUpdates(pending: PackageSet, also: readonly string[]): readonly string[] {
  const patterns = also.map(packageGlobToRegExp);
  return pending.changes
    .filter((change) => change.from !== undefined && (isSecurityUpdate(change) || patterns.some((one) => one.test(change.name))))
    .map(({ name, to }) => `${name}=${to}`)
    .sort();
}

const essentialPackages =
  /^(proxmox-ve|proxmox-default-kernel|pve-manager|qemu-server|pve-container|pve-cluster|pve-ha-manager|pve-qemu-kvm|lxc-pve|corosync|ceph-.+|proxroll)$/;

/** @param runningKernel as `uname -r` says; its package stays until another one has booted @returns removals that stop a run */
export function findForbiddenRemovals(set: PackageSet, runningKernel: string | undefined): readonly string[] {
  return set.removals.filter(
    (name) => essentialPackages.test(name) || (runningKernel !== undefined && getKernelRelease(name) === runningKernel),
  );
}

/** Removals that need permission. Old kernels do not: apt keeps the important ones by its own rules. @param allowed names, or patterns with `*` */
export function findUnexpectedRemovals(set: PackageSet, runningKernel: string | undefined, allowed: readonly string[]): readonly string[] {
  const forbidden = findForbiddenRemovals(set, runningKernel);
  const patterns = allowed.map(packageGlobToRegExp);
  return set.removals.filter(
    (name) =>
      !forbidden.includes(name) &&
      !(runningKernel !== undefined && getKernelRelease(name) !== undefined) &&
      !patterns.some((one) => one.test(name)),
  );
}

/** A package name in which `*` matches anything. */
export function packageGlobToRegExp(text: string): RegExp {
  return new RegExp(`^${text.replace(/[.+]/g, '\\$&').replaceAll('*', '.*')}$`);
}

/** `6.14.8-2-pve` of `proxmox-kernel-6.14.8-2-pve-signed`. `proxmox-kernel-helper` brings proxmox-boot-tool and is no kernel. */
function getKernelRelease(name: string): string | undefined {
  return /^(?:proxmox-kernel|pve-kernel|linux-image)-(?!helper$)(.+?)(?:-signed)?$/.exec(name)?.[1];
}

/** A package set describes what apt would change on one machine, according to `apt-get -s dist-upgrade`. */
import { compareVersions } from './version.ts';
import type { KernelSeriesChange } from './kernel-series-change.ts';

export interface PackageChange {
  readonly name: string;
  /** The installed version. It is missing if the package is new. */
  readonly from?: string;
  readonly to: string;
  /** The source repositories as apt prints them, such as `Debian-Security:12/oldstable-security`. */
  readonly origin: string;
  /** True if the package's new changelog entries mention a CVE. The field is missing if they mention no CVE or have not been read. */
  readonly namesCves?: true;
  /** The rejected version or pattern that this update passes. */
  readonly replacesRejected?: string;
}

/** Why a version is not installed. An `unavailable` one was approved, but it or a version that it needs has left its repository. */
export type WithholdingCause =
  | 'rejected'
  | 'kernel-series'
  | 'lead-node'
  | 'not-approved'
  | 'unavailable'
  | 'failed-elsewhere'
  | 'rolled-back-elsewhere'
  | 'damaged-guest'
  | 'node-driver'
  | 'ends-container'
  | 'broken-repository';

/** Returns true if the version waits because another machine has broken on it, or a person has taken it back from one. */
export function waitsForOtherMachines({ cause }: { readonly cause: WithholdingCause }): boolean {
  return cause === 'failed-elsewhere' || cause === 'rolled-back-elsewhere';
}

/** Versions that the package manager must not choose. */
export interface WithheldVersion {
  /** A binary or source package. Here and in the version, `*` matches anything. */
  readonly package: string;
  readonly version: string;
  readonly cause: WithholdingCause;
  /** The explanation for the user, which may be empty. */
  readonly reason: string;
  /** True if the version only waits because it cannot be installed without another one that is withheld. */
  readonly indirect?: true;
  /** The versions that this pin leaves alone, as `name=version` without an architecture. Other pins may still withhold them. */
  readonly except?: readonly string[];
}

export interface WithheldUpdate extends PackageChange, Pick<WithheldVersion, 'cause' | 'reason' | 'indirect'> {
  /** The CVEs that its changelog names. The field is missing if it names none or has not been read. */
  readonly cves?: readonly string[];
}

/** Package names and their order are exactly as apt prints them. */
export interface PackageSet {
  readonly changes: readonly PackageChange[];
  readonly removals: readonly string[];
  readonly keptBack: readonly string[];
  /** The packages in `keptBack` that apt holds back as phased updates. apt offers these updates later without any action by the user. */
  readonly phased?: readonly string[];
  /** The specific packages requested from apt, as `name=version`. The list is missing if all packages are upgraded. */
  readonly chosen?: readonly string[];
  /** True if `upgrade: security` has selected the changes, and an approval pin limits apt to them in place of `chosen`. */
  readonly isPinnedSelection?: true;
  /** True if `chosen` names older versions, to which `proxroll rollback` returns. */
  readonly isDowngrade?: true;
  /** The available updates that are not installed because of the setting `upgrade: security`. The field is missing if there are none. */
  readonly skipped?: SkippedUpdates;
  /** The versions that were withheld when the set was computed. Every command that installs the set needs them. */
  readonly pins?: readonly WithheldVersion[];
  /** The available updates that `pins` keep out of the set. The field is missing if there are none. */
  readonly withheld?: readonly WithheldUpdate[];
  /** Set if the machine's `update` command is left out. */
  readonly withheldCommand?: WithheldUpdate;
  /** The repositories that could not be refreshed, so that further updates may be pending. */
  readonly brokenRepositories?: readonly string[];
  /** This is set if the changes or the withheld updates include a new kernel series. */
  readonly kernelSeries?: KernelSeriesChange;
}

export interface SkippedUpdates {
  readonly count: number;
  readonly includesKernel: boolean;
  /**
   * The number of skipped updates whose changelog could not be read. `name` and `why` give one such package as an example, with its error.
   */
  readonly unread?: { readonly count: number; readonly name: string; readonly why: string };
}

export const emptyPackageSet: PackageSet = { changes: [], removals: [], keptBack: [] };

/** Returns true if apt would not install, upgrade or remove anything. Packages that apt keeps back are ignored. */
export function isEmptyPackageSet(set: PackageSet): boolean {
  return set.changes.length === 0 && set.removals.length === 0;
}

/** Returns true if `upgrade: security` has selected the changes. If it has selected none, the set only counts the skipped updates. */
export function isSecuritySelection({ chosen, isPinnedSelection, skipped }: PackageSet): boolean {
  return (chosen ?? isPinnedSelection ?? skipped) !== undefined;
}

export function countSecurityUpdates(set: PackageSet): number {
  return set.changes.filter(isSecurityUpdate).length;
}

/** Proxmox often announces the security fixes of a kernel without CVE ids, so every kernel counts. Its headers must follow it. */
export function isProxmoxKernelPackage(name: string): boolean {
  return /^(proxmox|pve)-(kernel|headers)-\d|^proxmox-default-(kernel|headers)$/.test(name);
}

/** Recognises security updates by their repository or by a CVE in their changelog. Proxmox has no separate security repository. */
export function isSecurityUpdate({ name, origin, namesCves }: Pick<PackageChange, 'name' | 'origin' | 'namesCves'>): boolean {
  return namesCves === true || isProxmoxKernelPackage(name) || /Debian-Security|[-/]security/i.test(origin);
}

/** Returns a string that is identical for two sets with the same changes. */
export function getPackageSetFingerprint(set: PackageSet): string {
  return listPackageSpecs(set).join(' ');
}

/** Returns `name=version`. */
export function getPackageSpec({ name, to }: PackageChange): string {
  return `${name}=${to}`;
}

/** Returns a planned set with the packages that are pending now. */
export function revisePackageSet({ pins: _pins, withheld: _withheld, ...planned }: PackageSet, now: PackageSet): PackageSet {
  return { ...planned, ...now };
}

function listPackageSpecs(set: PackageSet): readonly string[] {
  return [...set.changes.map(getPackageSpec).sort(), ...set.removals.map((name) => `-${name}`).sort()];
}

export function findPackageDowngrades(set: PackageSet): readonly PackageChange[] {
  return set.changes.filter(({ from, to }) => from !== undefined && compareVersions(to, from) < 0);
}

/**
 * Removes the architecture suffix from a name such as `libc6:i386`. apt prints the suffix for foreign architectures, but dpkg's lists do
 * not.
 */
export function stripArchitecture(name: string): string {
  return name.replace(/:.*/s, '');
}

/**
 * Returns true if the change has not been made yet. A newer version than planned counts as done, unless the change is a downgrade.
 *
 * @param installed - The installed versions, keyed by package name without architecture.
 */
export function isPackageChangePending({ name, from, to }: PackageChange, installed: Readonly<Record<string, string>>): boolean {
  const version = installed[stripArchitecture(name)];
  if (from !== undefined && compareVersions(to, from) < 0) return version !== to;
  return version === undefined || compareVersions(version, to) < 0;
}

/** Lists the packages that were added to and removed from a set, formatted for display. */
export function diffPackageSets(oldSet: PackageSet, newSet: PackageSet): { readonly added: string; readonly gone: string } {
  const [before, after] = [listPackageSpecs(oldSet), listPackageSpecs(newSet)];
  const text = (specs: readonly string[]) => specs.join(', ') || 'none';
  return { added: text(after.filter((word) => !before.includes(word))), gone: text(before.filter((word) => !after.includes(word))) };
}

/**
 * Returns true if every change in `current` is also in `planned`. The sets need not be equal, because only some of the planned changes are
 * still pending after an interrupted upgrade.
 */
export function isPackageSubset(current: PackageSet, planned: PackageSet): boolean {
  const plannedSpecs = new Set(listPackageSpecs(planned));
  return listPackageSpecs(current).every((word) => plannedSpecs.has(word));
}

/** apt shows each repository of a version as `LABEL:SUITE`, and the labels of all of Proxmox's repositories begin with its name. */
function comesFromProxmox({ origin }: PackageChange): boolean {
  return /(^|, )Proxmox/.test(origin);
}

/**
 * Selects what `upgrade: security` installs: the security updates, Proxmox's packages and the additionally configured ones. apt adds any
 * new dependencies. Proxmox has no security repository and rarely names a CVE, so any of its updates may be a security fix. They are not
 * reported as security updates, because most are none.
 *
 * @param also - Package names or patterns with `*`.
 * @returns A sorted list of `name=version`.
 */
export function selectSecurityUpdates(pending: PackageSet, also: readonly string[]): readonly string[] {
  const patterns = also.map(packageGlobToRegExp);
  return pending.changes
    .filter(
      (change) =>
        change.from !== undefined &&
        (isSecurityUpdate(change) || comesFromProxmox(change) || patterns.some((pattern) => pattern.test(change.name))),
    )
    .map(({ name, to }) => `${name}=${to}`)
    .sort();
}

/** Converts a package name in which `*` matches anything to a regular expression. */
export function packageGlobToRegExp(text: string): RegExp {
  return new RegExp(`^${text.replace(/[.+]/g, '\\$&').replaceAll('*', '.*')}$`);
}

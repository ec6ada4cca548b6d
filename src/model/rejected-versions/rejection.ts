/** A rejection keeps versions of a package off all machines, or off one of them (`proxroll reject`). */
import type { QueryResult } from '../query-result.ts';
import { stripArchitecture } from '../packages/package-set.ts';

export interface Rejection {
  /** A binary or source package. A source package stands for all packages that are built from it. */
  readonly package: string;
  /** A version, in which `*` matches anything. */
  readonly version: string;
  readonly reason: string;
  /** The user who rejected the version. */
  readonly by?: string;
  readonly atMs: number;
  /** The only machine to which the rejection applies: a guest's VMID, or the name of a node or another machine. */
  readonly machine?: string;
  /** True if a run has added the rejection by itself. */
  readonly automatic?: true;
  /** True if its set was left in the broken guest. It only matters if the administrator takes the update back. */
  readonly isLeftInstalled?: true;
  /** True if a person has asked for the rollback of its set. */
  readonly isRequested?: true;
  /** True if the installation of its set has failed at this package. Another member, such as a library, may still be the cause. */
  readonly hasFailedToInstall?: true;
  /** Set if the package manager has failed to install its set, which may have had a passing reason. */
  readonly installFailure?: 'first' | 'repeated';
}

/** The stored rejections. `isDamaged` says that reading them again will not help. */
export type RejectionList = QueryResult<readonly Rejection[]> & { readonly isDamaged?: true };

/** The list is on the cluster file system, so that it is the same on every node. */
export const rejectionsPath = '/etc/pve/proxroll-rejections.json';

export const maxRejections = 2000;
export const maxRejectionReasonLength = 200;

/** Names and versions end up in apt's preferences, where a space, a slash or a line break would make other pins. */
export function isValidRejectedPackage(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9.+_-]{0,199}$/.test(text);
}

export function isValidVersionPattern(text: string): boolean {
  return /^[A-Za-z0-9*][A-Za-z0-9.+:~^_*-]{0,199}$/.test(text);
}

/** Matches a name or a version against a pattern in which `*` stands for anything. Like apt, it ignores case. */
export function matchesPattern(pattern: string, text: string): boolean {
  const [first = '', ...middle] = pattern.toLowerCase().split('*');
  const subject = text.toLowerCase();
  const last = middle.pop();
  if (last === undefined) return subject === first;
  if (!subject.startsWith(first)) return false;
  let position = first.length;
  for (const part of middle) {
    const index = subject.indexOf(part, position);
    if (index === -1) return false;
    position = index + part.length;
  }
  return subject.slice(position).endsWith(last);
}

/** Returns the value of `Rejection.machine` for a host. A guest is known by its VMID, because it may be renamed. */
export function getRejectionScope({ name, through }: { readonly name: string; readonly through?: { readonly vmid: number } }): string {
  return through === undefined ? name : String(through.vmid);
}

export function listRejectionsFor(machine: string, rejections: readonly Rejection[]): readonly Rejection[] {
  return rejections.filter((rejection) => rejection.machine === undefined || rejection.machine === machine);
}

/** Returns the package of a Proxmox kernel's series, such as `proxmox-kernel-6.17`, for that package and for the kernel's images and headers. */
export function getKernelSeriesPackage(name: string): string | undefined {
  const series = /^proxmox-(?:kernel|headers)-(\d+\.\d+)(?:\.\d+-[\w+.-]*pve(?:-signed)?)?$/.exec(name)?.[1];
  return series === undefined ? undefined : `proxmox-kernel-${series}`;
}

/**
 * Returns what has to be rejected to keep a Proxmox kernel off a node.
 *
 * @param release The kernel as `uname -r` prints it, such as `6.17.4-2-pve`.
 */
export function getKernelRejectionTarget(release: string): Pick<Rejection, 'package' | 'version'> {
  // The backport `6.14.11-4-bpo12-pve` has the version `6.14.11-4~bpo12+1`.
  const version = release.replace(/-pve$/, '').replace(/-(bpo\d+)$/, '~$1*');
  return { package: `proxmox-kernel-${release.split('.').slice(0, 2).join('.')}`, version };
}

/** Returns whether the pattern names this package, either directly or as the series of a Proxmox kernel. */
export function matchesPackageName(pattern: string, name: string): boolean {
  const bareName = stripArchitecture(name);
  return matchesPattern(pattern, bareName) || pattern === getKernelSeriesPackage(bareName);
}

/** Finds the rejection of a version. It cannot know the other packages of a rejected source package; only apt does. */
export function findRejection(rejections: readonly Rejection[], machine: string, name: string, version: string): Rejection | undefined {
  return listRejectionsFor(machine, rejections).find(
    (rejection) => matchesPackageName(rejection.package, name) && matchesPattern(rejection.version, version),
  );
}

/** @param release The kernel as `uname -r` prints it. */
export function isKernelRejected(rejections: readonly Rejection[], machine: string, release: string): boolean {
  return findRejection(rejections, machine, `proxmox-kernel-${release}-signed`, getKernelRejectionTarget(release).version) !== undefined;
}

/**
 * Lists the rejected versions that a machine still has, such as `pve-qemu-kvm 10.1.2-4`. Of the Proxmox kernels only the running one
 * and that of the next boot count, because a rollback leaves the bad one on the disk.
 */
export function listRejectedVersionsInUse(
  rejections: readonly Rejection[],
  machine: string,
  installed: Readonly<Record<string, string>>,
  kernels?: { readonly running: string; readonly expected: string },
): readonly string[] {
  // The pattern `*` keeps a package on its installed version, and leaves none to go back to.
  const specific = rejections.filter(({ version }) => version !== '*');
  const isRejected = ([name, version]: readonly [string, string]) =>
    getKernelSeriesPackage(name) === undefined && findRejection(specific, machine, name, version) !== undefined;
  const packages = Object.entries(installed).filter(isRejected);
  const releases = [...new Set(kernels === undefined ? [] : [kernels.running, kernels.expected])];
  return [
    ...releases
      .filter((release) => isKernelRejected(rejections, machine, release))
      .map((release) => `kernel ${release}${release === kernels?.running ? '' : ' (at the next boot)'}`),
    ...packages.map(([name, version]) => `${name} ${version}`),
  ];
}

export function listAutomaticRejections(machine: string, rejections: readonly Rejection[]): readonly Rejection[] {
  return rejections.filter((rejection) => rejection.automatic === true && rejection.machine === machine);
}

/** A version can be in several failed sets, and a person's rejection of it outlasts them. */
export function isSameRejection(a: Rejection, b: Rejection): boolean {
  const hasSameOrigin = a.automatic === b.automatic && (a.automatic !== true || a.reason === b.reason);
  return hasSameOrigin && a.package === b.package && a.version === b.version && a.machine === b.machine;
}

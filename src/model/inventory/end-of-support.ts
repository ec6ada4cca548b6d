/**
 * Determines when the security support of a release ends. A release that is not listed has ended if a later one has. Otherwise its date is
 * unknown, and no warning is given.
 */
import { compareVersions, getMajorVersion } from '../packages/version.ts';
import type { Release } from './inventory.ts';
import { hasSupportEnded } from './status.ts';

export type SupportEnd = Pick<Release, 'supportEndsOn' | 'mayHaveEndedEarlier'>;

/** Maps a release, such as `debian 12`, to its last supported day as `YYYY-MM-DD`. */
export type SupportEndDates = ReadonlyMap<string, string>;

/** The fields of `/etc/os-release` that identify a release. */
export interface OsVersion {
  readonly id: string;
  readonly versionId?: string;
  readonly codename?: string;
  /** The release on which a derivative is based, if it names one. */
  readonly base?: { readonly id: 'debian' | 'ubuntu'; readonly codename: string };
  /** The value of `SUPPORT_END`, which few distributions set. */
  readonly supportEnd?: string;
}

/** The Debian dates include long-term support. The Ubuntu dates do not include the paid extension. CentOS is CentOS Stream. */
const builtInDates: SupportEndDates = new Map(
  Object.entries({
    'Proxmox VE 8': '2026-08-31',
    'Proxmox Backup Server 3': '2026-08-31',
    'debian 9': '2022-06-30',
    'debian 10': '2024-06-30',
    'debian 11': '2026-08-31',
    'debian 12': '2028-06-30',
    'debian 13': '2030-06-30',
    'ubuntu 20.04': '2025-05-29',
    'ubuntu 22.04': '2027-06-01',
    'ubuntu 24.04': '2029-05-31',
    'ubuntu 24.10': '2025-07-10',
    'ubuntu 25.04': '2026-01-15',
    'ubuntu 25.10': '2026-07-09',
    'ubuntu 26.04': '2031-05-29',
    'alpine 3.21': '2026-11-01',
    'alpine 3.22': '2027-05-01',
    'alpine 3.23': '2027-11-01',
    'alpine 3.24': '2028-06-01',
    'centos 8': '2024-05-31',
    'centos 9': '2027-05-31',
    'fedora 42': '2026-05-27',
    'fedora 43': '2026-12-09',
    'fedora 44': '2027-06-02',
    'rocky 8': '2029-05-31',
    'rocky 9': '2032-05-31',
    'rocky 10': '2035-05-31',
  }),
);

export function findProxmoxSupportEnd(product: 'Proxmox VE' | 'Proxmox Backup Server', version: string, nowMs: number): SupportEnd {
  return lookUp(product, `${getMajorVersion(version)}`, builtInDates, nowMs);
}

/**
 * Returns the last day on which an OS release gets security updates, if that is known.
 *
 * @param distroInfo - The dates from the `distro-info-data` package, which are usually more current than the built-in dates.
 */
export function findOsSupportEnd({ id, versionId = '', supportEnd }: OsVersion, distroInfo: SupportEndDates, nowMs: number): SupportEnd {
  if (supportEnd !== undefined) return { supportEndsOn: supportEnd };
  const [major = '', minor] = versionId.split('.');
  const release = id === 'ubuntu' || id === 'alpine' ? `${major}.${minor}` : major;
  return lookUp(id === 'raspbian' ? 'debian' : id, release, new Map([...builtInDates, ...distroInfo]), nowMs);
}

/**
 * Returns when the oldest of these branches of Alpine's `community` repository ends, which it does with the next release. Alpine releases
 * an even version by June and an odd one by December, such as 3.22 and 3.23 in 2025.
 */
export function findCommunitySupportEnd(branches: readonly string[]): SupportEnd | undefined {
  const [minor] = branches.flatMap((branch) => (branch.startsWith('3.') ? Number(branch.slice(2)) : [])).sort((a, b) => a - b);
  if (minor === undefined) return undefined;
  return { supportEndsOn: `${2014 + Math.ceil(minor / 2)}-${minor % 2 === 0 ? '12-31' : '06-30'}`, mayHaveEndedEarlier: true };
}

function lookUp(product: string, release: string, dates: SupportEndDates, nowMs: number): SupportEnd {
  const supportEndsOn = dates.get(`${product} ${release}`);
  if (supportEndsOn !== undefined) return { supportEndsOn };
  if (!/^\d+(\.\d+)?$/.test(release)) return {};
  const [earliest] = [...dates]
    .filter(([name]) => name.startsWith(`${product} `) && compareVersions(name.slice(product.length + 1), release) > 0)
    .map(([, day]) => day)
    .sort();
  return earliest !== undefined && hasSupportEnded(earliest, nowMs) ? { supportEndsOn: earliest, mayHaveEndedEarlier: true } : {};
}

/** Returns a phrase such as `on 2026-08-31`, which follows the word "ended". */
export function formatSupportEnd({ supportEndsOn, mayHaveEndedEarlier }: SupportEnd): string {
  return `on ${mayHaveEndedEarlier === true ? 'or before ' : ''}${supportEndsOn}`;
}

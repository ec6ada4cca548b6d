/**
 * Determines when the security support of a release ends. For a release that is not listed, the date is unknown and no warning is given.
 */
import { getMajorVersion } from '../packages/version.ts';

/** Maps a release, such as `debian 12`, to its last supported day as `YYYY-MM-DD`. */
export type SupportEndDates = ReadonlyMap<string, string>;

/** The fields of `/etc/os-release` that identify a release. */
export interface OsVersion {
  readonly id: string;
  readonly versionId?: string;
  /** The value of `SUPPORT_END`, which few distributions set. */
  readonly supportEnd?: string;
}

/** The Debian dates include long-term support. The Ubuntu dates do not include the paid extension. */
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
    'fedora 42': '2026-05-27',
    'fedora 43': '2026-12-09',
    'fedora 44': '2027-06-02',
    'rocky 8': '2029-05-31',
    'rocky 9': '2032-05-31',
    'rocky 10': '2035-05-31',
  }),
);

export function findProxmoxSupportEnd(product: 'Proxmox VE' | 'Proxmox Backup Server', version: string): string | undefined {
  return builtInDates.get(`${product} ${getMajorVersion(version)}`);
}

/**
 * Returns the last day on which an OS release gets security updates, or `undefined` if that day is unknown.
 *
 * @param distroInfo - The dates from the `distro-info-data` package, which are usually more current than the built-in dates.
 */
export function findOsSupportEnd({ id, versionId = '', supportEnd }: OsVersion, distroInfo: SupportEndDates): string | undefined {
  const [major, minor] = versionId.split('.');
  const distribution = id === 'raspbian' ? 'debian' : id;
  const release = `${distribution} ${id === 'ubuntu' || id === 'alpine' ? `${major}.${minor}` : major}`;
  return supportEnd ?? distroInfo.get(release) ?? builtInDates.get(release);
}

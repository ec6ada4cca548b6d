/** Detects an upgrade that would move a node, guest or machine to a new major release. proxroll never performs release upgrades. */
import { stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import { getMajorVersion } from '../../model/packages/version.ts';

export interface ReleaseUpgrade {
  /** The name of the distribution or product. */
  readonly product: string;
  /** The package whose version identifies the product's release. */
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

interface ReleaseMarker {
  readonly product: string;
  readonly packages: RegExp;
  /** Returns the part of a package version that stays the same within one release. */
  readonly releaseOf: (version: string) => string | number | undefined;
}

const markers: readonly ReleaseMarker[] = [
  { product: 'Proxmox VE', packages: /^pve-manager$/, releaseOf: getMajorVersion },
  { product: 'Proxmox Backup Server', packages: /^proxmox-backup-server$/, releaseOf: getMajorVersion },
  { product: 'OpenMediaVault', packages: /^openmediavault$/, releaseOf: getMajorVersion },
  // Only Ceph's daemons count, because its clients work with servers of other releases.
  { product: 'Ceph', packages: /^ceph-(base|mon|mgr|osd|mds)$/, releaseOf: getMajorVersion },
  { product: 'Debian', packages: /^base-files$/, releaseOf: getMajorVersion },
  { product: 'Fedora', packages: /^fedora-release-common(\.noarch)?$/, releaseOf: getMajorVersion },
  { product: 'Enterprise Linux', packages: /^(rocky|almalinux|redhat|centos-stream)-release(\.\w+)?$/, releaseOf: getMajorVersion },
  { product: 'Alpine Linux', packages: /^alpine-release$/, releaseOf: (version) => version.split('.', 2).join('.') },
];

/** Several Ubuntu releases share a major version of base-files, so the whole part before `ubuntu` is compared. */
const ubuntu: ReleaseMarker = { product: 'Ubuntu', packages: /^base-files$/, releaseOf: (version) => version.split('ubuntu')[0] };

/** Returns the releases that installing these packages would change; the list is empty for an ordinary update. */
export function findReleaseUpgrades({ changes }: Pick<PackageSet, 'changes'>): readonly ReleaseUpgrade[] {
  const upgrades = changes.flatMap(({ name, from, to }) => {
    if (from === undefined) return [];
    const candidates = from.includes('ubuntu') ? [ubuntu, ...markers] : markers;
    const marker = candidates.find(({ packages }) => packages.test(stripArchitecture(name)));
    return marker === undefined || marker.releaseOf(from) === marker.releaseOf(to) ? [] : [{ product: marker.product, name, from, to }];
  });
  return upgrades.filter((upgrade) => upgrade === upgrades.find(({ product }) => product === upgrade.product));
}

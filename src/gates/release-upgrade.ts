/** Detects an upgrade that would move a node, guest or machine to another release. proxroll never performs one. */
import { bareName, type PackageSet } from '../model/packages.ts';
import { majorOf } from '../model/version.ts';

export interface ReleaseUpgrade {
  /** The name of the distribution or product. */
  readonly product: string;
  /** The package that carries its version. */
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
  { product: 'Proxmox VE', packages: /^pve-manager$/, releaseOf: majorOf },
  { product: 'Proxmox Backup Server', packages: /^proxmox-backup-server$/, releaseOf: majorOf },
  { product: 'OpenMediaVault', packages: /^openmediavault$/, releaseOf: majorOf },
  { product: 'Debian', packages: /^base-files$/, releaseOf: majorOf },
  { product: 'Fedora', packages: /^fedora-release-common(\.noarch)?$/, releaseOf: majorOf },
  { product: 'Enterprise Linux', packages: /^(rocky|almalinux|redhat|centos-stream)-release(\.\w+)?$/, releaseOf: majorOf },
  { product: 'Alpine Linux', packages: /^alpine-release$/, releaseOf: (version) => version.split('.', 2).join('.') },
];

/** Several Ubuntu releases share a major version of base-files, so the whole part before `ubuntu` is compared. */
const ubuntu: ReleaseMarker = { product: 'Ubuntu', packages: /^base-files$/, releaseOf: (version) => version.split('ubuntu')[0] };

/** Returns the releases that installing these packages would change; the list is empty for an ordinary update. */
export function findReleaseUpgrades({ changes }: Pick<PackageSet, 'changes'>): readonly ReleaseUpgrade[] {
  return changes.flatMap(({ name, from, to }) => {
    if (from === undefined) return [];
    const candidates = from.includes('ubuntu') ? [ubuntu, ...markers] : markers;
    const marker = candidates.find(({ packages }) => packages.test(bareName(name)));
    return marker === undefined || marker.releaseOf(from) === marker.releaseOf(to) ? [] : [{ product: marker.product, name, from, to }];
  });
}

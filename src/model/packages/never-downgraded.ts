/** Names the packages that `proxroll rollback` never downgrades. */

/** Maintainer scripts and data formats are not made to go back, and a node or its cluster depends on these. */
const protectedPackages: readonly (readonly [product: string, names: RegExp])[] = [
  [
    'Ceph',
    /^(ceph(-.+)?|cephfs-.+|libceph.*|librados.*|librbd.*|librgw.*|radosgw|rbd-.+|libsqlite3-mod-ceph|python3-(ceph.*|rados|rbd|rgw))$/,
  ],
  ['ZFS', /^(zfs.*|spl|lib(zfs|zpool|nvpair|uutil).*|python3-pyzfs)$/],
  ['corosync', /^(corosync.*|lib(corosync.*|knet\d.*|nozzle\d.*|(cfg|cmap|cpg|quorum|votequorum)\d+))$/],
  ['pve-cluster', /^(pve-cluster|libpve-cluster-.+)$/],
  ['libc6', /^(libc6(-.+)?|libc-(bin|dev-bin|devtools|l10n)|locales(-all)?)$/],
  ['systemd', /^(systemd(-.+)?|libsystemd.*|udev|libudev.*|lib(pam|nss)-systemd)$/],
];

export const protectedPackagePatterns: readonly RegExp[] = protectedPackages.map(([, names]) => names);

/** Returns the product, such as `Ceph`, for whose safety the package is not downgraded. */
export function findProtectedProduct(name: string): string | undefined {
  return protectedPackages.find(([, names]) => names.test(name))?.[0];
}

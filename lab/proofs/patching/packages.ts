/**
 * The lab's guests run a "shop" service that answers with its version, and have a Debian kernel package. `v1` is preinstalled
 * and `v2` is the upgrade.
 */
import type { DebianPackage, ReleaseName } from '../../packages/proxmox-packages.ts';

export const shopPort = 8080;

/** If this file exists in a guest, the new version of the shop does not start. */
export const shopStaysDownFile = '/etc/proxroll-lab-stays-down';
/** If this file exists in a guest, the shop's postinst script is slow. */
export const slowUpgradeFile = '/etc/proxroll-lab-slow';

const versions = {
  v1: { shop: '1.4.0-1', kernel: '6.12.48', revision: '6.12.48-1' },
  v2: { shop: '1.4.1-1', kernel: '6.12.57', revision: '6.12.57-1' },
} as const;

export function getShopVersion(release: ReleaseName): string {
  return versions[release].shop;
}

export function listGuestPackages(release: ReleaseName): readonly DebianPackage[] {
  const { shop } = versions[release];
  return [
    {
      name: 'shop',
      version: shop,
      files: [
        {
          path: '/usr/lib/shop/serve.mjs',
          text: `import { createServer } from 'node:http';\ncreateServer((_, answer) => answer.end('shop ${shop}\\n')).listen(${shopPort});\n`,
        },
        {
          path: '/usr/lib/systemd/system/shop.service',
          text: `[Unit]\nDescription=Shop\n${release === 'v2' ? `ConditionPathExists=!${shopStaysDownFile}\n` : ''}[Service]\nExecStart=/usr/bin/node /usr/lib/shop/serve.mjs\n[Install]\nWantedBy=multi-user.target\n`,
        },
      ],
      // The delay is long enough to migrate the guest during the upgrade.
      configure: `if [ -e ${slowUpgradeFile} ]; then sleep 10; fi\nsystemctl daemon-reload\nsystemctl restart shop`,
    },
    ...listDebianKernelPackages(release),
    // The agent is available in the repository but not installed in any guest.
    ...(release === 'v2' ? [{ name: 'qemu-guest-agent', version: '1:10.0.3', files: [{ path: '/usr/sbin/qemu-ga', text: '' }] }] : []),
  ];
}

export function listDebianKernelPackages(release: ReleaseName): readonly DebianPackage[] {
  const { kernel, revision } = versions[release];
  const image = `linux-image-${kernel}+deb13-amd64`;
  return [
    { name: 'linux-image-amd64', version: revision, depends: [image] },
    { name: image, version: revision, files: [{ path: `/boot/vmlinuz-${kernel}+deb13-amd64`, text: `kernel ${kernel}\n` }] },
  ];
}

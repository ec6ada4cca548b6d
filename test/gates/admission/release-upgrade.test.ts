import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findReleaseUpgrades } from '../../../src/gates/admission/release-upgrade.ts';

const origin = 'somewhere';

const crossings: readonly (readonly [product: string, name: string, from: string, to: string])[] = [
  ['Debian', 'base-files', '12.4+deb12u12', '13.8+deb13u2'],
  ['Debian', 'base-files:amd64', '13.8', '12.4'],
  ['Ubuntu', 'base-files', '12ubuntu4.7', '13ubuntu10'],
  ['Ubuntu', 'base-files', '13ubuntu10.2', '13.3ubuntu6'],
  ['Proxmox VE', 'pve-manager', '8.4.14', '9.0.3'],
  ['Proxmox Backup Server', 'proxmox-backup-server', '3.4.7-1', '4.0.11-2'],
  ['OpenMediaVault', 'openmediavault', '7.7.20-1', '8.0.1-1'],
  ...['base', 'mon', 'mgr', 'osd', 'mds'].map((part) => ['Ceph', `ceph-${part}`, '19.2.3-pve1', '20.2.1-pve1'] as const),
  ['Fedora', 'fedora-release-common', '41-29', '42-25'],
  ['Fedora', 'fedora-release-common.noarch', '41-29', '42-25'],
  ['Enterprise Linux', 'rocky-release.noarch', '9.6-1.3.el9', '10.0-1.6.el10'],
  ['Enterprise Linux', 'almalinux-release', '9.6-1.el9', '10.0-32.el10'],
  ['Alpine Linux', 'alpine-release', '3.21.5-r0', '3.22.0-r0'],
  ['Alpine Linux', 'alpine-release', '3.21.5-r0', '32.1.0-r0'],
];
for (const [product, name, from, to] of crossings)
  test(`finds a release upgrade of ${product} in ${name} ${from} to ${to}`, () => {
    const changes = [
      { name: 'libc6', from: '2.36-9', to: '2.41-12', origin },
      { name, from, to, origin },
    ];
    assert.deepEqual(findReleaseUpgrades({ changes }), [{ product, name, from, to }]);
  });

const updates: readonly (readonly [name: string, from: string, to: string])[] = [
  ['base-files', '13.8', '13.8+deb13u1'],
  ['base-files', '12.3', '12.4+deb12u1'],
  ['base-files', '13ubuntu10', '13ubuntu10.3'],
  ['pve-manager', '9.0.3', '9.1.1'],
  ['ceph-osd', '19.2.3-pve1', '19.2.6-pve1'],
  ['ceph-common', '19.2.3-pve1', '20.2.1-pve1'],
  ['rocky-release.noarch', '9.5-1.2.el9', '9.6-1.3.el9'],
  ['alpine-release', '3.22.0-r0', '3.22.2-r0'],
  ['systemd', '255.4-1ubuntu8', '257.4-1ubuntu3'],
];
for (const [name, from, to] of updates)
  test(`accepts ${name} ${from} to ${to} as an update`, () => {
    assert.deepEqual(findReleaseUpgrades({ changes: [{ name, from, to, origin }] }), []);
  });

test('ignores packages whose name only contains that of a release package', () => {
  const changes = crossings.flatMap(([, name, from, to]) =>
    [`lib${name}`, name.replace(/(:.*)?$/, '-doc')].map((other) => ({ name: other, from, to, origin })),
  );
  assert.deepEqual(findReleaseUpgrades({ changes }), []);
});

test('ignores a release package that is newly installed', () => {
  assert.deepEqual(findReleaseUpgrades({ changes: [{ name: 'base-files', to: '13.8', origin }] }), []);
});

test('reports each product once', () => {
  const changes = ['ceph-mon', 'pve-manager', 'ceph-osd'].map((name) => ({ name, from: '19.2', to: '20.2', origin }));
  assert.deepEqual(
    findReleaseUpgrades({ changes }).map(({ name }) => name),
    ['ceph-mon', 'pve-manager'],
  );
});

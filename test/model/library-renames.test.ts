import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { PackageChange } from '../../src/model/packages/package-set.ts';
import { findUnexpectedPackageRemovals } from '../../src/model/packages/allowed-removals.ts';
import { describeLibraryRenames, isVersionedLibrary } from '../../src/model/packages/library-renames.ts';

function isAllowed(removed: string, name: string, more: Partial<PackageChange> = {}): boolean {
  const set = { changes: [{ name, to: '2', origin: 'Debian', ...more }], removals: [removed], keptBack: [] };
  return findUnexpectedPackageRemovals(set, undefined, []).length === 0;
}

for (const [removed, added, expected] of [
  ['libzfs6linux', 'libzfs7linux', true],
  ['libssl3', 'libssl3t64', true],
  ['libldap-2.5-0', 'libldap2', true],
  ['libhdf5-103-1', 'libhdf5-310', true],
  ['libsgutils2-1.46-2', 'libsgutils2-1.48', true],
  ['libhdf5-103-1', 'libhdf4-0', false],
  ['libfuse3-3', 'libfuse3-4', true],
  ['libboost-thread1.74.0', 'libboost-thread1.83.0', true],
  ['libcurl3-gnutls', 'libcurl3t64-gnutls', true],
  ['libicu72:i386', 'libicu76:i386', true],
  ['libicu72:i386', 'libicu76', false],
  ['libzfs6linux', 'libzpool7linux', false],
  ['libx264-164', 'libx265-199', false],
  ['postgresql-15', 'postgresql-17', false],
  ['libapache2-mod-php8.2', 'libapache2-mod-php8.4', false],
  ['libreoffice7.6', 'libreoffice24.2', false],
  ['libdigest-sha1-perl', 'libdigest-sha3-perl', false],
  ['python3-libxml2', 'libxml3', false],
  ['libpam0g', 'libpam1', true],
  ['libgtk-3-media1', 'libgtk-4-media1', false],
  ['libvirt-daemon', 'libvirt0', false],
  ['libnvidia-compute-550', 'libnvidia-compute-580', false],
  ['libnvidia-egl-wayland1', 'libnvidia-egl-wayland2', true],
  ['libnvidia-nscq-1', 'libnvidia-nscq-2', true],
] as const)
  test(`${added} ${expected ? 'replaces' : 'does not replace'} ${removed}`, () => assert.equal(isAllowed(removed, added), expected));

test('a library that was installed beside the removed one is no successor', () => {
  assert.equal(isAllowed('libssl1.1', 'libssl3', { from: '1' }), false);
});

test('only a library has a successor, whatever its numbers', () => {
  const holds = (stem: string, abi: number): boolean =>
    isAllowed(`lib${stem}${abi}`, `lib${stem}${abi + 1}`) && !isAllowed(`${stem}${abi}`, `${stem}${abi + 1}`);
  fc.assert(fc.property(fc.stringMatching(/^[a-k]{1,12}$/), fc.nat(), holds), { seed: 1 });
});

test('recognises a library by the version in its name', () =>
  assert.deepEqual(['libssl3', 'libvirt-daemon'].map(isVersionedLibrary), [true, false]));

test('describes only the removals that are renames', () => {
  assert.deepEqual(describeLibraryRenames({ changes: [{ name: 'libzfs7linux' }], removals: ['nano', 'libzfs6linux'] }), [
    'replaces libzfs6linux with libzfs7linux',
  ]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatSkippedUpdates, markChangesNamingCves, recordSkippedUpdates } from '../../../src/model/cves/security-selection.ts';
import type { SourceUpdateCves } from '../../../src/model/cves/source-updates.ts';
import {
  countSecurityUpdates,
  selectSecurityUpdates,
  type PackageChange,
  type PackageSet,
} from '../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const upgraded = (name: string): PackageChange => ({ name, from: '1', to: '2', origin: 'Proxmox:stable' });
const image: PackageChange = { name: 'proxmox-kernel-6.17.2-1-pve-signed', to: '2', origin: 'Proxmox:stable' };
const [series, defaultKernel, qemu] = [upgraded('proxmox-kernel-6.17'), upgraded('proxmox-default-kernel'), upgraded('pve-qemu-kvm')];
const bash: PackageChange = { ...upgraded('bash'), origin: 'Debian:13.1/stable' };
const setOf = (...changes: PackageChange[]): PackageSet => ({ changes, removals: [], keptBack: [] });
const [named, none, unread] = [knownValue(['CVE-2026-1000']), knownValue([]), unknownValue('the download failed')];

function update(cves: SourceUpdateCves['cves'], ...packages: PackageChange[]): SourceUpdateCves {
  return { source: 'source', version: '2', packages, cves, ...(packages.includes(image) ? { isKernel: true } : {}) };
}

const select = (set: PackageSet, ...updates: SourceUpdateCves[]) => selectSecurityUpdates(markChangesNamingCves(set, updates), []);

test('selects only the packages whose changelog is known to name a CVE', () => {
  assert.deepEqual(select(setOf(bash), update(none, bash)), []);
  assert.deepEqual(select(setOf(bash), update(unread, bash)), []);
  assert.deepEqual(select(setOf(bash), update(named, bash)), ['bash=2']);
});

test('ignores what a changelog said about another version', () =>
  assert.deepEqual(select(setOf(bash), update(named, { ...bash, from: '0' })), []));

test('selects every Proxmox kernel with its headers, whatever its changelog says', () => {
  const set = setOf(image, series, upgraded('proxmox-headers-6.17'), defaultKernel, bash);
  for (const cves of [named, none, unread])
    assert.deepEqual(select(set, update(cves, image, series)), [
      'proxmox-default-kernel=2',
      'proxmox-headers-6.17=2',
      'proxmox-kernel-6.17=2',
    ]);
});

for (const origin of [
  'Proxmox Debian Repository:stable',
  'Proxmox VE Enterprise Debian Repository:stable',
  'Debian:13.1/stable, Proxmox Debian Repository:stable',
])
  test(`selects an update from ${origin} without counting it as a security update`, () => {
    const set = setOf({ ...qemu, origin }, bash);
    assert.deepEqual(select(set, update(none, qemu)), ['pve-qemu-kvm=2']);
    assert.equal(countSecurityUpdates(set), 0);
  });

function describeSkipped(selected: PackageSet, available: PackageSet, ...updates: SourceUpdateCves[]): string | undefined {
  const { skipped } = recordSkippedUpdates(selected, available, updates);
  return skipped && formatSkippedUpdates(skipped);
}

test('says how many updates are skipped, and whether the kernel is among them', () => {
  assert.equal(describeSkipped(setOf(qemu), setOf(qemu)), undefined);
  assert.equal(describeSkipped(setOf(image), setOf(image, qemu)), '1 update skipped by upgrade: security');
  assert.equal(describeSkipped(setOf(), setOf(image)), '1 update skipped by upgrade: security, namely the kernel');
  assert.equal(
    describeSkipped(setOf(), setOf(qemu, image), update(none, image)),
    '2 updates skipped by upgrade: security, among them the kernel',
  );
});

const debianImage: PackageChange = { name: 'linux-image-6.12.9-amd64', to: '2', origin: 'Debian:13/stable' };

test('says that fixes may be missed if a changelog is unreadable, and names the kernel first', () =>
  assert.equal(
    describeSkipped(setOf(), setOf(qemu, debianImage), update(unread, qemu), update(unread, debianImage)),
    '2 updates skipped by upgrade: security, among them the kernel; security fixes may be missed, because the changelog of linux-image-6.12.9-amd64 and 1 other package could not be read (the download failed)',
  ));

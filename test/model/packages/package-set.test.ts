import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findForbiddenPackageRemovals, findUnexpectedPackageRemovals } from '../../../src/model/packages/allowed-removals.ts';
import { emptyPackageSet } from '../../builders/cluster.ts';

const forbidden = [
  'proxmox-ve',
  'pve-manager',
  'qemu-server',
  'pve-container',
  'pve-cluster',
  'pve-ha-manager',
  'corosync',
  'ceph-osd',
  'proxroll',
  'proxmox-kernel-6.14.8-2-pve-signed',
  'pve-kernel-6.14.8-2-pve',
];
for (const name of forbidden)
  test(`protects ${name} from removal`, () =>
    assert.deepEqual(findForbiddenPackageRemovals({ ...emptyPackageSet, removals: ['libfoo1', name] }, '6.14.8-2-pve'), [name]));

for (const name of ['libfoo1', 'proxmox-kernel-6.8.12-1-pve-signed', 'python3-ceph-argparse'])
  test(`allows the removal of ${name}`, () =>
    assert.deepEqual(findForbiddenPackageRemovals({ ...emptyPackageSet, removals: [name] }, '6.14.8-2-pve'), []));

test('still protects essential packages if the running kernel is unknown', () =>
  assert.deepEqual(
    findForbiddenPackageRemovals({ ...emptyPackageSet, removals: ['corosync', 'proxmox-kernel-6.14.8-2-pve-signed'] }, undefined),
    ['corosync'],
  ));

const surprising: readonly (readonly [name: string, allowed: readonly string[], surprises: boolean])[] = [
  ['libfoo1', [], true],
  ['libfoo1', ['libfoo*'], false],
  ['proxmox-kernel-6.8.12-1-pve-signed', [], false],
  ['proxmox-kernel-helper', [], true],
  ['pve-kernel-helper', [], true],
];
for (const [name, allowed, surprises] of surprising)
  test(`${surprises ? 'asks' : 'does not ask'} before removing ${name}${allowed.length === 0 ? '' : ` where ${allowed.join()} is allowed`}`, () =>
    assert.deepEqual(
      findUnexpectedPackageRemovals({ ...emptyPackageSet, removals: [name] }, '6.14.8-2-pve', allowed),
      surprises ? [name] : [],
    ));

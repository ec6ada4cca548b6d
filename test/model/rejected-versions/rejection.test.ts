import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { assessRejection } from '../../../src/model/rejected-versions/rejection-request.ts';
import { listLeftOutUpdates } from '../../../src/model/rejected-versions/rejection-text.ts';
import {
  findRejection,
  getKernelRejectionTarget,
  listRejectedVersionsInUse,
  matchesPattern,
  type Rejection,
} from '../../../src/model/rejected-versions/rejection.ts';
import { recordWithheldUpdates } from '../../../src/model/packages/withheld.ts';
import { assertProperty } from '../../support/property.ts';

test('a pattern matches like the regular expression in which * is anything', () => {
  const words = (...characters: string[]) => fc.string({ unit: fc.constantFrom(...characters), maxLength: 6 });
  assertProperty(
    fc.property(words('1', '.', 'a', '*'), words('1', '.', 'A'), (pattern, text) => {
      const expression = new RegExp(`^${pattern.replaceAll('.', '\\.').replaceAll('*', '.*')}$`, 'i');
      assert.equal(matchesPattern(pattern, text), expression.test(text));
    }),
    2000,
  );
});

test('the rejection of a kernel series covers its images and headers, and only on its machine', () => {
  const rejections: Rejection[] = [{ package: 'proxmox-kernel-6.17', version: '6.17.4-2', reason: '', atMs: 0, machine: 'pve1' }];
  const isRejected = (name: string, version = '6.17.4-2', machine = 'pve1') =>
    findRejection(rejections, machine, name, version) !== undefined;
  for (const name of ['proxmox-kernel-6.17', 'proxmox-kernel-6.17.4-2-pve-signed', 'proxmox-headers-6.17', 'proxmox-headers-6.17.4-2-pve'])
    assert.equal(isRejected(name), true, name);
  assert.equal(isRejected('proxmox-kernel-helper'), false);
  assert.equal(isRejected('proxmox-kernel-6.17', '6.17.4-20'), false);
  assert.equal(isRejected('proxmox-kernel-6.17', '6.17.4-2', 'pve2'), false);
});

test('finds the package version of a kernel release', () => {
  assert.deepEqual(getKernelRejectionTarget('7.0.14-30-pve'), { package: 'proxmox-kernel-7.0', version: '7.0.14-30' });
  assert.deepEqual(getKernelRejectionTarget('6.14.11-4-bpo12-pve'), { package: 'proxmox-kernel-6.14', version: '6.14.11-4~bpo12*' });
});

test('names the version that apt falls back to, unless that is rejected or not newer than the installed one', () => {
  const machines = [{ machine: 'pve1', isNode: true, installed: ['2'], offered: ['1', '2', '3', '4'] }];
  const matched = { kind: 'matched', versions: ['4'], installedOn: [] };
  assert.deepEqual(assessRejection('4', [], machines), { ...matched, fallbacks: ['3'] });
  assert.deepEqual(assessRejection('4', ['3'], machines), { ...matched, fallbacks: [] });
  assert.deepEqual(assessRejection('3', [], machines), { ...matched, versions: ['3'], fallbacks: [] });
});

test('an update that apt keeps back because of a pin waits for the rejected one, and one on hold stays kept back', () => {
  const change = (name: string, origin = 'Proxmox:stable') => ({ name, from: '1', to: '2', origin });
  const set = recordWithheldUpdates(
    { changes: [change('bash')], removals: [], keptBack: ['vim', 'qemu-server'] },
    { changes: [change('bash'), change('libfoo', 'Debian-Security:13'), change('qemu-server')], removals: [], keptBack: ['vim'] },
    [
      { package: 'corosync', version: '9', cause: 'rejected', reason: 'unrelated' },
      { package: 'libfoo', version: '2', cause: 'rejected', reason: 'leaks' },
    ],
  );
  assert.deepEqual(set.keptBack, ['vim']);
  assert.deepEqual(listLeftOutUpdates(set), [
    'rejected: libfoo 2 (leaks), so qemu-server must wait too, which leaves out 1 security update',
  ]);
});

test('does not call the version rejected on which * keeps a machine', () => {
  const list = (version: string) => listRejectedVersionsInUse([{ package: 'php', version, reason: '', atMs: 0 }], '110', { php: '8.4.1' });
  assert.deepEqual(list('*'), []);
  assert.deepEqual(list('8.4.*'), ['php 8.4.1']);
});

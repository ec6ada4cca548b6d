import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listSurplusNodeArchives } from '../../../src/model/packages/archive-retention.ts';

const upgrade = { changes: [{ name: 'qemu:amd64', from: '8', to: '10', origin: 'Proxmox' }], removals: ['libzfs6'] };

for (const [title, name, version, isDeleted] of [
  ['the installed version', 'qemu', '10', false],
  ['the version that the upgrade has replaced', 'qemu', '8', false],
  ['a version that is still to be installed', 'qemu', '11', false],
  ['the previous version of a package that an earlier run has upgraded', 'bash', '4', false],
  ['a package that this upgrade has removed', 'libzfs6', '2', false],
  ['an older version', 'qemu', '7', true],
  ['a version that was skipped or rolled back', 'qemu', '9', true],
  ['a kernel that is no longer installed', 'proxmox-kernel-6.8.4-2-pve', '6.8.4-2', true],
] as const)
  test(`a node ${isDeleted ? 'deletes' : 'keeps'} ${title}`, () => {
    const archives = [{ file: `${name}_${version}_amd64.deb`, name, version, sizeBytes: 1 }];
    assert.deepEqual(listSurplusNodeArchives(archives, { qemu: '10', bash: '5' }, upgrade), isDeleted ? archives : []);
  });

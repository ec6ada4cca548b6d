import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildDiskCheckKey, describeDiskCheck } from '../../../src/stages/machines/disk-checks.ts';

const sentences = [
  'array md0 has all of its disks',
  '/srv/a:b c has all of its devices',
  '/dev/sdb has no errors',
  '/dev/sda reports itself healthy',
];
const keys = ['raid-complete:md0', 'btrfs-complete:/srv/a:b c', 'btrfs-error-free:/dev/sdb', 'smart-passed:/dev/sda'];

test('describes each disk check, and shows an unknown key as it is', () => {
  assert.equal(buildDiskCheckKey('raid-complete', 'md0'), 'raid-complete:md0');
  assert.deepEqual(keys.map(describeDiskCheck), sentences);
  assert.equal(describeDiskCheck('zfs:tank'), 'zfs:tank');
});

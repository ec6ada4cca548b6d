import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isNewVolumeName } from '../../../src/model/guests/guest-restore.ts';

test('knows the names that a restore gives to its volumes, and no other', () => {
  const replaced = ['thin:vm-108-disk-0', 'thin:vm-108-disk-2', 'files:108/vm-108-disk-1.qcow2'];
  const restore = {
    unit: 'restore',
    replaced: replaced.map((volume, index) => ({ key: `scsi${index}`, storage: volume.replace(/:.*/, ''), volume })),
    storages: ['thin', 'files'],
    earlierVolumes: [...replaced, 'thin:vm-108-disk-3'],
  };
  const candidates = [
    ...[0, 1, 2, 3, 4, 5].map((number) => `thin:vm-108-disk-${number}`),
    ...['files:108/vm-108-disk-0.qcow2', 'files:108/vm-108-disk-1.raw', 'files:108/vm-108-disk-2.qcow2', 'files:108/data.raw'],
    ...['other:vm-108-disk-0', 'thin:vm-108-state-saved', 'thin:vm-108-cloudinit'],
  ];
  assert.deepEqual(
    candidates.filter((volume) => isNewVolumeName(volume, restore)),
    ['thin:vm-108-disk-1', 'thin:vm-108-disk-4', 'files:108/vm-108-disk-0.qcow2', 'thin:vm-108-cloudinit'],
  );
});

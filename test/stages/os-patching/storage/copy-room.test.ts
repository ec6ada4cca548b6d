import assert from 'node:assert/strict';
import { test } from 'node:test';
import { unknownValue } from '../../../../src/model/query-result.ts';
import { describeCopyRoom } from '../../../../src/stages/os-patching/storage/copy-room.ts';
import { createStoredGuest, getShop } from '../saved-state/stored-guest.ts';

const warning = ', and a full storage stops its guests, so free up space first or name another storage with --storage';

async function readCluster(config: string) {
  const { harness } = await createStoredGuest({ kind: 'qemu', guestYaml: 'disk: 8GiB', vmConfigYaml: config });
  return harness.context.getClusterState();
}

// The storage has 60 of 100 GiB free, of which 16 GiB are to spare.
for (const [sizeGib, ending] of [
  [20, ''],
  [25, warning],
] as const)
  test(`adds up two disks of ${sizeGib} GiB on one storage, and ${ending === '' ? 'finds room' : 'warns'}`, async () => {
    const disk = (index: number): string => `scsi${index}: 'san:vm-120-disk-${index},size=${sizeGib}G'`;
    const cluster = await readCluster(`${disk(1)}, ${disk(2)}, unused0: 'san:vm-120-disk-3'`);
    const statement = describeCopyRoom(getShop(cluster), cluster);
    assert.match(statement, /^the copy takes up to 8(\.0)? GiB of space on thin \(.* were free\) and /);
    assert.ok(statement.endsWith(`up to ${sizeGib * 2} GiB of space on san (60 GiB were free)${ending}`), statement);
  });

test('warns if the free space or the guest is unknown', async () => {
  const cluster = await readCluster('');
  assert.ok(describeCopyRoom(getShop(cluster), { storages: unknownValue('no answer') }).endsWith(`(which reports no size)${warning}`));
  assert.equal(describeCopyRoom(undefined, cluster), `the copy takes as much space as the guest${warning}`);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../engine/harness.ts';

async function patchGuest(used: string, snapshot: boolean, pending: number): Promise<string> {
  const { log } = await runInlineScenario(`
intent: A guest on thick LVM must be snapshotted only if a second volume for each of its disks fits
world: three-nodes
due: []
storages: { san: { type: lvm, shared: true, content: images, total: 200GiB, used: ${used} } }
guests:
  110:
    name: wiki
    on: pve2
    config:
      agent: '1'
      scsi0: 'san:vm-110-disk-0.qcow2,size=32G'
      scsi1: 'san:vm-110-disk-1.qcow2,size=8G'
      unused0: 'san:vm-110-disk-2.qcow2'
    inside: { pending: [{ name: curl, from: 8.14.1-1, to: 8.14.1-2 }] }
config: { guests: { patch: { 110: { name: wiki, snapshot: ${snapshot} } } } }
expect: { run: finished, guests: { 110: { packages-pending: ${pending} } } }
`);
  return log.join('\n');
}

test('skips a guest whose snapshot does not fit', async () =>
  assert.match(
    await patchGuest('161GiB', true, 1),
    /has 39 GiB free, and a snapshot of this guest takes the full size of its disks, 40 GiB/,
  ));

test('takes a snapshot that just fits', async () => assert.match(await patchGuest('160GiB', true, 0), /snapshot: done/));

test('needs no room without a snapshot', async () => assert.doesNotMatch(await patchGuest('200GiB', false, 0), /GiB free/));

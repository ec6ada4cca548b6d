import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { listApprovedDigests, readApprovalFile } from '../../../src/engine/approval/approval-file.ts';
import type { StateStore } from '../../../src/ports/store.ts';
import { createTestWorld } from '../../sim/test-world.ts';

function createStore(files: Readonly<Record<string, string>>): StateStore {
  const disk = new SimDisk(createTestWorld(threeNodeWorld).clock);
  for (const [path, text] of Object.entries(files)) disk.files.set(path, text);
  return disk.open();
}

test('reads who has approved which plan of a schedule, and makes the reason one line', async () => {
  const store = createStore({
    'approved.json': '{"digest":"0123456789ab","atMs":1000}',
    'schedules/nightly/approved.json': '{"digest":"ba9876543210","atMs":2000,"by":"ada","reason":"CHG-7\\nagreed"}',
  });
  assert.deepEqual(await readApprovalFile(store, 'default'), { digest: '0123456789ab', atMs: 1000 });
  assert.deepEqual(await readApprovalFile(store, 'nightly'), { digest: 'ba9876543210', atMs: 2000, by: 'ada', reason: 'CHG-7 agreed' });
  assert.equal(await readApprovalFile(store, 'weekly'), undefined);
});

test('a damaged file approves nothing', async () => {
  const badDigests = ['x0123456789ab', '0123456789abx', '0123'].map((digest) => JSON.stringify({ digest, atMs: 1 }));
  for (const text of ['{"digest":', '{"digest":"0123456789ab"}', ...badDigests])
    assert.equal(await readApprovalFile(createStore({ 'approved.json': text }), 'default'), undefined, text);
});

test('lists the approved digests of all schedules that have one', async () => {
  const store = createStore({ 'schedules/nightly/approved.json': '{"digest":"ba9876543210","atMs":2000}' });
  assert.deepEqual(await listApprovedDigests(store), ['ba9876543210']);
});

test('an approval that a run is using is not valid, but keeps its plan', async () => {
  const store = createStore({ 'used-approval.json': '{"digest":"ba9876543210","atMs":2000}' });
  assert.deepEqual([await readApprovalFile(store, 'default'), await listApprovedDigests(store)], [undefined, ['ba9876543210']]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  deleteApproval,
  readApproval,
  readApprovedPlan,
  readApprovedTargets,
  saveApproval,
  saveUsedApproval,
  settleUsedApproval,
  withdrawApprovals,
} from '../../../src/engine/approval/approval.ts';
import { savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import { buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { withSpec } from '../../builders/run-spec.ts';

const approval = { digest: '0123456789ab', by: 'ada', atMs: 1000 };

test('stores an approval until a run uses it, and keeps one that was given after the run began', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  assert.deepEqual([await readApproval(store), await readApprovedPlan(store)], [undefined, undefined]);
  for (const [usedAtMs, expected] of [
    [999, approval],
    [1000, undefined],
    [undefined, undefined],
  ] as const) {
    await harness.drive(saveApproval(store, approval));
    await harness.drive(deleteApproval(store, 'default', usedAtMs));
    assert.deepEqual(await readApproval(store), expected);
  }
});

test('returns the approved plan', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  harness.disk.files.set('approved.json', JSON.stringify(approval));
  assert.deepEqual(await readApprovedPlan(store), approval);
  const plan = buildTestPlan();
  harness.disk.files.set('plans/01-0123456789ab.json', JSON.stringify(plan));
  assert.deepEqual(await readApprovedPlan(store), { ...approval, plan });
});

for (const text of ['{"digest":', ...['x0123456789ab', '0123456789abx', '0123'].map((digest) => JSON.stringify({ digest, atMs: 1 }))])
  test(`approves nothing with the damaged file ${text}, and can delete it`, async () => {
    const harness = await EngineHarness.create();
    const { store } = harness.runtime.ports;
    harness.disk.files.set('approved.json', text);
    assert.deepEqual([await readApproval(store), await readApprovedPlan(store)], [undefined, undefined]);
    await harness.drive(deleteApproval(store, 'default', 5));
    assert.equal(harness.disk.files.has('approved.json'), false);
  });

test('limits the timer to the targets of the approved plan only if the timer needs an approval', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  const read = (timer: 'any-plan' | 'approved-plans') => readApprovedTargets(store, { timer });
  const approve = (digest: string) => harness.drive(saveApproval(store, { digest, atMs: 0 }));
  assert.equal(await read('approved-plans'), undefined);
  await approve('0123456789ab');
  assert.equal(await read('approved-plans'), undefined);
  await approve(await harness.drive(savePlanByDigest(store, buildTestPlan())));
  assert.equal(await read('approved-plans'), undefined);
  const targets = { requested: ['tag:web'], nodes: [], machines: [], unpatchedGuests: [] };
  await approve(await harness.drive(savePlanByDigest(store, buildTestPlan({ targets }))));
  assert.deepEqual([await read('approved-plans'), await read('any-plan')], [['tag:web'], undefined]);
});

test("the default schedule's approved targets do not limit a named schedule", async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  const targets = { requested: ['tag:web'], nodes: [], machines: [], unpatchedGuests: [] };
  const digest = await harness.drive(savePlanByDigest(store, buildTestPlan({ targets })));
  await harness.drive(saveApproval(store, { digest, atMs: 0 }));
  assert.equal(await readApprovedTargets(store, { timer: 'approved-plans', ...withSpec({ schedule: { name: 'nightly' } }) }), undefined);
});

test('withdraws the approval of one schedule or of all, and names those that had one', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  for (const schedule of ['default', 'monthly', 'nightly']) await harness.drive(saveApproval(store, approval, schedule));
  assert.deepEqual(await harness.drive(withdrawApprovals(store, 'monthly')), ['monthly']);
  assert.deepEqual(await harness.drive(withdrawApprovals(store, 'monthly')), []);
  assert.deepEqual(await harness.drive(withdrawApprovals(store)), ['default', 'nightly']);
  assert.equal(await readApproval(store, 'nightly'), undefined);
});

const newer = { ...approval, atMs: 2000 };
for (const [what, meanwhile, action, expected] of [
  ['is restored', 'nothing', 'restore', approval],
  ['is copied', 'nothing', 'copy', approval],
  ['is deleted', 'nothing', 'delete', undefined],
  ['does not replace a newer one', 'approve', 'restore', newer],
  ['stays withdrawn', 'withdraw', 'restore', undefined],
] as const)
  test(`a used approval ${what}`, async () => {
    const harness = await EngineHarness.create();
    const { store } = harness.runtime.ports;
    await harness.drive(saveUsedApproval(store, approval, 'default'));
    if (meanwhile === 'approve') await harness.drive(saveApproval(store, newer));
    if (meanwhile === 'withdraw') await harness.drive(withdrawApprovals(store));
    await harness.drive(settleUsedApproval(store, 'default', action));
    assert.deepEqual(await readApproval(store), expected);
    assert.deepEqual(
      [harness.disk.files.has('approved.json'), harness.disk.files.has('used-approval.json')],
      [expected !== undefined, action === 'copy'],
    );
  });

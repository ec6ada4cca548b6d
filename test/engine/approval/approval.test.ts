import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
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
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import { planLayout, toStored } from '../../../src/model/stored-names.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { createTimerService } from '../../builders/stored-approval.ts';
import { EngineHarness } from '../harness.ts';
import { withSpec } from '../../builders/run-spec.ts';
import { keepOldSnapshotDefaults } from '../../compatibility/old-defaults.ts';

const folder = new URL('../../released/0.3.0/approvals/', import.meta.url);
/** Digests were computed differently up to 0.3.0. What that release stored must still be honoured. */
const legacyDigest = '273c56596656';

async function createUpgradedService() {
  const service = await createTimerService(readFileSync(new URL('nodes-and-guests.yaml', folder), 'utf8'), keepOldSnapshotDefaults);
  const stored = JSON.parse(readFileSync(new URL('nodes-and-guests.json', folder), 'utf8')) as Record<string, string>;
  for (const [path, text] of Object.entries(stored)) service.disk.files.set(path, text);
  return service;
}

test('executes the plan that --plan names by its digest from 0.3.0', async () => {
  const service = await createUpgradedService();
  assert.equal(await service.runs(['run', '--service', '--plan', legacyDigest]), 0, service.log);
  assert.deepEqual(service.world.node('pve2').apt.pending, []);
});

test('pauses if the plan that --plan names by its digest from 0.3.0 has changed', async () => {
  const service = await createUpgradedService();
  assert.equal(await service.runs(['run', '--service', '--node', 'pve2', '--plan', legacyDigest]), 4, service.log);
  assert.match(service.log, /\[plan\.moved\]/);
  assert.notEqual(service.world.node('pve2').apt.pending.length, 0);
});

test('finds a plan that 0.3.0 saved by the digest that this release shows for it', async () => {
  const service = await createUpgradedService();
  const { digest } = JSON.parse((await (await createUpgradedService()).calls(['plan', '--json'])).out) as { digest: string };
  assert.notEqual(digest, legacyDigest);
  const { exit, out } = await service.calls(['plan', 'diff', legacyDigest, digest, '--json']);
  assert.deepEqual([exit, JSON.parse(out)], [0, []]);
});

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

test('returns the approved plan, and shows its current digest even if it was saved under another', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  harness.disk.files.set('approved.json', JSON.stringify(approval));
  assert.deepEqual(await readApprovedPlan(store), approval);
  const plan = buildTestPlan();
  harness.disk.files.set('plans/01-0123456789ab.json', JSON.stringify(toStored(plan, planLayout)));
  assert.deepEqual(await readApprovedPlan(store), { ...approval, plan });
  assert.deepEqual(await readApproval(store), { ...approval, digest: computePlanDigest(plan) });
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

for (const [takenAtMs, restartCauses] of [
  [1000, [{ kind: 'security-fix', packages: [] }]],
  [1001, undefined],
] as const)
  test(`counts a possible restart of 0.5.0 only if its plan is not newer than the approval: ${takenAtMs} ms`, async () => {
    const harness = await EngineHarness.create();
    const { store } = harness.runtime.ports;
    const machine = buildTestMachinePlan({ note: 'is restarted if old code of libssl3t64 is still in use after the upgrade' });
    const digest = await harness.drive(savePlanByDigest(store, buildTestPlan({ takenAtMs, machines: [machine] })));
    await harness.drive(saveApproval(store, { ...approval, digest }));
    assert.deepEqual((await readApprovedPlan(store))?.plan?.machines?.[0]?.restartCauses, restartCauses);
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

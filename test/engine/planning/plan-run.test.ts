import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import { buildFullPlan } from '../../../src/engine/planning/build-plan.ts';
import { readApproval, saveApproval } from '../../../src/engine/approval/approval.ts';
import { deleteUsedApproval, planAndAdmitRun, RunStartRefusedError } from '../../../src/engine/planning/plan-run.ts';
import { findPlanByDigest, savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { MachinePatchStage, PreflightCheckScope, Runtime } from '../../../src/engine/context/runtime.ts';
import type { RunTrigger } from '../../../src/gates/admission/admission.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness, type HarnessOptions } from '../harness.ts';
import { withScope } from '../../builders/run-spec.ts';
import type { RunScope } from '../../../src/model/run/run-spec.ts';

const timer: RunTrigger = { kind: 'timer' };
const operator: RunTrigger = { kind: 'operator' };
const byTimer: HarnessOptions = { config: { timer: 'approved-plans' }, began: { trigger: 'timer' } };
const otherDigest = '0123456789ab';
const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '6.14.11-5-pve', to: '6.14.8-2-pve', rejects: [] };
const finding: Finding = { check: 'quorum', severity: 'warning', subject: 'pve2', headline: 'pve2 is slow', evidence: '', advice: '' };

function createRun(options: HarnessOptions = {}): Promise<EngineHarness> {
  return EngineHarness.create({ later: [], nodes: { check: () => [] }, ...options });
}

function admit({ context, runtime }: EngineHarness, trigger: RunTrigger, changes: Partial<Runtime> = {}): Promise<void> {
  return planAndAdmitRun(context.getClusterState(), { ...context, runtime: { ...runtime, ...changes } }, trigger);
}

async function approveCurrentPlan(harness: EngineHarness): Promise<void> {
  const { runtime, context } = harness;
  const plan = await harness.drive(buildFullPlan(runtime, context.getClusterState(), []));
  const digest = await harness.drive(savePlanByDigest(runtime.ports.store, plan));
  await harness.drive(saveApproval(runtime.ports.store, { digest, atMs: harness.clock.now() }));
}

/** Every harness has the same cluster, and so the same plan. */
const currentDigest = await createRun({}).then(async (harness) =>
  computePlanDigest(await harness.drive(buildFullPlan(harness.runtime, harness.context.getClusterState(), []))),
);

async function isApproved({ runtime }: EngineHarness): Promise<boolean> {
  return (await readApproval(runtime.ports.store)) !== undefined;
}

async function getRefusal(harness: EngineHarness): Promise<RunStartRefusedError['verdict']> {
  const error = await harness.drive(admit(harness, timer)).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof RunStartRefusedError);
  assert.deepEqual([error.name, harness.events], ['RunStartRefusedError', []]);
  return error.verdict;
}

test('checks and plans the selected nodes, and stores the plan with the state that it is based on', async () => {
  const scopes: PreflightCheckScope[] = [];
  const harness = await createRun({
    began: { only: ['pve2'], accepted: [{ id: 'pve2/clock', subject: 'pve2', headline: '', atMs: 0 }] },
    nodes: { check: (_cluster, _config, scope) => (scopes.push(scope), [finding]) },
  });
  await harness.drive(admit(harness, operator));
  const [made] = harness.listEvents('plan.made');
  assert.deepEqual([made?.plan.nodePlans.map(({ node }) => node), made?.findings], [['pve2'], [finding]]);
  assert.deepEqual(scopes, [{ run: '20260301-0400-0a84', only: ['pve2'], refreshed: true, accepted: ['pve2/clock'] }]);
  assert.match(harness.disk.files.get('runs/20260301-0400-0a84/plan.json') ?? '', /"nodePlans"/);
  assert.match(harness.disk.files.get('runs/20260301-0400-0a84/snapshot.json') ?? '', /"ownNode"/);
});

test('does not plan a machine again whose turn is over', async () => {
  const machines = ['hall', 'attic'].map((node) => buildTestMachinePlan({ stage: 'lamps', machine: node, steps: [] }));
  const lamps: MachinePatchStage = { name: 'lamps', steps: {}, plan: () => Promise.resolve({ machines, skippedMachines: [] }) };
  const harness = await createRun({ later: [lamps] });
  await harness.record({ type: 'node.done', machine: 'hall', packages: 0, rebooted: false, left: [] });
  await harness.drive(admit(harness, operator));
  assert.deepEqual(
    harness.context.state().plan?.machines?.map(({ machine }) => machine),
    ['attic'],
  );
});

test('refuses the timer if the cluster was put on hold after the run began, and keeps the approval', async () => {
  const harness = await createRun(byTimer);
  await approveCurrentPlan(harness);
  harness.world.node('pve1').files.set('/etc/proxroll/maintenance', 'reason: audit\n');
  assert.deepEqual([(await getRefusal(harness)).kind, await isApproved(harness)], ['held', true]);
});

test('refuses the timer a plan that is not approved, and saves it for review', async () => {
  const harness = await createRun(byTimer);
  const verdict = await getRefusal(harness);
  assert.equal(verdict.kind, 'blocked');
  const [, digest = ''] = /-(\w{12})\.json$/.exec((await harness.runtime.ports.store.list('plans')).join()) ?? [];
  assert.equal((await findPlanByDigest(harness.runtime.ports.store, digest))?.nodePlans.length, 3);
});

const uses: readonly [run: string, options: HarnessOptions, trigger: RunTrigger, isKept: boolean][] = [
  ["the timer's run", byTimer, timer, false],
  ["the timer's run that an operator continues", byTimer, operator, false],
  ["an operator's run", { ...byTimer, began: {} }, operator, true],
  ['a drain', { ...byTimer, began: { trigger: 'timer', manualNode: 'pve2' } }, operator, true],
  ['a rollback', { ...byTimer, began: { trigger: 'timer', rollback } }, operator, true],
];
for (const [run, options, trigger, isKept] of uses)
  test(`${run} ${isKept ? 'leaves the approval' : 'uses the approval up'}`, async () => {
    const harness = await createRun(options);
    await approveCurrentPlan(harness);
    await harness.drive(admit(harness, trigger));
    assert.equal(await isApproved(harness), isKept);
  });

test('runs a requested plan, and uses the approval up', async () => {
  const harness = await createRun({ began: { approved: currentDigest } });
  await approveCurrentPlan(harness);
  await harness.drive(admit(harness, operator));
  assert.deepEqual([harness.listEvents('plan.made').length, await isApproved(harness)], [1, false]);
});

const targets = { requested: ['pve2', 'tag:web'], nodes: ['pve2'], machines: [], unpatchedGuests: [] };
const leftovers: readonly [what: string, options: HarnessOptions, approvedAfterMs: number, isPlanned: boolean, isKept: boolean][] = [
  ['that its plan has used', byTimer, 5000, true, false],
  ['that was given after its plan', byTimer, 5001, true, true],
  ['that it has not used yet', byTimer, 0, false, true],
  ['that it did not need', {}, 0, true, true],
  ['if an operator has limited it to targets', { began: { targets, approved: otherDigest } }, 0, true, true],
  ['for its targets', { ...byTimer, began: { targets, trigger: 'timer' } }, 0, true, false],
];
for (const [what, options, approvedAfterMs, isPlanned, isKept] of leftovers)
  test(`a resumed run ${isKept ? 'keeps' : 'deletes'} an approval ${what}`, async () => {
    const harness = await createRun(options);
    const { beganAtMs } = harness.context.state();
    if (isPlanned) await harness.record({ type: 'plan.made', plan: buildTestPlan({ takenAtMs: beganAtMs + 5000 }) });
    await harness.drive(saveApproval(harness.runtime.ports.store, { digest: otherDigest, atMs: beganAtMs + approvedAfterMs }));
    await harness.drive(deleteUsedApproval(harness.runtime, harness.context.state(), operator));
    assert.equal(await isApproved(harness), isKept);
  });

const restart = (options: string): string => `then review and confirm the new plan: proxroll run${options}`;
const restarts: readonly [began: HarnessOptions['began'], scope: Partial<RunScope>, advice: string][] = [
  [{ rebootOnly: 'due' }, {}, restart('')],
  [{ only: ['pve2'], rebootOnly: 'all' }, {}, restart(' --node pve2 --reboot-only')],
  [{}, { stages: ['pve'] }, restart(' --stage nodes')],
  [{ only: ['pve2'], targets }, {}, restart(' pve2 tag:web')],
  [{ only: ['pve2'], schedule: { name: 'nightly' } }, {}, restart(' --schedule nightly')],
  [{ manualNode: 'pve2' }, {}, 'then: proxroll drain pve2'],
];
for (const [began, scope, advice] of restarts)
  test(`pauses if the requested plan has changed, and advises: ${advice}`, async () => {
    const harness = await createRun({ began: { ...began, approved: otherDigest } });
    const { code, reason } = await harness.driveToPause(
      admit(harness, operator, { config: { ...harness.runtime.config, ...withScope(scope) } }),
    );
    assert.deepEqual(
      [code, reason.headline, String(reason.advice), harness.events],
      ['plan.moved', 'the cluster has changed since plan 0123456789ab was approved', `proxroll cancel; ${advice}`, []],
    );
  });

test('advises to repeat a rollback whose confirmed plan has changed', async () => {
  const harness = await createRun({ began: { rollback, approved: otherDigest } });
  const { reason } = await harness.driveToPause(admit(harness, operator));
  assert.equal(String(reason.advice), 'review and confirm the new plan: proxroll rollback pve2');
});

const records: readonly [title: string, options: HarnessOptions, trigger: RunTrigger, isSamePlan: boolean, isNamed: boolean][] = [
  ["names the approver of the timer's run", byTimer, timer, true, true],
  ["names the approver of the timer's run that does less than was approved", byTimer, timer, false, true],
  ['names the approver of the plan that an operator has asked for', { began: { approved: currentDigest } }, operator, true, true],
  ['names no approver if the operator has asked for another plan', { began: { approved: currentDigest } }, operator, false, false],
  ['names no approver of a run that does not use the approval', {}, operator, true, false],
];
for (const [title, options, trigger, isSamePlan, isNamed] of records)
  test(title, async () => {
    const harness = await createRun(options);
    const { store } = harness.runtime.ports;
    const plan = await harness.drive(buildFullPlan(harness.runtime, harness.context.getClusterState(), []));
    const approved = isSamePlan ? plan : { ...plan, machines: [buildTestMachinePlan()] };
    const approval = { digest: await harness.drive(savePlanByDigest(store, approved)), atMs: 1000, by: 'ada', reason: 'CHG-7' };
    await harness.drive(saveApproval(store, approval));
    await harness.drive(admit(harness, trigger));
    assert.deepEqual(harness.listEvents('plan.made')[0]?.approval, isNamed ? approval : undefined);
  });

test('runs the plan that an operator has asked for without any approval', async () => {
  const harness = await createRun({ began: { approved: currentDigest } });
  await harness.drive(admit(harness, operator));
  assert.deepEqual(
    harness.listEvents('plan.made').map(({ approval }) => approval),
    [undefined],
  );
});

test("an operator's run of a schedule with targets uses up that schedule's approval", async () => {
  const harness = await createRun({ began: { targets, schedule: { name: 'nightly' }, approved: otherDigest } });
  const { store } = harness.runtime.ports;
  await harness.record({ type: 'plan.made', plan: buildTestPlan(), approval: { digest: otherDigest, atMs: 0 } });
  await harness.drive(saveApproval(store, { digest: otherDigest, atMs: 0 }, 'nightly'));
  await harness.drive(deleteUsedApproval(harness.runtime, harness.context.state(), operator));
  assert.equal(await readApproval(store, 'nightly'), undefined);
});

for (const [what, began, isUsed] of [
  ['without targets', {}, true],
  ['with its own targets', { targets }, false],
  ["with a schedule's targets", { targets, schedule: { name: 'default' } }, true],
] as const)
  test(`an operator's run ${what} that the timer has to plan ${isUsed ? 'uses' : 'keeps'} the approval`, async () => {
    const harness = await createRun({ ...byTimer, began });
    await approveCurrentPlan(harness);
    await harness.drive(admit(harness, timer));
    assert.equal(await isApproved(harness), !isUsed);
  });

test('the timer keeps the approval when it resumes a run that an operator has planned', async () => {
  const harness = await createRun({ ...byTimer, began: {} });
  await harness.record({ type: 'plan.made', plan: buildTestPlan() });
  await harness.drive(saveApproval(harness.runtime.ports.store, { digest: otherDigest, atMs: 0 }));
  await harness.drive(deleteUsedApproval(harness.runtime, harness.context.state(), timer));
  assert.equal(await isApproved(harness), true);
});

for (const [who, began, isKept] of [
  ['the timer', { trigger: 'timer' }, true],
  ['an operator', {}, false],
] as const)
  test(`a run that ${who} has started ${isKept ? 'keeps' : 'does not keep'} its used approval for a retry`, async () => {
    const harness = await createRun({ ...byTimer, began });
    await approveCurrentPlan(harness);
    await harness.drive(admit(harness, timer));
    assert.equal(harness.disk.files.has('used-approval.json'), isKept);
  });

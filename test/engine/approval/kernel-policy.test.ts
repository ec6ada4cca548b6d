import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saveApproval } from '../../../src/engine/approval/approval.ts';
import { continueKernelPolicy, withKernelPolicy } from '../../../src/engine/approval/kernel-policy.ts';
import { savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { RunTrigger, UnfinishedRun } from '../../../src/gates/admission/admission.ts';
import type { KernelDecisions, KernelWaitPolicy } from '../../../src/model/kernels/kernel-waits.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { clusterState } from '../../builders/cluster.ts';
import { buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const timer: RunTrigger = { kind: 'timer' };
const operator: RunTrigger = { kind: 'operator' };
const operatorNow: RunTrigger = { kind: 'operator', ignoreWindows: true };
const decided: KernelDecisions = { series: { '7.0': 'wait' }, lead: { node: 'pve2' } };
const decidedPlan = buildTestPlan({ kernelDecisions: decided });
const unplanned: UnfinishedRun = { phase: 'paused' };
const planned: UnfinishedRun = { phase: 'paused', plan: decidedPlan };

function createHarness(timerSetting = 'approved-plans'): Promise<EngineHarness> {
  return EngineHarness.create({ config: { timer: timerSetting } });
}

async function getPolicy(harness: EngineHarness, trigger: RunTrigger, run?: UnfinishedRun): Promise<KernelWaitPolicy | undefined> {
  return (await harness.drive(withKernelPolicy(harness.runtime, trigger, run))).config.kernelPolicy;
}

async function approve(harness: EngineHarness, plan: Plan): Promise<string> {
  const { store } = harness.runtime.ports;
  const digest = await harness.drive(savePlanByDigest(store, plan));
  await harness.drive(saveApproval(store, { digest, atMs: 0 }));
  return digest;
}

const cases: readonly [title: string, trigger: RunTrigger, run: UnfinishedRun | undefined, policy: KernelWaitPolicy][] = [
  ['the timer waits for a new kernel series', timer, undefined, { waitsForSeries: true }],
  ['an operator waits only for the lead node', operator, undefined, {}],
  ['an operator who passes --now does not wait for the lead node', operatorNow, undefined, { skipsLeadNode: true }],
  [
    "the timer's run keeps waiting for the series if an operator resumes it",
    operator,
    { ...unplanned, trigger: 'timer' },
    { waitsForSeries: true },
  ],
  ['resuming with --now skips the lead node if the run has no plan yet', operatorNow, unplanned, { skipsLeadNode: true }],
  ['resuming with --now does not skip the lead node if the run has a plan', operatorNow, planned, { decided }],
  [
    'a run that was planned with --now still skips the lead node if the timer resumes it',
    timer,
    { ...planned, ignoreWindows: true },
    { waitsForSeries: true, skipsLeadNode: true, decided },
  ],
];
for (const [title, trigger, run, policy] of cases)
  test(title, async () => assert.deepEqual(await getPolicy(await createHarness(), trigger, run), policy));

test('passes on the time until a run that is planned in advance, and leaves the rest of the runtime as it is', async () => {
  const harness = await createHarness();
  const { config, ports } = await harness.drive(withKernelPolicy(harness.runtime, timer, undefined, 60_000));
  assert.deepEqual([config.kernelPolicy, config.timer], [{ waitsForSeries: true, aheadMs: 60_000 }, 'approved-plans']);
  assert.equal(ports, harness.runtime.ports);
});

test('the timer follows the approved plan only if it needs an approval', async () => {
  const [strict, free] = [await createHarness(), await createHarness('any-plan')];
  for (const harness of [strict, free]) await approve(harness, decidedPlan);
  assert.deepEqual(await getPolicy(strict, timer), { waitsForSeries: true, decided });
  assert.deepEqual(await getPolicy(free, timer), { waitsForSeries: true });
});

test('an operator follows a saved plan only by naming it', async () => {
  const harness = await createHarness();
  const digest = await approve(harness, decidedPlan);
  assert.deepEqual(await getPolicy(harness, { kind: 'operator', plan: digest }), { decided });
  assert.deepEqual(await getPolicy(harness, operator), {});
});

test('a damaged saved plan does not hinder an operator who names no plan', async () => {
  const harness = await createHarness();
  harness.disk.files.set('plans/01-aaaaaaaaaaaa.json', '{');
  assert.deepEqual(await getPolicy(harness, operator), {});
});

test('another look at the cluster keeps what the earlier look has decided', () => {
  const kernelPolicy: KernelWaitPolicy = { waitsForSeries: true, decided: { series: { '7.0': 'take' } } };
  assert.deepEqual(continueKernelPolicy({ kernelPolicy }, { ...clusterState(), kernelDecisions: decided }), {
    waitsForSeries: true,
    decided,
  });
});

test("the first look at the cluster keeps the run's policy", () =>
  assert.deepEqual(continueKernelPolicy({ kernelPolicy: { decided } }, undefined), { decided }));

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saveApproval } from '../../../src/engine/approval/approval.ts';
import {
  limitPlanToApproval,
  recordUpdatesLeftByApproval,
  warnOfUnavailableSecurityUpdates,
  withApprovedVersions,
} from '../../../src/engine/approval/approved-versions.ts';
import { savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { RunTrigger, UnfinishedRun } from '../../../src/gates/admission/admission.ts';
import { createApprovalPin } from '../../../src/model/packages/approved-versions.ts';
import type { PackageSet, WithheldUpdate } from '../../../src/model/packages/package-set.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { buildPackageSet, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { withSpec } from '../../builders/run-spec.ts';

const timer: RunTrigger = { kind: 'timer' };
const nano = { name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian' };
const openssl = { name: 'openssl', from: '3.5.1-1', to: '3.5.2-1', origin: 'Debian-Security:13/stable-security' };
const pins = [createApprovalPin([nano])];
const unapproved: WithheldUpdate = { ...openssl, cause: 'not-approved', reason: '' };
const withNodeSet = (set: PackageSet): Plan => buildTestPlan({ nodePlans: [buildTestNodePlan({ set })] });

async function createApproved(plan: Plan | undefined, config: object = {}): Promise<EngineHarness> {
  const harness = await EngineHarness.create({ config: { timer: 'approved-plans', ...config } });
  const { store } = harness.runtime.ports;
  if (plan !== undefined) await harness.drive(saveApproval(store, { digest: await harness.drive(savePlanByDigest(store, plan)), atMs: 0 }));
  return harness;
}

async function listLimitedMachines(
  { runtime }: EngineHarness,
  trigger: RunTrigger,
  run?: UnfinishedRun,
): Promise<readonly string[] | undefined> {
  const approvedVersions = (await withApprovedVersions(runtime, trigger, run)).config.spec?.approval?.versions;
  return approvedVersions && [...approvedVersions.keys()];
}

async function createRun(plan: Plan): Promise<EngineHarness> {
  const harness = await EngineHarness.create();
  await harness.record({ type: 'plan.made', plan });
  return harness;
}

test('limits each machine to its approved packages, and one that had nothing to install to none', async () => {
  const skippedMachines = [
    { subject: 'current', why: '', upToDate: true },
    { subject: 'limited', why: '', hasSkippedUpdates: true, leftByApproval: [unapproved] },
    { subject: 'stale', why: '', onlyNeedsRestart: true },
    { subject: 'waiting', why: '', awaitsNextRestart: true },
    { subject: 'unreachable', why: 'it does not answer' },
  ] as const;
  const { runtime } = await createApproved(buildTestPlan({ machines: [buildTestMachinePlan()], skippedMachines }));
  const { config } = await withApprovedVersions(runtime, timer);
  const none = { changes: [], removals: [], keptBack: [] };
  assert.equal(config.timer, 'approved-plans');
  assert.deepEqual(Object.fromEntries(config.spec?.approval?.versions ?? []), {
    pve2: { ...none, changes: [nano] },
    'ct 201 (dns)': none,
    current: none,
    limited: { ...none, withheld: [unapproved] },
    stale: none,
    waiting: none,
  });
});

test('limits a new run only if it needs an approval, has one, and must keep to its packages', async () => {
  const harness = await createApproved(buildTestPlan());
  assert.deepEqual(await listLimitedMachines(harness, timer), ['pve2']);
  assert.equal(await listLimitedMachines(harness, { kind: 'operator' }), undefined);
  assert.equal(await listLimitedMachines(await createApproved(undefined), timer), undefined);
  assert.equal(await listLimitedMachines(await createApproved(buildTestPlan(), { on_repository_change: 'continue' }), timer), undefined);
});

test('limits a resumed run to its own plan if the timer ran that with an approval, or it has an approval pin', async () => {
  const harness = await createApproved(undefined);
  const list = (run: Partial<UnfinishedRun>) => listLimitedMachines(harness, timer, { phase: 'paused', plan: buildTestPlan(), ...run });
  const machines = [buildTestMachinePlan(), buildTestMachinePlan({ machine: 'nas', set: buildPackageSet({ pins }) })];
  assert.deepEqual(await list({ trigger: 'timer', approved: '0123456789ab' }), ['pve2']);
  assert.deepEqual(await list({ plan: buildTestPlan({ machines }) }), ['pve2', 'ct 201 (dns)', 'nas']);
  assert.equal(await list({ trigger: 'timer' }), undefined);
  assert.equal(await list({ approved: '0123456789ab' }), undefined);
});

test("adds an update that has appeared since to the machine's plan, if the approval leaves it out", async () => {
  const machines = [buildTestMachinePlan({ machine: 'nas', set: buildPackageSet({ changes: [{ ...nano, name: 'vim' }] }) })];
  const harness = await createRun(buildTestPlan({ machines }));
  const record = async (now: Partial<PackageSet>) => {
    await harness.drive(recordUpdatesLeftByApproval('nas', buildPackageSet(now), harness.context));
    return harness.context.state().plan?.machines?.[0]?.set;
  };
  assert.equal((await record({ withheld: [unapproved] }))?.withheld, undefined);
  assert.equal((await record({ pins }))?.withheld, undefined);
  const revised = await record({ pins, withheld: [unapproved] });
  assert.deepEqual([revised?.changes.map(({ name }) => name), revised?.withheld], [['vim'], [unapproved]]);
});

test('leaves the plan as it is for a machine that it does not know', async () => {
  const harness = await createRun(buildTestPlan());
  await harness.drive(recordUpdatesLeftByApproval('nas', buildPackageSet({ pins }), harness.context));
  assert.deepEqual(harness.listEvents('plan.revised'), []);
});

test('warns once of each machine whose approved security update is no longer available', async () => {
  const lost = (change: typeof nano): WithheldUpdate => ({ ...change, cause: 'unavailable', reason: '' });
  const skippedMachines = [
    { subject: 'nas', why: '', leftByApproval: [lost(openssl)] },
    { subject: 'wiki', why: '', leftByApproval: [lost(nano), unapproved] },
  ];
  const harness = await createRun({ ...withNodeSet(buildPackageSet({ withheld: [lost(openssl), lost(nano)] })), skippedMachines });
  await harness.record({ type: 'warned', subject: 'pve2', headline: 'its clock is slow', advice: '' });
  await harness.drive(warnOfUnavailableSecurityUpdates(harness.context));
  await harness.drive(warnOfUnavailableSecurityUpdates(harness.context));
  assert.deepEqual(
    harness.listEvents('warned').map(({ subject, headline }) => `${subject}: ${headline}`),
    [
      'pve2: its clock is slow',
      'pve2: an approved security update can no longer be installed: openssl 3.5.2-1',
      'nas: an approved security update can no longer be installed: openssl 3.5.2-1',
    ],
  );
});

test('marks only the approved turns that an obstacle prevents', async () => {
  const { runtime } = await createApproved(
    buildTestPlan({ machines: ['stuck', 'current', 'off'].map((node) => buildTestMachinePlan({ machine: node })) }),
  );
  const skips = [
    { subject: 'stuck' },
    { subject: 'current', upToDate: true },
    { subject: 'off', isExpected: true },
    { subject: 'new' },
  ] as const;
  const plan = buildTestPlan({ skippedMachines: skips.map((skip) => ({ ...skip, why: '' })) });
  assert.equal(limitPlanToApproval(plan, runtime), plan);
  assert.deepEqual(
    limitPlanToApproval(plan, { ...runtime, config: { ...runtime.config, ...withSpec({ approval: { plan: buildTestPlan() } }) } }),
    plan,
  );
  const { skippedMachines } = limitPlanToApproval(plan, await withApprovedVersions(runtime, timer));
  assert.deepEqual(
    skippedMachines.map(({ hasApprovedWork }) => hasApprovedWork),
    [true, undefined, undefined, undefined],
  );
});

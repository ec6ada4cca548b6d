import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { admitGuestsOfStep } from '../../../src/engine/approval/admit-step.ts';
import type { NodePlan } from '../../../src/model/plan/plan.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import { buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const world: WorldSpec = {
  ...threeNodeWorld,
  guests: { 110: { kind: 'lxc', name: 'ca', on: 'pve2' }, 120: { kind: 'lxc', name: 'dns', on: 'pve2' } },
};
const drain: Step = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' };
const ca = { vmid: 110, title: 'ct 110 (ca)', effect: 'restart' } as const;
const dns = { vmid: 120, title: 'ct 120 (dns)', effect: 'restart' } as const;

async function createBoundRun(...nodePlans: readonly Partial<NodePlan>[]): Promise<EngineHarness> {
  const harness = await EngineHarness.create({ world, began: { approved: 'e1ff2239af0f' } });
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: nodePlans.map((track) => buildTestNodePlan(track)) }) });
  harness.events.length = 0;
  return harness;
}

function admitDrain({ context }: EngineHarness): Promise<void> {
  return admitGuestsOfStep(drain, context.getClusterState(), context);
}

test('pauses a bound run before a step restarts one guest more than the plan names', async () => {
  const harness = await createBoundRun({ disrupts: [ca] });
  const { code, reason } = await harness.driveToPause(admitDrain(harness));
  assert.deepEqual([code, reason.evidence], ['plan.moved', 'pve2: restarts ct 120 (dns)']);
});

test('leaves the plan as it is if it names every guest, even in the turn of another node', async () => {
  const harness = await createBoundRun({ disrupts: [ca] }, { node: 'pve3', disrupts: [dns] });
  await harness.drive(admitDrain(harness));
  assert.deepEqual(harness.events, []);
});

test('has nothing to admit before the run has a plan', async () => {
  const harness = await EngineHarness.create({ world });
  await harness.drive(admitDrain(harness));
  assert.deepEqual(harness.events, []);
});

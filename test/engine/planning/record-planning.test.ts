import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordPlanning } from '../../../src/engine/planning/record-planning.ts';
import type { MachinePatchStage } from '../../../src/engine/context/runtime.ts';
import type { InspectedSystem } from '../../../src/model/plan/planning-record.ts';
import { buildTestMachinePlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

test('adds what each stage has selected and inspected to the result of planning', async () => {
  const planned = { machines: [buildTestMachinePlan({ machine: 'lamp' })], skippedMachines: [] };
  const lamps: MachinePatchStage = { name: 'lamps', steps: {}, plan: () => Promise.resolve(planned) };
  // The recorder passes this value on without reading it.
  const system = {} as InspectedSystem;
  const { runtime, context } = await EngineHarness.create({ later: [lamps] });
  const result = await recordPlanning(runtime, async ({ stages, onSystemInspected }) => {
    onSystemInspected?.('lamp', system);
    return { planned: await stages.later[0]?.plan(runtime, context.getClusterState()) };
  });
  assert.deepEqual(result, { planned, record: { systems: { lamp: system }, selections: { lamps: { patched: ['lamp'], skipped: [] } } } });
});

test('records what the paused runs reserve', async () => {
  const { runtime } = await EngineHarness.create();
  const { record } = await recordPlanning({ ...runtime, config: { ...runtime.config, reservations: [] } }, () => Promise.resolve({}));
  assert.deepEqual(record.reservations, []);
});

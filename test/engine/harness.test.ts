import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProcessStoppedError } from '../../src/engine/requests/control-requests.ts';
import { executeStep } from '../../src/engine/steps/execute-step.ts';
import { EngineHarness, runInlineScenario } from './harness.ts';

test('times out a hand-written step on the virtual clock', async () => {
  const harness = await EngineHarness.create({ config: { deadlines: { maintenance: 7 } } });
  const step = await harness.planStep({ probe: () => Promise.resolve({ yes: false, evidence: 'it is dark' }) });
  const { code, reason } = await harness.driveToPause(executeStep(step, harness.context));
  assert.deepEqual([code, reason.evidence, Math.round(harness.elapsedMs / 1000)], ['upgrade.deadline', 'it is dark', 420]);
});

test('lets a new process find that an interrupted step is done', async () => {
  const harness = await EngineHarness.create();
  let isLit = false;
  const step = await harness.planStep({ probe: () => Promise.resolve(isLit ? { yes: true } : { yes: false, evidence: 'it is dark' }) });
  harness.after(20_000, () => harness.stop());
  await assert.rejects(harness.drive(executeStep(step, harness.context)), ProcessStoppedError);
  isLit = true;
  await harness.resume();
  await harness.drive(executeStep(step, harness.context));
  assert.deepEqual(
    harness.listEvents('step.done').map(({ how }) => how),
    ['found-done'],
  );
});

test('delivers a request to pause', async () => {
  const harness = await EngineHarness.create();
  const step = await harness.planStep();
  await harness.drive(harness.request('pause'));
  assert.equal((await harness.driveToPause(executeStep(step, harness.context))).code, 'asked');
});

test('judges an inline scenario by its expectations', async () => {
  const scenario = (reboots: number): string =>
    `{ intent: It must patch pve2, world: three-nodes, due: [pve2], expect: { run: finished, nodes: { pve2: { reboots: ${reboots} } } } }`;
  assert.equal((await runInlineScenario(scenario(1))).events.at(-1)?.type, 'run.finished');
  await assert.rejects(runInlineScenario(scenario(2)), /reboots/);
});

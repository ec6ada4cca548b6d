import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startSlowStepStartWarningTimer, type SlowStepStartMonitor } from '../../../src/engine/steps/slow-start.ts';
import { DiskFullError } from '../../../src/ports/store.ts';
import { EngineHarness } from '../harness.ts';

async function startMonitor(): Promise<{ readonly harness: EngineHarness; readonly monitor: SlowStepStartMonitor }> {
  const harness = await EngineHarness.create();
  return { harness, monitor: startSlowStepStartWarningTimer(await harness.planStep(), harness.context) };
}

test('journals nothing if the machine responds within 30 s', async () => {
  const { harness, monitor } = await startMonitor();
  await harness.clock.pass(29_000);
  await harness.drive(monitor.answered());
  await harness.clock.pass(60_000);
  assert.deepEqual(harness.listEvents('warned'), []);
});

test('warns after 30 s with the last error, and retracts the warning when the machine responds', async () => {
  const { harness, monitor } = await startMonitor();
  monitor.noteFailure(new Error('no route'));
  await harness.clock.pass(31_000);
  const [warning] = harness.context.state().warnings;
  assert.equal(warning?.subject, 'lamp');
  assert.match(warning.headline, /: no route$/);
  await harness.drive(monitor.answered());
  assert.deepEqual(harness.context.state().warnings, []);
});

test('keeps the warning if the step ends without a response', async () => {
  const { harness, monitor } = await startMonitor();
  await harness.clock.pass(31_000);
  await harness.drive(monitor.stop());
  assert.equal(harness.context.state().warnings.length, 1);
});

test('fails the step if the warning could not be journaled', async () => {
  const { harness, monitor } = await startMonitor();
  harness.disk.freeBytes = 0;
  await harness.clock.pass(31_000);
  // Node would report an unhandled rejection now.
  await setImmediate();
  await assert.rejects(harness.drive(monitor.stop()), DiskFullError);
});

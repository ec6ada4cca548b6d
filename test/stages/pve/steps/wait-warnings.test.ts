/** A warning that the run is waiting must not outlast the wait. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitForChecksToPass } from '../../../../src/stages/pve/steps/wait-for-checks.ts';
import { EngineHarness } from '../../../engine/harness.ts';

const blocker = { check: 'online', severity: 'blocker', subject: 'pve3', headline: 'pve3 is offline', evidence: '', advice: '' } as const;
const waiting = 'waiting up to 2 min for this problem to clear: pve3 is offline';
const listWarnings = ({ context }: EngineHarness) => context.state().warnings.map(({ headline }) => headline);

test('the warning is withdrawn when the problem clears', async () => {
  const harness = await EngineHarness.create();
  let duringWait: readonly string[] = [];
  harness.after(50_000, () => (duringWait = listWarnings(harness)));
  await harness.drive(waitForChecksToPass(harness.context, 'pve2', () => (harness.elapsedMs < 60_000 ? [blocker] : [])));
  assert.deepEqual([duringWait, listWarnings(harness)], [[waiting], []]);
});

for (const end of [
  { type: 'run.paused', code: 'check.blocked', headline: 'pve3 is offline', evidence: '', advice: '' },
  { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test' },
  { type: 'run.abandoned', outstanding: [] },
] as const)
  test(`the warning, and no other, ends with the event ${end.type}`, async () => {
    const harness = await EngineHarness.create();
    await harness.record({ type: 'warned', subject: 'pve2', headline: 'a file was kept', advice: '' });
    await harness.driveToPause(waitForChecksToPass(harness.context, 'pve2', () => [blocker]));
    assert.deepEqual(listWarnings(harness), ['a file was kept', waiting]);
    await harness.record(end);
    assert.deepEqual(listWarnings(harness), ['a file was kept']);
  });

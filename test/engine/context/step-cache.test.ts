import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SingleUseStepCache } from '../../../src/engine/context/step-cache.ts';
import { EngineHarness } from '../harness.ts';

async function createFilledCache(): Promise<{ readonly harness: EngineHarness; readonly take: (step?: string) => Promise<string> }> {
  const harness = await EngineHarness.create();
  const cache = new SingleUseStepCache<string>();
  assert.equal(cache.put('pve/pve2/reboot', 'cached', harness.context), 'cached');
  return { harness, take: (step = 'pve/pve2/reboot') => cache.takeOrQuery(step, harness.context, () => Promise.resolve('fresh')) };
}

test('gives a cached result to the first attempt, and queries for a retry', async () => {
  const { take } = await createFilledCache();
  assert.deepEqual([await take(), await take()], ['cached', 'fresh']);
});

for (const [ageMs, expected] of [
  [100, 'cached'],
  [101, 'fresh'],
] as const)
  test(`returns the ${expected} result after ${ageMs} ms`, async () => {
    const { harness, take } = await createFilledCache();
    await harness.clock.pass(ageMs);
    assert.equal(await take(), expected);
  });

test('does not give a result to another step', async () => {
  const { take } = await createFilledCache();
  assert.equal(await take('pve/pve3/reboot'), 'fresh');
});

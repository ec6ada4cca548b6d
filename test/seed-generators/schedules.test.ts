import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSchedulesSeed } from './schedules.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

// Seed 35 patches a guest with an approval and `upgrade: security`.
for (const seed of [3, 24, 35])
  test(`several schedules take turns: seed ${seed}`, async () => {
    const { wrong, rehearsal } = await runSchedulesSeed(seed, runProxrollAgent);
    assert.deepEqual(wrong, []);
    assert.ok(rehearsal.history.journal.filter(({ event }) => event.type === 'run.began').length > 1);
  });

test('a seed may end with the run that its operator has cancelled', async () => {
  const { wrong, rehearsal } = await runSchedulesSeed(996029898, runProxrollAgent);
  assert.deepEqual([wrong, rehearsal.ending.kind], [[], 'abandoned']);
});

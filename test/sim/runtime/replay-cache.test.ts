import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallReplayCache } from '../../../sim/runtime/replay-cache.ts';
import { parseFailOption } from '../../../sim/rehearsal/fail-option.ts';
import { simulateRun } from '../../../sim/rehearsal/simulated-run.ts';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { fiveNodeWorld, threeNodeWorld } from '../../../sim/world/presets.ts';
import type { Scenario } from '../../../sim/scenario/scenario.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { config } from '../../builders/cluster.ts';

const worlds: readonly (readonly [what: string, world: WorldSpec, keys: Scenario['config'], faults: readonly string[]])[] = [
  ['three nodes', threeNodeWorld, {}, ['pve2 never-returns', 'pve3 hangs at upgrade', 'guest 102 refuses-migration']],
  [
    'five nodes with HA',
    fiveNodeWorld,
    { guests: { policy: { '111': 'shutdown' } } },
    ['pve2 down at drain', 'pve2 down at maintenance-off'],
  ],
];
for (const [what, world, keys, faults] of worlds)
  test(`a rehearsal gives identical results with and without the replay cache: ${what}`, async () => {
    const policy = config(keys);
    const targets = { world, ownNode: 'pve1', config: policy, ...(await planSimulatedCluster({ world, ownNode: 'pve1' }, policy)) };
    const replayCache = new CallReplayCache();
    for (const words of faults) {
      const actions = [parseFailOption(words, targets).action];
      const scenario: Scenario = {
        ...{ file: 'x', intent: 'x', world, ownNode: 'pve1', only: [], seed: 0, config: keys, do: actions, expect: { run: 'finished' } },
      };
      const alone = await simulateRun(scenario, { version: 'x' });
      assert.deepEqual(await simulateRun(scenario, { version: 'x', replayCache }), alone, words);
      assert.ok(alone.rehearsed.acts.some(({ subject }) => subject === '!'));
    }
  });

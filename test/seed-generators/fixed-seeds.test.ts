/** Every commit runs the same random worlds. `./build.sh explore` tries fresh ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runOrdinarySeed } from './ordinary-seeds.ts';
import { formatSeedResult } from './report.ts';
import { listSelectedSeeds } from '../runner/test-sampling.ts';

for (const seed of listSelectedSeeds(30))
  test(`the world of seed ${seed} survives its faults`, async () => {
    const result = await runOrdinarySeed(seed);
    assert.deepEqual(result.wrong, [], formatSeedResult(result));
  });

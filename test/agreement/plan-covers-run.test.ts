import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { generateRandomCluster } from './clusters.ts';
import { checkPlanCoversRun } from './plan-covers-run/property.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

// The seed selects what changes after the approval, so each site meets another change.
for (const [site, seed] of selectTestCases([
  ['single-node', 5],
  ['two-nodes', 7],
  ['home-cluster', 8],
  ['office', 6],
] as const))
  test(`the plan covers the run on ${site}`, async () => assert.deepEqual(await checkPlanCoversRun(readSite(site), seed), []));

for (const seed of [1, 12, 31])
  test(`the plan covers the run on random cluster ${seed}`, async () =>
    assert.deepEqual(await checkPlanCoversRun(generateRandomCluster(seed), seed), []));

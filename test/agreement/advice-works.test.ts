/** Follows the advice for blockers and skipped machines on the small reference sites and some random worlds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { checkAdviceWorks } from './advice-works/property.ts';
import { generateRandomCluster } from './clusters.ts';

/** Among other obstacles, these seeds draw a detached disk beside a local one, unequal votes in a pair, and a missing backup. */
const siteSeeds = [
  ['single-node', 1],
  ['home-cluster', 2],
  ['home-cluster', 3],
  ['two-nodes', 1],
  ['two-nodes', 3],
  ['two-nodes', 4],
  ['office', 1],
] as const;

for (const [name, seed] of siteSeeds)
  test(`advice works on ${name} with the obstacles of seed ${seed}`, async () => {
    assert.deepEqual(await checkAdviceWorks(readSite(name), seed), []);
  });

for (const seed of [2, 6, 9, 10])
  test(`advice works in the random world of seed ${seed}`, async () => {
    assert.deepEqual(await checkAdviceWorks(generateRandomCluster(seed), seed), []);
  });

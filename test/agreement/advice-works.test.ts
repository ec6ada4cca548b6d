/** Tries the fixes for blockers on the small reference sites and some random worlds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectTestCases } from '../runner/test-sampling.ts';
import { readSite } from '../sites/sites.ts';
import { tryAdviceWithObstacles } from './advice-works/property.ts';
import { generateRandomCluster } from './clusters.ts';

/** The checks show that the obstacles have had their effect, and that their fixes were tried. */
for (const [cluster, seed, checks] of [
  [readSite('single-node'), 1, []],
  [readSite('home-cluster'), 2, ['guest-moves']],
  [readSite('home-cluster'), 3, ['guest-moves']],
  [readSite('two-nodes'), 1, ['guest-moves']],
  [readSite('two-nodes'), 3, ['guest-moves', 'memory']],
  [readSite('two-nodes'), 4, ['quorum', 'guest-moves']],
  [readSite('office'), 1, ['guest-moves', 'guest-policy']],
  [generateRandomCluster(20), 20, ['guest-moves', 'memory']],
  [generateRandomCluster(44), 44, ['online', 'guest-moves']],
] as const)
  test(`advice works on ${cluster.name} with the obstacles of seed ${seed}`, async () => {
    const { violations, triedChecks } = await tryAdviceWithObstacles(cluster, seed);
    assert.deepEqual(violations, []);
    assert.deepEqual([...new Set(triedChecks)], checks);
  });

for (const seed of selectTestCases([
  2, 6, 9, 10, 41, 87000019, 87000027, 87000093, 87000148, 87000155, 87000223, 87000239, 87000408, 87000771,
]))
  test(`advice works in the random world of seed ${seed}`, async () => {
    assert.deepEqual((await tryAdviceWithObstacles(generateRandomCluster(seed), seed)).violations, []);
  });

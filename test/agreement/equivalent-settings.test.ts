/** Each spelling costs a run, so most of these trials have targets and only some spellings. `npm run agreement` tries them all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { generateRandomCluster, type TestCluster } from './clusters.ts';
import { compareSpellings } from './equivalent-settings/index.ts';
import type { Spelling } from './equivalent-settings/spellings.ts';
import { drawTrial, type TrialScope } from './equivalent-settings/trial.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

const otherCase = 'tag in another case, excluding the others';

const checks: readonly (readonly [TestCluster, seed: number, TrialScope, readonly Spelling[]])[] = [
  [readSite('two-nodes'), 1, 'any', [otherCase]],
  [readSite('two-nodes'), 21, 'targets', ['vmid, excluding the others', 'name, excluding the others', 'pool', 'type']],
  [readSite('single-node'), 3, 'targets', ["the owner's", 'old keys']],
  [readSite('home-cluster'), 9, 'targets', ['name', 'tag', otherCase]],
  [readSite('office'), 6, 'targets', ["the owner's", 'pool']],
  [generateRandomCluster(7), 7, 'targets', ['name', 'type', 'old keys']],
];

for (const [cluster, seed, scope, spellings] of selectTestCases(checks)) {
  const trial = drawTrial(cluster, seed, scope);
  test(`equivalent settings give the same run on ${cluster.name}, where ${trial.description}`, async () => {
    const { expected, violations } = await compareSpellings(trial, spellings);
    assert.deepEqual(violations, []);
    // Runs that are all refused would agree too.
    assert.ok([...expected.values()].flat().includes('rollback'), 'no guest was rolled back');
  });
}

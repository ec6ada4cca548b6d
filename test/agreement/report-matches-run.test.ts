import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { generateRandomCluster } from './clusters.ts';
import { checkReportMatchesRun, checkReportOfDisturbedRun } from './report-matches-run.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

for (const [site, seed, disturbance] of [
  ['single-node', 1, 'cancel'],
  ['two-nodes', 1, 'failing guest upgrades'],
  ['two-nodes', 1, 'failing node upgrade'],
  ['home-cluster', 2, 'kill and cancel'],
  ['office', 2, 'cancel'],
] as const)
  test(`the report matches the run on ${site}, with the disturbance "${disturbance}"`, async () =>
    assert.deepEqual(await checkReportOfDisturbedRun(readSite(site), seed, disturbance), []));

for (const seed of selectTestCases([7, 2]))
  test(`the report matches the run on random cluster ${seed}`, async () =>
    assert.deepEqual(await checkReportMatchesRun(generateRandomCluster(seed), seed), []));

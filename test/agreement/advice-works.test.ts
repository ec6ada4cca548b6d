/** Follows the advice for blockers and skipped machines on the small reference sites and some random worlds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite } from '../sites/sites.ts';
import { followAdvice } from './advice-works/administrator.ts';
import { parseBlockers } from './advice-works/printed-problems.ts';
import { checkAdviceWorks } from './advice-works/property.ts';
import { editGuests, editWorld, openSite, type ChangedSite } from './advice-works/site.ts';
import { generateRandomCluster, withSchedules } from './clusters.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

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

// Seeds 41 and 44 draw a full thin pool, and one at LVM's threshold.
for (const seed of [...selectTestCases([2, 6, 9, 10]), 41, 44])
  test(`advice works in the random world of seed ${seed}`, async () => {
    assert.deepEqual(await checkAdviceWorks(generateRandomCluster(seed), seed), []);
  });

test('naming the server of a storage of an unknown type ends that refusal', async () => {
  const cluster = readSite('single-node');
  const storages = { ...cluster.world.storages, pool: { type: 'custom', shared: true, servedBy: 101 } };
  const site = editGuests(editWorld({ ...cluster, commands: [], stopped: [] }, { storages }), [105], () => ({ storage: 'pool' }));
  const findRefusal = async (current: ChangedSite) =>
    parseBlockers((await (await openSite(current)).calls(['check'])).out).find(({ title }) => title.includes('serves storage pool'));
  const problem = await findRefusal(site);
  assert.ok(problem?.fixes[0] !== undefined);
  const followed = followAdvice(site, problem.fixes[0], problem);
  assert.equal(followed.kind, 'followed');
  assert.equal(await findRefusal(followed.site), undefined);
});

for (const [seed, obstacle] of [
  [20, 'a guest that must stay stopped while its storage server is down'],
  [87000019, 'an HA cluster whose first node is switched off'],
  [87000027, 'two misplaced canaries, of which one would not return to its node'],
  [87000093, 'a target node that must be patched on its own first'],
  [87000148, 'corosync links that the UniFi controller does not list'],
  [87000155, 'backups that outlast the maintenance window'],
  [87000223, 'a canary that serves a storage'],
  [87000239, 'a guest without a backup while the backup storage is unavailable'],
  [87000408, 'a locked VM without a guest agent'],
  [87000771, 'an HA guest whose hook script only some nodes have'],
] as const)
  test(`advice works for ${obstacle}`, async () => {
    assert.deepEqual(await checkAdviceWorks(generateRandomCluster(seed), seed), []);
  });

for (const [seed, obstacle] of [[88000008, 'a guest that only a run outside the schedule would move']] as const)
  test(`advice works with schedules for ${obstacle}`, async () => {
    assert.deepEqual(await checkAdviceWorks(withSchedules(generateRandomCluster(seed), seed), seed), []);
  });

/** The chapter for clusters and firms. */
import assert from 'node:assert/strict';
import type { Owner } from './owner.ts';
import { buildCluster, finishWithoutAlarm, getGuest, getSystem, isServiceRunning, lastDay } from './sites.ts';
import { listKernels, listPending, listUpgrades, newKernel, oldKernel, setUp } from './sites.ts';
import type { Story } from './story.ts';

const [page, site] = ['clusters.md', buildCluster()];

function listMigratedVmids({ world }: Owner): ReadonlySet<number> {
  return new Set(world.log.entries.flatMap(({ event }) => (event.type === 'migration.started' ? event.vmid : [])));
}

export const clusterStories: readonly Story[] = [
  {
    page,
    title: 'a rehearsal changes nothing',
    // A backup job would let simulated days pass while the rehearsal takes its real time.
    site: { ...site, backupJobs: [] },
    async play(owner) {
      await setUp(owner);
      await owner.follow(2, { exit: 4 });
      assert.deepEqual([listKernels(owner), listMigratedVmids(owner).size], [[oldKernel, oldKernel, oldKernel], 0]);
    },
  },
  {
    page,
    title: 'the guests follow their policies, and the audit shows the result',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.type('proxroll updates --refresh');
      await owner.follow(1);
      await owner.follow(3);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listKernels(owner), listMigratedVmids(owner)], [[newKernel, newKernel, newKernel], new Set([101, 102])]);
      await owner.follow(12);
    },
  },
  {
    page,
    title: 'a drained node may be off, and gets its guests back',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(4);
      assert.notEqual(getGuest(owner, 'erp').node, 'pve2');
      owner.world.boot.cutPower(owner.world.node('pve2'), 'power', true);
      await owner.waitUntil(4, '14:00');
      await owner.follow(5);
      assert.deepEqual([getGuest(owner, 'erp').node, getGuest(owner, 'erp').interruptions], ['pve2', []]);
      await finishWithoutAlarm(owner);
    },
  },
  {
    page,
    title: 'the lead node gets a kernel first, and the others in a later run',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(6);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listKernels(owner), listUpgrades(owner, 'pve2')], [[oldKernel, oldKernel, newKernel], ['Sun Apr 05 04']]);
      await owner.waitUntil(39);
      assert.deepEqual(listKernels(owner), [newKernel, newKernel, newKernel]);
    },
  },
  {
    page,
    title: 'a version that breaks a test guest waits in production',
    site: buildCluster({ staging: { pending: [] }, erp: { pending: [] }, wiki: { pending: [] } }),
    async play(owner) {
      await setUp(owner);
      for (const number of [7, 8]) await owner.follow(number);
      const systems = ['staging', 'erp', 'wiki'].map((name) => getSystem(owner, name));
      owner.repositories.publish(systems, { name: 'tzdata', to: '2026a-1' });
      getSystem(owner, 'staging').apt.failing.add('tzdata');
      await owner.waitUntil(6);
      owner.repositories.publish(systems, { name: 'curl', to: '8.14.1-3' });
      await owner.waitUntil(lastDay);
      assert.equal(listUpgrades(owner, 'staging')[0], 'Tue Mar 31 03');
      assert.deepEqual([listUpgrades(owner, 'erp'), listPending(owner)['erp']], [['Thu Apr 02 03'], ['tzdata']]);
      assert.ok(isServiceRunning(owner, 'erp'));
    },
  },
  {
    page,
    title: 'an approved run happens, the next waits for its approval, and the nights need none',
    site,
    async play(owner) {
      await setUp(owner);
      await owner.follow(9);
      await owner.waitUntil(7);
      await owner.follow(10);
      await finishWithoutAlarm(owner);
      assert.deepEqual([listKernels(owner), listUpgrades(owner, 'erp')[0]], [[newKernel, newKernel, newKernel], 'Tue Mar 31 03']);
      owner.repositories.publishSecurityFix('libexpat1');
      await owner.waitUntil(39);
      assert.deepEqual(listUpgrades(owner, 'pve2'), ['Sun Apr 05 04']);
    },
  },
  {
    page,
    title: 'a guest without a recent backup is skipped, and so is its node',
    site: { ...site, backupJobs: site.backupJobs?.map((job) => ({ ...job, exclude: [103] })) ?? [] },
    async play(owner) {
      await setUp(owner);
      await owner.follow(11);
      await owner.waitUntil(lastDay);
      assert.deepEqual([listKernels(owner), Object.keys(listPending(owner))], [[newKernel, newKernel, oldKernel], ['staging']]);
    },
  },
];

/** The how-tos for something that has gone wrong. */
import assert from 'node:assert/strict';
import type { Owner } from './owner.ts';
import { buildCluster, buildServer, container, getGuest, getSystem, isServiceRunning, lastDay } from './sites.ts';
import { listKernels, listPending, newKernel, oldKernel, setUp } from './sites.ts';
import type { Story } from './story.ts';

const postgresUnit = 'postgresql@17-main.service';
const brokenVaultwarden = { vaultwarden: { losesServices: ['vaultwarden.service'] } };

async function setUpAndSleep(owner: Owner): Promise<void> {
  await setUp(owner);
  await owner.waitUntil(5, '08:00');
}

export const troubleStories: readonly Story[] = [
  {
    page: 'how-to/guest-is-down.md',
    title: 'a database waits for its owner, and the printed command brings it back',
    site: buildServer({ postgres: { losesServices: [postgresUnit] } }),
    async play(owner) {
      await setUpAndSleep(owner);
      assert.deepEqual([isServiceRunning(owner, 'postgres', postgresUnit), listPending(owner)], [false, {}]);
      const status = await owner.follow(1, { exit: 6 });
      await owner.follow(2);
      await owner.type(/proxroll rollback \S+( --snapshot \S+)?/.exec(status)?.[0] ?? assert.fail(status));
      await owner.waitUntil(lastDay);
      assert.ok(isServiceRunning(owner, 'postgres', postgresUnit));
    },
  },
  {
    page: 'how-to/guest-is-down.md',
    title: 'a guest with snapshot: keep stays down with its snapshot',
    site: buildServer(brokenVaultwarden),
    async play(owner) {
      await setUp(owner);
      await owner.follow(3);
      await owner.waitUntil(lastDay);
      assert.deepEqual([listPending(owner)['vaultwarden'], getGuest(owner, 'vaultwarden').snapshots.length], [undefined, 1]);
      assert.match(await owner.type('proxroll status', 6), /vaultwarden is down/);
    },
  },
  {
    page: 'how-to/take-an-update-back.md',
    title: 'the update stays out, and naming the culprit releases the rest',
    site: buildServer(),
    async play(owner) {
      await setUpAndSleep(owner);
      await owner.follow(1);
      await owner.waitUntil(11);
      assert.deepEqual(listPending(owner), { vaultwarden: ['libssl3t64', 'tzdata'] });
      await owner.follow(2);
      await owner.waitUntil(lastDay);
      assert.deepEqual(listPending(owner), { vaultwarden: ['libssl3t64'] });
    },
  },
  {
    page: 'how-to/get-data-back.md',
    title: 'the commands open a saved snapshot, which stays until it is deleted',
    site: buildServer(brokenVaultwarden),
    async play(owner) {
      await setUpAndSleep(owner);
      await owner.waitUntil(lastDay);
      const [saved = assert.fail('nothing was saved')] = /proxroll-[\w-]+-saved/.exec(await owner.follow(1)) ?? [];
      assert.ok(getGuest(owner, 'vaultwarden').snapshots.includes(saved));
      await owner.follow(3);
      assert.ok(!getGuest(owner, 'vaultwarden').snapshots.includes(saved));
    },
  },
  {
    page: 'how-to/get-data-back.md',
    title: 'a save on ZFS needs no backup storage, and keeps its snapshot until it is deleted',
    site: {
      nodes: { pve1: {} },
      storages: { 'local-zfs': { type: 'zfspool', content: 'images,rootdir' }, shared: { nodes: [] } },
      guests: { 102: container('vaultwarden', brokenVaultwarden.vaultwarden, { storage: 'local-zfs' }) },
    },
    async play(owner) {
      await setUpAndSleep(owner);
      await owner.waitUntil(lastDay);
      const [, snapshot = assert.fail('nothing was saved')] = /origin=\S+@([\w-]+)/.exec(await owner.follow(2)) ?? [];
      assert.ok(getGuest(owner, 'vaultwarden').snapshots.includes(snapshot));
      await owner.type('proxroll saves vaultwarden --delete');
      assert.ok(!getGuest(owner, 'vaultwarden').snapshots.includes(snapshot));
    },
  },
  {
    page: 'how-to/fix-is-missing.md',
    title: 'a missing fix is explained, and a dismissal stops its reminders',
    site: buildServer({ vaultwarden: { held: ['libssl3t64'] } }),
    async play(owner) {
      await setUpAndSleep(owner);
      await owner.waitUntil(11);
      assert.match(owner.mails.map(({ subject }) => subject).join(), /vaultwarden lacks/);
      for (const number of [1, 2, 3]) await owner.follow(number);
      owner.mails.length = 0;
      await owner.waitUntil(45);
      assert.doesNotMatch(owner.mails.map(({ subject }) => subject).join(), /vaultwarden/);
      assert.equal(getSystem(owner, 'vaultwarden').apt.pending.length, 1);
    },
  },
  {
    page: 'how-to/run-has-paused.md',
    title: 'the other nodes wait, and follow after the repair',
    site: buildCluster(),
    async play(owner) {
      await setUp(owner);
      const { apt } = owner.world.node('pve2');
      apt.failing.add('tzdata');
      await owner.waitUntil(10, '06:00');
      await owner.follow(1, { exit: 4 });
      assert.equal(listKernels(owner)[0], oldKernel);
      apt.failing.clear();
      await owner.runOnNode('pve2', ['dpkg', '--configure', '-a']);
      await owner.follow(2);
      await owner.waitUntil(lastDay);
      assert.deepEqual(listKernels(owner), [newKernel, newKernel, newKernel]);
      await owner.type('proxroll status');
    },
  },
  {
    page: 'how-to/bad-kernel.md',
    title: 'the node returns to its kernel, and no other gets the bad one',
    site: buildCluster(),
    async play(owner) {
      await setUp(owner);
      await owner.type('proxroll run pve2');
      assert.equal(listKernels(owner)[1], newKernel);
      await owner.follow(1);
      await owner.waitUntil(lastDay);
      assert.deepEqual(listKernels(owner), [oldKernel, oldKernel, oldKernel]);
    },
  },
];

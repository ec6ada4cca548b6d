/** A guest's disk is full on Monday, day 11, which is the last start of a schedule until Sunday. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended } from './unattended-site.ts';

const settings = `guests.patch: { type:ct: true }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  twice: { schedule: [sun 04:00, mon 04:00] }`;

async function missMonday() {
  const guests = { 110: container('wiki', 'pve1'), 111: container('git', 'pve1') };
  const site = await installUnattended({ nodes: { pve1: {} }, guests }, '', settings);
  await site.until(10);
  const { inside } = site.world.guest(110);
  assert.ok(inside);
  const setFreeBytes = (freeBytes: number) => void (inside.fileSystems['/'] = { totalBytes: 2 ** 33, freeBytes });
  setFreeBytes(0);
  site.repositories.publishSecurityFix('sudo', [inside]);
  await site.until(11);
  const readStatus = async () => {
    await site.until(12);
    return site.type('status');
  };
  return { ...site, setFreeBytes, readStatus };
}

test('a schedule is behind while its guest is', async () => {
  const { exit, output } = await (await missMonday()).readStatus();
  assert.equal(exit, 6);
  assert.match(output, /fallen behind/);
});

test('a schedule is not behind once another has patched its guest', async () => {
  const site = await missMonday();
  site.setFreeBytes(2 ** 32);
  const { exit, output } = await site.readStatus();
  assert.doesNotMatch(output, /behind|catch up/);
  assert.deepEqual([exit, site.listUnfixed()], [0, []]);
});

test('a schedule is not behind for a guest that has been deleted', async () => {
  const site = await missMonday();
  site.world.guests.delete(site.world.guest(110));
  assert.doesNotMatch((await site.readStatus()).output, /behind|catch up|wiki/);
});

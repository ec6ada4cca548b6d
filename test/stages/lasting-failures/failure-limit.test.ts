import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import type { OsSpec } from '../../../sim/world/spec.ts';
import { app, FailingSite, fix } from './site.ts';

const failing: OsSpec = { pending: [fix], updateCommand: { exitCode: 1 } };
const repeat = (count: number, system: OsSpec): readonly OsSpec[] => Array.from({ length: count }, () => system);

/** Only a guest with automatic rollback tries what has broken the first one. A newer snapshot on ZFS then keeps it from going back. */
async function createWithoutRollbacks(systems: readonly OsSpec[], badVersions: readonly string[]): Promise<FailingSite> {
  const site = await FailingSite.create(systems, 'snapshot: false', badVersions);
  const { program } = site;
  program.config = program.config.replace('{ type:ct:', '{ web1: { snapshot: true }, type:ct:');
  const second = program.world.guest(111);
  const stop = program.world.log.listen(({ event }) => {
    if (event.type !== 'package.changed' || event.node !== second.inside?.name) return;
    stop();
    second.externalSnapshots = [{ name: 'autosnap', newerThan: second.snapshots }];
  });
  return site;
}

test('patches the other guests in the first night if failing recipes leave their guests working', async () => {
  const site = await FailingSite.create([failing, failing, { pending: [fix] }], "snapshot: true, update: 'recipe:community-scripts'");
  const [first = '', second] = await site.passNights(2);
  assert.match(first, /112 libexpat1.*112 update-app/);
  assert.match(second ?? '', /^11[01] update-app, 11[01] update-app$/);
});

test('patches the other guests in the second night if failing recipes leave their guests unverified', async () => {
  const site = await FailingSite.create([failing, failing, { pending: [fix] }], "snapshot: false, update: 'recipe:community-scripts'");
  assert.match((await site.passNights(2))[1] ?? '', /^112 libexpat1, 112 update-app(, 11[01] update-app){2}$/);
});

test('keeps a version that has broken two guests from the others, but not the fix that came with it', async () => {
  const site = await FailingSite.create(repeat(3, { pending: [app, fix] }), 'snapshot: true', ['app=4']);
  assert.deepEqual((await site.passNights(4)).slice(1), ['110 libexpat1, 111 libexpat1', '112 libexpat1', '']);
  assert.match(await site.print('plan'), /failed on other machines: app 4 \(ct 110 \(web0\) and ct 111 \(web1\)\)/);
  publishPackages(site.getSystem(112), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(1), ['112 app']);
});

test('keeps such a version from the others if nothing was rolled back, and lets later fixes through', async () => {
  const site = await createWithoutRollbacks(repeat(3, { pending: [app] }), ['app=4']);
  assert.deepEqual(await site.passNights(2), ['110 app, 111 app', '']);
  for (const vmid of [110, 111]) publishPackages(site.getSystem(vmid), [fix]);
  await site.passNights(1);
  publishPackages(site.getSystem(112), [fix]);
  assert.deepEqual(await site.passNights(1), ['112 libexpat1']);
});

test('keeps a recipe that has broken two guests from the others', async () => {
  const site = await FailingSite.create(
    repeat(3, { updateCommand: { breaks: ['web.service'] } }),
    "snapshot: true, update: 'recipe:pihole'",
  );
  assert.deepEqual(await site.passNights(2), ['110 update-app, 110 roll-back, 111 update-app, 111 roll-back', '']);
});

test('stops a bad version after two guests although all of them have failed before', async () => {
  const site = await FailingSite.create(repeat(3, failing), "snapshot: true, update: 'recipe:community-scripts'", ['app=4']);
  await site.passNights(1);
  for (const vmid of [110, 111, 112]) publishPackages(site.getSystem(vmid), [app]);
  assert.doesNotMatch((await site.passNights(3)).join(), /112 app/);
});

test('gives the others the fix that came with a bad version although nothing was rolled back', async () => {
  const site = await createWithoutRollbacks(repeat(3, { pending: [app, fix] }), ['app=4']);
  assert.equal((await site.passNights(2))[1], '112 libexpat1');
});

test('stops a fix that fails its trial, and keeps the problem of the guest that lacks it open', async () => {
  const site = await createWithoutRollbacks(repeat(4, { pending: [app, fix] }), ['libexpat1=1.1']);
  assert.deepEqual((await site.passNights(3)).slice(1), ['112 libexpat1', '']);
  assert.match(
    await site.print('status', '--verbose'),
    /ct 113 \(web3\): not patched, since 2026-03-02 [^)]*\) seen: failed on other machines/,
  );
  assert.doesNotMatch(JSON.stringify(site.nightly.messages), /resolved/);
});

test('says how to restart a guest whose failing command keeps a fix out of use', async () => {
  const site = await FailingSite.create([{ ...failing, pending: [{ ...fix, name: 'libssl3t64' }] }], 'snapshot: false, update: update-app');
  await site.passNights(1);
  const status = await site.print('status', '--verbose');
  const advice = /Open problem.*a restart is due \(the security fix for libssl3t64 is not in use\).*? proxroll (.*?) run \d{8}-/.exec(
    status,
  );
  await site.program.runs([...(advice?.[1] ?? assert.fail(status)).split(' '), '--service']);
  await site.passNights(1);
  assert.doesNotMatch(await site.print('status', '--verbose'), /restart/);
});

for (const [isDowngraded, expected] of [
  [true, '112 libexpat1'],
  [false, '112 app, 112 libexpat1'],
] as const)
  test(`${isDowngraded ? 'withholds' : 'releases'} a version if its guests were repaired ${isDowngraded ? 'by' : 'without'} a downgrade`, async () => {
    const site = await createWithoutRollbacks(repeat(3, { pending: [app, fix] }), ['app=4']);
    await site.passNights(1);
    for (const vmid of [110, 111]) {
      site.nightly.repair(vmid);
      if (!isDowngraded) continue;
      site.getSystem(vmid).apt.installed.set('app', '3');
      publishPackages(site.getSystem(vmid), [app]);
    }
    await site.print('updates', '--refresh');
    assert.deepEqual(await site.passNights(1), [expected]);
  });

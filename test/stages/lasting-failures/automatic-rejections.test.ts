import { Repositories } from '../../year/repositories.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeSimRejections } from '../../../sim/cluster/rejections.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { buildContainer } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix, otherFix } from './site.ts';

const withRecipe = "snapshot: true, update: 'recipe:pihole'";
const breaks = ['web.service'];

test('tries the security fix alone after a rollback, and the rest only in a new version', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], 'snapshot: true', ['app=4']);
  assert.deepEqual(await site.passNights(3), ['110 app, 110 libexpat1, 110 roll-back', '110 libexpat1', '']);
  assert.deepEqual(site.listRejections(), ['110 app']);
  publishPackages(site.getSystem(110), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(1), ['110 app']);
  assert.deepEqual(site.listRejections(), []);
  assert.equal(site.failures.length, 1);
});

for (const system of ['debian', 'fedora', 'alpine'] as const)
  test(`installs the innocent one of two security fixes on ${system}`, async () => {
    const pending = [fix, otherFix].map((update) => ({ ...update, from: `${update.from}-1`, to: `${update.to}-1` }));
    const site = await FailingSite.create([{ system, pending }], 'snapshot: true', ['libexpat1=1.1-1']);
    assert.deepEqual((await site.passNights(4)).slice(1), ['110 libexpat1, 110 roll-back', '110 libxml2', '']);
    assert.deepEqual(site.listRejections(), ['110 libexpat1']);
    assert.equal(site.failures.length, 2);
  });

test('tries the other fix if the first cannot be installed alone', async () => {
  const site = await FailingSite.create([{ pending: [{ ...fix, needs: ['libxml2'] }, otherFix] }], 'snapshot: true', ['libexpat1=1.1']);
  assert.deepEqual((await site.passNights(3)).slice(1), ['110 libxml2', '']);
});

test('installs the rest before it retries a fix that dpkg could not configure, and then waits a month', async () => {
  const site = await FailingSite.create([{ pending: [app, fix, otherFix], failing: ['libexpat1'] }], 'snapshot: true');
  assert.deepEqual((await site.passNights(5)).slice(1), ['110 app, 110 libxml2', '110 libexpat1, 110 roll-back', '', '']);
  assert.deepEqual(site.listRejections(), ['110 libexpat1']);
  assert.equal(site.failures.length, 2);
  assert.match(await site.print('reject'), /after an error in libexpat1/);
  site.getSystem(110).apt.failing.clear();
  for (let night = 0; night < 28; night++) site.nightly.skipNight();
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
});

test('installs a fix that dpkg could not configure if the rest turns out to break the guest', async () => {
  const site = await FailingSite.create([{ pending: [app, fix], failing: ['libexpat1'] }], 'snapshot: true', ['app=4']);
  await site.passNights(1);
  site.getSystem(110).apt.failing.clear();
  assert.deepEqual(await site.passNights(3), ['110 app, 110 roll-back', '110 libexpat1', '']);
});

for (const exitCode of [0, 1])
  test(`leaves out a command until its owner acts after it has broken its guest with exit code ${exitCode}`, async () => {
    const site = await FailingSite.create([{ pending: [fix], updateCommand: { breaks, exitCode } }], withRecipe);
    assert.deepEqual(await site.passNights(7), ['110 libexpat1, 110 update-app, 110 roll-back', '110 libexpat1', '', '', '', '', '']);
    assert.deepEqual(await site.passNights(2), ['', '']);
    assert.deepEqual(site.listRejections(), ['110 update-command']);
    site.getSystem(110).updateCommand = {};
    await site.print('reject', '--lift', '--machine', '110');
    assert.deepEqual(await site.passNights(1), ['110 update-app']);
  });

test('goes on with a recipe that was rolled back together with a bad package', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], withRecipe, ['app=4']);
  assert.deepEqual((await site.passNights(4)).slice(1), ['110 libexpat1', '110 app, 110 roll-back', '110 update-app']);
  assert.deepEqual(site.listRejections(), ['110 app']);
});

test('shows a retry in the plan and in the rehearsal', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], withRecipe, ['app=4']);
  await site.passNights(1);
  assert.match(await site.print('plan'), /1 package.*rejected: app 4 and update-command/);
  const rehearsal = await site.print('rehearse');
  assert.match(rehearsal, /ct 110/);
  assert.doesNotMatch(rehearsal, /only (on the cluster|in the copy)/);
});

test('keeps an approval valid when the rejection of a command ends before the run', async () => {
  const site = await FailingSite.create([{ updateCommand: { breaks } }, {}], withRecipe);
  await site.passNights(7);
  new Repositories(site.program.world).publish([site.getSystem(111)], fix);
  await site.print('updates', '--refresh');
  site.program.config += 'timer: approved-plans\n';
  assert.equal((await site.program.calls(['approve', '--schedule', 'nightly', '--yes'])).exit, 0);
  assert.deepEqual(await site.passNights(1), ['111 libexpat1']);
});

test("keeps a person's rejection of a version that was also rejected automatically", async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], 'snapshot: true', ['libexpat1=1.1']);
  await site.passNights(1);
  await site.print('reject', 'libexpat1', '1.1', '--machine', '110');
  assert.deepEqual(await site.passNights(2), ['110 app', '']);
});

test('tries the security fixes that release 0.6.0 has rejected, but only once', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }, { pending: [otherFix] }], 'snapshot: true', ['app=4', 'libxml2=2.1']);
  const reason = 'the guest was rolled back in run 20260201-030000-aaaa';
  const stored = [app, fix, otherFix].map(({ name, to }) => ({
    package: name,
    version: to,
    machine: name === 'libxml2' ? '111' : '110',
    reason,
    automatic: true,
  }));
  storeSimRejections(site.program.world, stored);
  assert.deepEqual(await site.passNights(2), ['110 libexpat1, 111 libxml2, 111 roll-back', '']);
  assert.deepEqual(site.listRejections(), ['110 app', '111 libxml2']);
});

test('passes no rejection on to a new guest with the same VMID', async () => {
  const bad = ['app=4'];
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: true', bad);
  const { world } = site.program;
  await site.passNights(1);
  bad.pop();
  world.guests.delete(world.guest(110));
  await site.print('updates', '--refresh');
  world.addGuest(110, buildContainer('vault', { pending: [app] }));
  assert.deepEqual(await site.passNights(1), ['110 app']);
  assert.deepEqual(site.listRejections(), []);
  assert.doesNotMatch(site.program.disk.files.get('machines.json') ?? '', /isGone/);
});

test('fails a command that gets around an automatic rejection', async () => {
  const bad = ['app=4'];
  const site = await FailingSite.create([{ pending: [app] }], withRecipe, bad);
  await site.passNights(2);
  bad.pop();
  site.getSystem(110).updateCommand = { upgrades: 'without-pins' };
  await site.passNights(1);
  assert.match(site.failures[2] ?? '', /installed the rejected app 4/);
});

test('does not repeat an update that was rolled back by hand, also after a further update', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], 'snapshot: keep', ['app=4'], 'keep_snapshot_days: 0');
  const { world, clock } = site.program;
  await site.passNights(1);
  publishPackages(site.getSystem(110), [otherFix]);
  assert.deepEqual(await site.passNights(1), ['110 libxml2']);
  await clock.drive(world.execute(world.node('pve1'), ['pct', 'rollback', '110', world.guest(110).snapshots[0] ?? '']));
  await clock.drive(world.execute(world.node('pve1'), ['pct', 'start', '110']));
  await clock.pass(600_000);
  // The whole update was taken back by a person, so only what came after its damage returns.
  assert.deepEqual(await site.passNights(1), ['110 libxml2']);
  assert.deepEqual(site.listRejections(), ['110 app', '110 libexpat1']);
});

test('ends the rejections of a guest that was repaired with the update installed', async () => {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: false', ['app=4']);
  await site.passNights(1);
  site.nightly.repair(110);
  assert.doesNotMatch(await site.print('updates', '--refresh'), /rejected/);
  publishPackages(site.getSystem(110), [fix]);
  await site.passNights(1);
  assert.deepEqual(site.listRejections(), []);
});

test('installs a fix although the bad package has a new bad version before every run', async () => {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: true', ['app=4', 'app=5', 'app=6']);
  const nights: string[] = [];
  for (const to of ['4', '5', '6', '7']) {
    publishPackages(site.getSystem(110), [{ ...app, to }]);
    nights.push(...(await site.passNights(1)));
  }
  assert.deepEqual(nights.slice(1), ['110 libexpat1', '110 app, 110 roll-back', '110 app']);
  assert.deepEqual(site.listRejections(), []);
});

test('keeps the failure open while its security fix is withheld, although other updates succeed', async () => {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: true', ['libexpat1=1.1']);
  await site.passNights(1);
  publishPackages(site.getSystem(110), [otherFix]);
  assert.deepEqual(await site.passNights(1), ['110 libxml2']);
  assert.match(await site.print('status', '--verbose'), /update failed/);
  publishPackages(site.getSystem(110), [{ ...fix, to: '1.2' }]);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.doesNotMatch(await site.print('status', '--verbose'), /update failed/);
});

test("installs a companion's new versions alone, and tries the rest of its set once more after 30 days", async () => {
  const companion = { ...app, name: 'tailscale' };
  const site = await FailingSite.create([{ pending: [app, companion] }], 'snapshot: true', ['app=4']);
  await site.passNights(1);
  const release = (to: string): Promise<readonly string[]> => {
    publishPackages(site.getSystem(110), [{ ...companion, to }]);
    return site.passNights(2);
  };
  for (const version of ['5', '6']) assert.deepEqual(await release(version), ['110 tailscale', '']);
  for (let night = 0; night < 26; night++) site.nightly.skipNight();
  assert.deepEqual(await release('7'), ['110 tailscale', '110 app, 110 roll-back']);
  for (let night = 0; night < 31; night++) site.nightly.skipNight();
  assert.deepEqual(await release('8'), ['110 tailscale', '']);
});

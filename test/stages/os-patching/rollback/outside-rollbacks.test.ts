/** Tests the nights after the owner has pressed the Rollback or Restore button of Proxmox VE. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../../sim/packages/apt.ts';
import type { GuestSpec } from '../../../../sim/world/spec.ts';
import { buildContainer } from '../../../engine/records/nightly-site.ts';
import { app, FailingSite, fix, otherFix } from '../../lasting-failures/site.ts';

async function createSite(
  settings = 'snapshot: true',
  badVersions: readonly string[] = [],
  pending = [app, fix],
  more: Partial<GuestSpec> = {},
) {
  const site = await FailingSite.create([], settings, badVersions, 'keep_snapshot_days: 3', {
    thin: { type: 'lvmthin', content: 'rootdir' },
  });
  const { world, clock } = site.program;
  world.addGuest(110, buildContainer('web0', { pending, services: ['web.service'] }, { storage: 'thin', ...more }));
  const guest = world.guest(110);
  const pct = async (verb: string, ...operands: string[]): Promise<void> => {
    await clock.pass(600_000);
    assert.equal((await clock.drive(world.execute(world.node('pve1'), ['pct', verb, '110', ...operands]))).exitCode, 0);
  };
  const pressButton = async (snapshot = guest.snapshots.at(-1) ?? ''): Promise<void> => {
    await pct('rollback', snapshot);
    await pct('start');
    await clock.pass(600_000);
  };
  return { site, guest, pct, pressButton };
}

test('names the command in the description of the snapshot, and that command works', async () => {
  const { site, guest } = await createSite();
  await site.passNights(1);
  const command = /^#From before an update.*proxroll (rollback 110 --snapshot \S+)$/m.exec(guest.config)?.[1] ?? assert.fail(guest.config);
  assert.match(await site.print(...command.split(' '), '--dry-run'), /app from 4 back to 3/);
});

for (const noticedBy of ['the run', 'a refresh'])
  test(`keeps the update out until the culprit is named, if ${noticedBy} notices the rollback`, async () => {
    const { site, pressButton } = await createSite();
    await site.passNights(1);
    await pressButton();
    assert.match(await site.print('plan'), /rejected: app 4 and libexpat1 1.1 \(the guest was rolled back in Proxmox VE/);
    assert.deepEqual(site.listRejections(), []);
    site.nightly.messages.length = 0;
    if (noticedBy === 'a refresh') await site.print('updates', '--refresh');
    assert.deepEqual(await site.passNights(4), ['', '', '', '']);
    const sent = site.nightly.messages.filter(
      (message) => JSON.stringify(message).includes('app 4 and libexpat1 1.1') && message.severity !== 'info',
    );
    assert.equal(sent.length, 1);
    assert.match(await site.print('status'), /web0 was rolled back on request/);
    assert.match(await site.print('status'), /name the bad package.*reject --machine 110/);
    await site.print('reject', 'app', '4', '--machine', '110');
    assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
    assert.doesNotMatch(await site.print('status', '--verbose'), /Open problem/);
  });

test('says once that an update without a security fix stays out', async () => {
  const { site, pressButton } = await createSite(undefined, [], [app]);
  await site.passNights(1);
  await pressButton();
  assert.deepEqual(await site.passNights(3), ['', '', '']);
  const sent = site.nightly.messages.filter((message) =>
    /in Proxmox VE, so later runs will not install .*app 4/.test(JSON.stringify(message)),
  );
  assert.equal(sent.length, 1);
});

test('installs the update again once its rejections are lifted', async () => {
  const { site, pressButton } = await createSite();
  await site.passNights(1);
  await pressButton();
  await site.print('updates', '--refresh');
  assert.match((await site.program.calls(['rollback', '110', '--yes'])).err, /has already been rolled back/);
  await site.print('reject', '--lift', '--machine', '110');
  assert.deepEqual(await site.passNights(2), ['110 app, 110 libexpat1', '']);
});

test('notices a rollback whose snapshot the owner has deleted afterwards', async () => {
  const { site, guest, pct, pressButton } = await createSite();
  await site.passNights(1);
  await pressButton();
  await pct('delsnapshot', guest.snapshots[0] ?? '');
  assert.deepEqual(await site.passNights(2), ['', '']);
});

test("goes on patching after a rollback to the owner's own snapshot", async () => {
  const { site, pct, pressButton } = await createSite();
  await pct('snapshot', 'mine');
  await site.passNights(1);
  await pressButton('mine');
  assert.deepEqual(await site.passNights(1), ['110 app, 110 libexpat1']);
});

test('does not take its own rollback for one of a person', async () => {
  const { site } = await createSite('snapshot: true', ['libxml2=2.1']);
  await site.passNights(1);
  publishPackages(site.getSystem(110), [otherFix]);
  assert.deepEqual(await site.passNights(2), ['110 libxml2, 110 roll-back', '']);
  assert.deepEqual(site.listRejections(), ['110 libxml2']);
});

test('ends the damage only once the guest works, and installs what came after it again', async () => {
  const { site, guest, pct } = await createSite('snapshot: keep', ['app=4']);
  await site.passNights(1);
  publishPackages(site.getSystem(110), [otherFix]);
  await site.passNights(1);
  await pct('rollback', guest.snapshots[0] ?? '');
  await site.program.clock.pass(600_000);
  await site.print('updates', '--refresh');
  assert.match(await site.print('status', '--verbose'), /needs repair/);
  await pct('start');
  await site.program.clock.pass(600_000);
  await site.print('updates', '--refresh');
  assert.doesNotMatch(await site.print('status', '--verbose'), /needs repair/);
  assert.deepEqual(await site.passNights(2), ['110 libxml2', '']);
});

for (const [owner, nights] of [
  ['proxroll', ['', '']],
  ['user', ['110 app, 110 libexpat1', '']],
] as const)
  test(`${owner === 'user' ? 'goes on patching' : 'keeps the update out'} after the Restore button for a backup by ${owner}`, async () => {
    const backups = owner === 'user' ? { otherBackups: [{ storage: 'usb', ageMs: 5 * 86_400_000 }] } : {};
    const { site, pct } = await createSite('snapshot: false, backup: usb', [], [app, fix], backups);
    const { world } = site.program;
    await site.passNights(1);
    const backup = world.backups.all.find((one) => one.owner === owner) ?? assert.fail();
    await pct('shutdown');
    await pct('restore', world.backups.getVolid(backup), '--force', '1', '--storage', 'thin');
    await pct('start');
    assert.deepEqual(await site.passNights(2), nights);
    assert.deepEqual(site.listRejections(), owner === 'user' ? [] : ['110 app', '110 libexpat1']);
  });

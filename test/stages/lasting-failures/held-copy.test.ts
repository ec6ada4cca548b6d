import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { divideNotes } from '../../../src/engine/records/turn-notes.ts';
import { app, FailingSite, fix } from './site.ts';
import { toRemark, type Cause } from '../../../src/model/run/cause.ts';

/** Returns the days of March from which the text names a snapshot or backup. */
function listDays(text: string): readonly number[] {
  return [...new Set([...text.matchAll(/(?:proxroll-202603|110-2026_03_)(\d\d)/g)].map(([, day]) => Number(day)))].sort((a, b) => a - b);
}

function listCopies({ program: { world } }: FailingSite): readonly number[] {
  return [...listDays(world.guest(110).snapshots.join()), ...world.backups.all.map(({ atMs }) => new Date(atMs).getUTCDate())];
}

/** Skips a night first, so the copies are two days apart. */
async function install(site: FailingSite, name: string): Promise<void> {
  site.nightly.skipNight();
  publishPackages(site.getSystem(110), [{ ...app, name }]);
  await site.passNights(1);
  await site.print('updates', '--refresh');
}

for (const setting of ['snapshot: keep', 'snapshot: false, backup: usb'])
  test(`${setting} holds the copy from before damage that follows a harmless failure, and offers no deleted one`, async () => {
    const site = await FailingSite.create([{ updateCommand: { exitCode: 1 } }], `${setting}, update: update-app`, ['app=4']);
    for (const name of ['one', 'two', 'app', 'three']) await install(site, name);
    assert.deepEqual(listCopies(site), [7, 9]);
    assert.deepEqual(listDays(await site.print('status', '--verbose')), [7]);
    assert.deepEqual(listDays(await site.print('changes')), [7, 9]);
  });

test('holds the backup from before damage that follows a repair, also when the record is rebuilt', async () => {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: false, backup: usb', ['libexpat1=1.1', 'app=4']);
  await site.passNights(1);
  site.nightly.repair(110);
  await site.print('updates', '--refresh');
  for (const name of ['app', 'one']) await install(site, name);
  assert.deepEqual(listCopies(site), [4, 6]);
  assert.deepEqual(listDays(await site.print('status', '--verbose')), [4]);
  assert.ok(site.program.disk.files.delete('inventory/machines.json'));
  await install(site, 'two');
  assert.deepEqual(listCopies(site), [4, 8]);
});

test('says since when a rollback discards data, and gives no age that goes out of date', async () => {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: keep', ['app=4']);
  await site.passNights(2);
  assert.match(await site.print('status', '--verbose'), /was kept; to save its present state and go back to 2026-03-02 03:00 UTC/);
  const kept: Cause = {
    code: 'copy.kept',
    copy: 'proxroll-1',
    headline: 'snapshot proxroll-1 was kept',
    evidence: '1 min 39 s old',
    advice: 'to roll back',
  };
  const { copies } = divideNotes([toRemark('it failed'), kept], '', [{ run: '1', atMs: 0, name: 'proxroll-1', state: 'kept' }]);
  assert.deepEqual(copies[0]?.advice, [{ text: 'snapshot proxroll-1 was kept; to roll back' }]);
});

test('offers a backup only while its storage lists it', async () => {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: false, backup: usb', ['app=4']);
  await site.passNights(1);
  const { backups } = site.program.world;
  const backup = backups.all[0] ?? assert.fail();
  backups.discard(backup);
  await site.print('updates', '--refresh');
  const status = await site.print('status', '--verbose');
  assert.doesNotMatch(status, /proxroll rollback|pct restore/);
  assert.match(status, /backup usb:\S+ is gone or corrupt/);
  backups.add(backup);
  await site.print('updates', '--refresh');
  assert.match(await site.print('status', '--verbose'), /proxroll rollback 110 --snapshot usb:/);
});

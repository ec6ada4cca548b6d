/** Only evidence or a person ends a problem. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { app, FailingSite, fix } from '../../stages/lasting-failures/site.ts';
import { startCrashLoop } from '../../../sim/faults/crashing-service.ts';

async function refresh({ program }: FailingSite): Promise<string> {
  await program.clock.pass(2 * 3_600_000);
  await program.calls(['updates', '--refresh']);
  return (await readOpenProblems(program.disk.open())).map(({ kind, isUnwatched }) => `${kind}${isUnwatched ? ' unwatched' : ''}`).join();
}

async function createAfterUpdate(settings = 'snapshot: false, backup: usb', badVersions = ['libexpat1=1.1']): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: [fix] }, {}], settings, badVersions);
  await site.passNights(1);
  return site;
}

/** Returns the days of March of the backups that remain. */
async function install(site: FailingSite, name: string): Promise<readonly number[]> {
  site.nightly.skipNight();
  publishPackages(site.getSystem(110), [{ ...app, name }]);
  await site.passNights(1);
  return site.program.world.backups.all.map(({ atMs }) => new Date(atMs).getUTCDate());
}

test('a withheld security fix stays open when the update command fails once and recovers', async () => {
  const updateCommand = { exitCode: 0, unchanged: true };
  const site = await FailingSite.create([{ pending: [fix], updateCommand }], 'snapshot: true, update: update-app', ['libexpat1=1.1']);
  for (const exitCode of [0, 0, 1, 0]) {
    updateCommand.exitCode = exitCode;
    await site.passNights(1);
    assert.equal(await refresh(site), 'failure');
  }
});

for (const [settings, kind] of [
  ['snapshot: false, backup: usb', 'damage'],
  ['snapshot: true', 'failure'],
] as const)
  test(`excluding a guest only stops watching its ${kind}, until a person accepts it`, async () => {
    const site = await createAfterUpdate(settings);
    const { config = '' } = site.program;
    const excluded = config.replace('guests.patch: {', 'guests.patch: { web0: never,');
    for (const now of [excluded, config, excluded]) {
      site.program.config = now;
      assert.equal(await refresh(site), now === config ? kind : `${kind} unwatched`);
    }
    await site.print('updates', '110', '--accept');
    assert.equal(await refresh(site), '');
  });

test('a broken guest whose journal is lost keeps its backup until a person gives it up', async () => {
  const site = await createAfterUpdate();
  await install(site, 'one');
  const { files } = site.program.disk;
  for (const path of files.keys()) if (path.startsWith('runs/20260302')) files.delete(path);
  assert.equal(await refresh(site), 'damage');
  assert.match(await site.print('status', '--verbose'), /is lost, so only proxroll updates 110 --accept/);
  assert.deepEqual(await install(site, 'two'), [2, 6]);
  await site.print('updates', '110', '--accept');
  assert.deepEqual(await install(site, 'three'), [8]);
});

test('damage that only a refresh has seen outlasts the loss of the records', async () => {
  const site = await createAfterUpdate('snapshot: false, backup: usb', []);
  site.nightly.setUnits(110, [], ['web.service']);
  assert.equal(await refresh(site), 'damage');
  await install(site, 'one');
  site.program.disk.files.set('inventory/machines.json', '{');
  assert.deepEqual(await install(site, 'two'), [2, 6]);
  assert.equal(await refresh(site), 'damage');
});

test('a repair that does not last opens the problem again, with its backup', async () => {
  const site = await createAfterUpdate();
  site.nightly.repair(110);
  assert.equal(await refresh(site), '');
  assert.deepEqual(await install(site, 'one'), [2, 4]);
  site.nightly.setUnits(110, [], ['web.service']);
  assert.equal(await refresh(site), 'damage');
  site.nightly.repair(110);
  assert.deepEqual([await refresh(site), await refresh(site), await install(site, 'two')], ['', '', [6]]);
});

test('the restart for a later update does not repair a slow crash loop', async () => {
  const site = await FailingSite.create([{ pending: [fix] }], 'snapshot: false, backup: usb');
  startCrashLoop(site.program.world, site.getSystem(110), { name: 'web.service', package: 'libexpat1', upMs: 600_000 });
  await site.passNights(1);
  assert.equal(await refresh(site), 'damage');
  await install(site, 'libc6');
  assert.deepEqual([await refresh(site), await install(site, 'one')], ['damage', [2, 6]]);
  assert.doesNotMatch(JSON.stringify(site.nightly.messages), /resolved/);
});

test('a guest that misses its check after an update keeps that backup until it has had one', async () => {
  const site = await createAfterUpdate('snapshot: false, backup: usb', []);
  const guest = site.program.world.guest(110);
  guest.status = 'stopped';
  await refresh(site);
  guest.status = 'running';
  assert.deepEqual([await install(site, 'one'), await refresh(site), await install(site, 'two')], [[2, 4], '', [6]]);
});

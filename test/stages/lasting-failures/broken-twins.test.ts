/** Tests that an update which has broken one guest reaches no other that could not be rolled back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix, otherFix } from './site.ts';

const isWorking = (site: FailingSite, vmid: number): boolean => site.getSystem(vmid).services.includes('web.service');

for (const settings of ['snapshot: keep', 'snapshot: false'])
  test(`spares the twin of a guest that stays broken with ${settings}`, async () => {
    const site = await FailingSite.create([{ pending: [app] }, { pending: [app] }], settings, ['app=4']);
    assert.deepEqual(await site.passNights(3), ['110 app', '', '']);
  });

test('does not let two twins try a version at the same time', async () => {
  const site = await FailingSite.create([{ pending: [fix] }, { pending: [app] }, { pending: [app] }], 'snapshot: keep', ['app=4']);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1, 111 app']);
});

test('spares the twin although every version of the update works on another guest', async () => {
  const site = await FailingSite.create(
    [1, 2, 3].map(() => ({ pending: [fix, otherFix] })),
    'snapshot: keep',
    [],
    'limits: { guests_at_once: 1 }',
  );
  site.program.world.log.listen(({ event }) => {
    if (event.type === 'package.changed' && !event.node.includes('110'))
      site.nightly.setUnits(Number(event.node.split(' ')[1]), [], ['web.service']);
  });
  assert.deepEqual(await site.passNights(2), ['110 libexpat1, 110 libxml2, 111 libexpat1, 111 libxml2', '']);
});

test('skips a twin whose turn had begun, and leaves it no snapshot', async () => {
  const site = await FailingSite.create([{ pending: [app] }, { pending: [app] }], 'snapshot: keep');
  site.program.config = site.program.config.replace('{ type:ct:', '{ web2: { snapshot: if-possible, backup: usb }, type:ct:');
  const { world } = site.program;
  world.addGuest(112, buildContainer('web2', { pending: [app] }, { config: { mp0: '/srv/media,mp=/media' }, backupMs: 3_600_000 }));
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed' && event.node.includes('111')) site.nightly.setUnits(111, [], ['web.service']);
  });
  assert.deepEqual(await site.passNights(1), ['110 app, 111 app']);
  assert.match(site.program.log, /not updated, because it has no automatic rollback, and an update with app 4 broke ct 111/);
});

test('does not restart a twin into the update, in that run or a later one', async () => {
  const pending = [{ ...app, requestsReboot: true as const }];
  const site = await FailingSite.create([{ pending }, { pending }, { pending }], 'snapshot: keep');
  const { world } = site.program;
  for (const vmid of [111, 112]) Object.assign(world.guest(vmid), { losesServices: ['web.service'] });
  await site.passNights(3);
  // Whichever is upgraded first gets the first restart.
  const [broken = 0, spared = 0] = isWorking(site, 111) ? [112, 111] : [111, 112];
  const twin = world.guest(spared);
  assert.deepEqual([isWorking(site, broken), isWorking(site, spared)], [false, true]);
  assert.deepEqual([site.getSystem(spared).apt.installed.get('app'), twin.interruptions.length], ['4', 0]);
  assert.match(await site.print('status', '--verbose'), /has the same update as ct 11. \(web.\), and no automatic rollback/);
  Object.assign(twin, { losesServices: [] });
  site.nightly.repair(broken);
  await site.print('updates', '--refresh');
  await site.passNights(1);
  assert.equal(twin.interruptions.length, 1);
});

test('counts a guest that a refresh finds broken after its update', async () => {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: keep');
  await site.passNights(1);
  site.nightly.setUnits(110, [], ['web.service']);
  await site.program.clock.pass(5 * 3_600_000);
  site.program.world.addGuest(111, buildContainer('web1', { pending: [app, fix] }));
  await site.print('updates', '--refresh');
  assert.deepEqual(await site.passNights(1), ['111 libexpat1']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../../../sim/packages/apt-state.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

test('a guest that fails while its file server is down keeps its data and its snapshot, and is patched again after the outage', async () => {
  const files = { '/etc/fstab': '//10.98.0.112/films /mnt/films cifs x-systemd.automount 0 0\n' };
  const guests = { 111: buildContainer('media', { pending: [securityFix], files }, { storage: 'thin' }), 112: buildContainer('smbd') };
  const site = await NightlySite.create(
    guests,
    'guests: { patch: { 111: { name: media, snapshot: true } } }\nkeep_snapshot_days: 0',
    undefined,
    [],
    {
      storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } },
    },
  );
  const { world } = site.program;
  const readStatus = async (): Promise<string> => (await site.program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
  site.breakAtNextUpgrade(111);
  const stop = world.log.listen(({ event }) => {
    if (event.type === 'package.changed') site.setUnits(112, []);
  });
  await site.passNights(4);
  stop();
  assert.equal(site.messages.length, 1);
  assert.equal(world.guest(111).snapshots.length, 1);
  assert.match(await readStatus(), /needs repair.*file server 10\.98\.0\.112:445 does not answer.*once that server works, restart/);

  site.repair(112);
  site.repair(111);
  await site.program.calls(['updates', '--refresh']);
  const { inside } = world.guest(111);
  assert.ok(inside);
  inside.apt.pending.push(toSimPendingPackage({ ...securityFix, from: securityFix.to, to: '2.7.1-2+deb13u2' }, inside.apt.installed));
  await site.passNights();
  assert.doesNotMatch(await readStatus(), /needs repair/);
  // The snapshot goes once a second refresh has confirmed the repair.
  await site.program.clock.pass(4 * 3_600_000);
  await site.program.calls(['updates', '--refresh']);
  await site.passNights();
  const rollbacks = world.log.commands.filter(({ action }) => action === 'rollback');
  assert.deepEqual([rollbacks, inside.apt.upgradable, world.guest(111).snapshots], [[], [], []]);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listSimRejections } from '../../../../sim/cluster/rejections.ts';
import type { GuestSpec } from '../../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';
import { toSimPendingPackage } from '../../../../sim/packages/apt-state.ts';

const libc = { ...securityFix, name: 'libc6', from: '2.41-12', to: '2.41-13' };

/** Runs the first night of a guest whose `db.service` needs longer than `deadlines.rejoin`. */
async function rollBackSlowGuest(inside: GuestSpec['inside'] = {}): Promise<NightlySite> {
  const guest = buildContainer('app', { pending: [libc], services: ['app.service', 'db.service'], ...inside });
  const site = await NightlySite.create({ 110: guest }, 'guests: { patch: { all: { snapshot: true } } }');
  site.program.world.guest(110).inside?.serviceStartMs.set('db.service', 22 * 60_000);
  await site.passNights();
  assert.equal(countRollbacks(site), 1);
  return site;
}

function countRollbacks({ program }: NightlySite): number {
  return program.world.log.commands.filter(({ action }) => action === 'rollback').length;
}

async function read({ program }: NightlySite, ...argv: string[]): Promise<string> {
  return (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
}

test('does not repeat a rollback that has not helped, until the guest has passed a restart', async () => {
  const site = await rollBackSlowGuest();
  const { world } = site.program;
  const { inside } = world.guest(110);
  assert.ok(inside);
  const install = async (update: typeof libc): Promise<void> => {
    await site.program.clock.pass(60 * 60_000);
    await read(site, 'updates', '--refresh');
    assert.doesNotMatch(await read(site, 'status', '--verbose'), /needs repair/);
    inside.apt.pending.push(toSimPendingPackage(update, inside.apt.installed));
    await site.passNights();
  };
  const plan = await read(site, 'plan', '--schedule', 'nightly');
  await site.passNights();
  assert.deepEqual([countRollbacks(site), inside.apt.upgradable, listSimRejections(world)], [1, [], []]);
  assert.match(plan, /no rollback for what an earlier one did not repair: service db.service is not running/);
  assert.match(await read(site, 'status', '--verbose'), /still starting.*an earlier rollback did not repair.*raise deadlines.rejoin/);

  await install({ name: 'tzdata', from: '2025b-4', to: '2026a-1', origin: 'Debian' });
  await install({ ...libc, from: '2.41-13', to: '2.41-14' });
  assert.equal(countRollbacks(site), 1, 'an update without a restart proves nothing');

  inside.serviceStartMs.clear();
  await install({ ...libc, from: '2.41-14', to: '2.41-15' });
  inside.serviceStartMs.set('db.service', 22 * 60_000);
  await install({ ...libc, from: '2.41-15', to: '2.41-16' });
  assert.equal(countRollbacks(site), 2);
});

test('keeps the failed update open when the rest of the damage has passed, and rolls back for it again', async () => {
  const site = await rollBackSlowGuest({ losesServices: ['app.service'] });
  await site.passNights(2);
  const status = await read(site, 'status', '--verbose');
  assert.match(status, /Open problem of ct 110 \(app\): update failed/);
  assert.doesNotMatch(status, /needs repair/);

  await read(site, 'reject', '--lift', '--machine', '110');
  await site.passNights();
  assert.equal(countRollbacks(site), 2);
});

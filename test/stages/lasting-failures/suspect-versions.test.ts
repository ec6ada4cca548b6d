import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { buildContainer } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix } from './site.ts';

async function breakFirstGuest(second: Partial<GuestSpec> = {}): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: if-possible', ['app=4']);
  await site.passNights(1);
  site.program.world.addGuest(111, buildContainer('web1', { pending: [app, fix] }, second));
  return site;
}

test('names the guest that a planned version has broken, in the plan and in the notice', async () => {
  const site = await breakFirstGuest();
  assert.match(await site.print('plan'), /web1\) 2 packages.*an update with app 4 broke ct 110 \(web0\)/);
  site.program.config += 'timer: approved-plans\n';
  site.program.nextStartMs = Date.UTC(2026, 2, 3, 3);
  assert.match(await site.print('notify', 'plan'), /plan.* was sent/);
  assert.match(JSON.stringify(site.nightly.messages.at(-1)), /an update with app 4 broke ct 110 \(web0\)/);
});

test('names a doubtful guest beside its version until the doubt ends', async () => {
  const site = await FailingSite.create([], 'snapshot: keep');
  const { world } = site.program;
  world.addGuest(110, buildContainer('web0', { pending: [app], services: ['nginx.service'] }));
  const system = site.getSystem(110);
  system.wrongReplies.set(80, () => (system.apt.installed.get('app') === '4' ? 502 : undefined));
  await site.passNights(1);
  world.addGuest(111, buildContainer('web1', { pending: [app] }));
  await site.print('updates', '--refresh');
  assert.match(await site.print('plan'), /web1\) 1 package.*an update with app 4 may have broken ct 110 \(web0\)/);
  await site.print('updates', '110', '--accept');
  assert.doesNotMatch(await site.print('plan'), /an update with/);
});

test('withholds all that a person has taken back, until the culprit is named', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }], 'snapshot: keep');
  site.program.config += 'keep_snapshot_days: 3\n';
  await site.passNights(1);
  assert.match(await site.print('rollback', '110', '--yes'), /name the bad package: proxroll reject --machine 110/);
  await site.program.ends();
  assert.deepEqual(await site.passNights(1), ['']);
  assert.match(await site.print('status', '--verbose'), /lacks security fixes/);
  await site.print('reject', 'app', '4', '--machine', '110');
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.doesNotMatch(await site.print('status', '--verbose'), /Open problem/);
});

test('keeps that version from a guest that turns out to get no snapshot', async () => {
  const site = await breakFirstGuest({ config: { mp0: '/srv/media,mp=/media' } });
  assert.match(await site.print('plan'), /failed on other machines: app 4 \(ct 110 \(web0\), and this one has no automatic rollback\)/);
  assert.doesNotMatch(await site.print('rehearse'), /only (on the cluster|in the copy)/);
  assert.deepEqual(await site.passNights(1), ['111 libexpat1']);
});

test('spares a guest without automatic rollback in the same run, and gives it the fix once that is cleared', async () => {
  const site = await FailingSite.create([{ pending: [app, fix] }, { pending: [app, fix] }], 'snapshot: true', ['app=4']);
  site.program.config = site.program.config.replace('{ type:ct:', '{ web1: { snapshot: keep }, type:ct:');
  assert.deepEqual(await site.passNights(3), ['110 app, 110 libexpat1, 110 roll-back', '110 libexpat1', '111 libexpat1']);
});

test('installs a fix two nights after apt has failed at it for a passing reason', async () => {
  const site = await FailingSite.create([{ pending: [fix], failing: ['libexpat1'] }], 'snapshot: true');
  await site.passNights(1);
  site.getSystem(110).apt.failing.clear();
  assert.deepEqual(await site.passNights(2), ['', '110 libexpat1']);
  assert.deepEqual(site.listRejections(), []);
  assert.doesNotMatch(await site.print('status', '--verbose'), /update failed/);
});

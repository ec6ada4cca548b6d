/** Tests what stays out of a guest after `proxroll rollback GUEST`, and what its owner is told. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import type { OsSpec } from '../../../sim/world/spec.ts';
import { buildContainer } from '../../engine/records/nightly-site.ts';
import { app, FailingSite, fix } from './site.ts';

async function patchOnce(pending: OsSpec['pending'] & {}, settings: string, badVersions: readonly string[] = []): Promise<FailingSite> {
  const site = await FailingSite.create([], settings, badVersions, 'keep_snapshot_days: 3', {
    thin: { type: 'lvmthin', content: 'rootdir' },
  });
  site.program.world.addGuest(110, buildContainer('web0', { pending, services: ['web.service'] }, { storage: 'thin' }));
  await site.passNights(1);
  return site;
}

async function rollBack(site: FailingSite, ...options: string[]): Promise<string> {
  const text = await site.print('rollback', '110', '--yes', ...options);
  await site.program.ends();
  return text;
}

test('installs a fix again that came after the known damage', async () => {
  const site = await patchOnce([app], 'snapshot: keep', ['app=4']);
  const [snapshot = ''] = site.program.world.guest(110).snapshots;
  publishPackages(site.getSystem(110), [fix]);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.match(
    await rollBack(site, '--snapshot', snapshot),
    /later updates will be reinstalled \(libexpat1 1.1\), and the rest stays blocked/,
  );
  assert.deepEqual(await site.passNights(2), ['110 libexpat1', '']);
  assert.doesNotMatch(await site.print('status', '--verbose'), /Open problem/);
});

test('frees the rest if the culprit is named after a new version has replaced it', async () => {
  const site = await patchOnce([app, fix], 'snapshot: true');
  await rollBack(site);
  publishPackages(site.getSystem(110), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(2), ['110 app', '']);
  assert.match(await site.print('reject', 'app', '4', '--machine', '110'), /app 4 is now rejected on 110/);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.deepEqual(site.listRejections(), ['110 app']);
  assert.doesNotMatch(await site.print('status', '--verbose'), /Open problem/);
});

test('names every suspect where it asks for the bad package', async () => {
  const site = await patchOnce([app, fix], 'snapshot: true');
  await rollBack(site);
  assert.match(await site.print('status'), /rollback removed app 4 and libexpat1 1.1.*reject --machine 110/);
});

test('names no suspect of a large set, but the command that lists all', async () => {
  const site = await patchOnce([fix, ...[1, 2, 3, 4, 5].map((index) => ({ ...app, name: `app${index}` }))], 'snapshot: true');
  assert.match(await rollBack(site), /The rollback removed 6 updates.*proxroll reject --machine 110/);
  assert.match(await site.print('status'), /rollback removed 6 updates.*proxroll reject --machine 110/);
  assert.match(
    await site.print('reject', '--machine', '110'),
    /libexpat1 1.1.*app1 4.*app5 4.*proxroll reject PACKAGE VERSION --machine 110/,
  );
});

test('ends the problem of a later turn whose automatic rollback did not help', async () => {
  const site = await patchOnce([app], 'snapshot: true');
  const guest = site.program.world.guest(110);
  const [earlier = ''] = guest.snapshots;
  // Only a start reads the spoilt settings, and only the earlier snapshot has the good ones.
  Object.defineProperty(guest, 'losesServices', { get: () => (guest.rolledBackTo === earlier ? [] : ['web.service']) });
  publishPackages(site.getSystem(110), [{ ...fix, requestsReboot: true }]);
  await site.passNights(1);
  assert.match(await site.print('status'), /still down after its rollback/);
  site.nightly.messages.length = 0;
  await rollBack(site, '--snapshot', earlier);
  assert.doesNotMatch(JSON.stringify(site.nightly.messages), /(is|still) down|not running/);
  assert.doesNotMatch(await site.print('status', '--verbose'), /Open problem/);
});

/** Verifies that the automatic rejections of 0.9.0 end when its manual said. The reasons are those that it wrote. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeSimRejections } from '../../sim/cluster/rejections.ts';
import { publishPackages } from '../../sim/packages/apt.ts';
import { app, FailingSite, fix } from '../stages/lasting-failures/site.ts';

const rolledBack = 'the guest was rolled back in run 20260301-0300-a0a0';

/** The rejections are from the night before the first one. */
async function createSite(updates: readonly (typeof app)[], reason: string): Promise<FailingSite> {
  const site = await FailingSite.create([{ pending: updates }], 'snapshot: true');
  const origin = { reason, by: 'proxroll', atMs: Date.UTC(2026, 2, 1, 3, 5), machine: '110', automatic: true };
  storeSimRejections(
    site.program.world,
    updates.map(({ name, to }) => ({ package: name, version: to, ...origin })),
  );
  return site;
}

function passNightAfter(site: FailingSite, skipped: number): Promise<readonly string[]> {
  for (let night = 0; night < skipped; night++) site.nightly.skipNight();
  return site.passNights(1);
}

test('keeps each version that a person has taken back out until a newer one appears', async () => {
  const site = await createSite([app, fix], `${rolledBack}, which a person has requested`);
  assert.deepEqual(await site.passNights(1), ['']);
  publishPackages(site.getSystem(110), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(1), ['110 app']);
  assert.deepEqual(await passNightAfter(site, 60), ['']);
  publishPackages(site.getSystem(110), [{ ...fix, to: '1.2' }]);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.deepEqual(site.listRejections(), []);
});

test('tries the fix of an automatic rollback at once, and the rest only in a newer version', async () => {
  const site = await createSite([app, fix], rolledBack);
  assert.deepEqual(await site.passNights(1), ['110 libexpat1']);
  assert.deepEqual(await passNightAfter(site, 60), ['']);
  publishPackages(site.getSystem(110), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(1), ['110 app']);
  assert.deepEqual(site.listRejections(), []);
});

test('gives the rest of a set another attempt 30 days after the rollback, if a new version has worked', async () => {
  const site = await createSite([app, { ...app, name: 'theme', to: '7' }], rolledBack);
  publishPackages(site.getSystem(110), [{ ...app, to: '5' }]);
  assert.deepEqual(await site.passNights(1), ['110 app']);
  assert.deepEqual(await passNightAfter(site, 27), ['']);
  assert.deepEqual(await passNightAfter(site, 1), ['110 theme']);
  assert.deepEqual(site.listRejections(), []);
});

test('tries a fix at which apt has failed again after two nights', async () => {
  const site = await createSite([fix], `${rolledBack}, after an error in libexpat1`);
  assert.deepEqual(await site.passNights(2), ['', '110 libexpat1']);
  assert.deepEqual(site.listRejections(), []);
});

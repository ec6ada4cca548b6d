/** Tests what the terminal says while a run is watched, and when it has ended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

function createSite(snapshot: 'true' | 'keep', update = securityFix): Promise<NightlySite> {
  return NightlySite.create(
    { 101: buildContainer('wiki', { pending: [update] }, { storage: 'thin' }) },
    `keep_snapshot_days: 3\nguests.patch: { type:ct: { snapshot: ${snapshot} } }`,
    'targets: type:ct',
    [],
    { storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } } },
  );
}

async function runWiki(site: NightlySite): Promise<{ readonly progress: string; readonly result: string }> {
  const { out, err } = await site.program.calls(['run', 'wiki', '--yes']);
  return { progress: err, result: out.replace(/^[^]*\nReady: .*\n\n/, '') };
}

test('a successful run ends with one sentence, and shows no bookkeeping', async () => {
  const { progress, result } = await runWiki(await createSite('true'));
  assert.match(result, /^wiki was patched\.\n {2}You need to do nothing\.\n\nThe run took .*, run:\n {2}proxroll report \S+\n$/);
  assert.doesNotMatch(progress, /drop-snapshot|undone:|temporary:|did not delete/);
});

test('data that a rollback has saved is not called discarded', async () => {
  const site = await createSite('true');
  site.breakAtNextUpgrade(101);
  const { progress, result } = await runWiki(site);
  assert.match(result.replaceAll(/\s+/g, ' '), /^wiki was rolled back and works.* Its changes from 04:00 to 04:0\d were rolled back too\./);
  assert.doesNotMatch(result, /;/);
  assert.doesNotMatch(`${progress}${result}${(await site.program.calls(['report'])).out}`, /discarded/);
  assert.doesNotMatch(`${progress}${result}`, /next:|remaining:/);
});

test('a guest that was not rolled back comes first, with its command once and on a line of its own', async () => {
  const site = await createSite('keep');
  site.breakAtNextUpgrade(101);
  const { progress, result } = await runWiki(site);
  assert.match(result, /^wiki is down after its update\.\n/);
  assert.deepEqual(`${progress}${result}`.match(/.*proxroll rollback.*/g), [
    '    proxroll rollback 101 --snapshot proxroll-20260301-0400-a601',
  ]);
});

test('a rolled-back guest that needs nothing from its owner does not count as needing attention', async () => {
  const site = await createSite('true', { ...securityFix, origin: 'Debian:13.1/stable' });
  site.breakAtNextUpgrade(101);
  site.program.nextStartMs = Date.UTC(2026, 2, 2, 3);
  await runWiki(site);
  const text = (await site.program.calls(['status'])).out.replaceAll(/\s+/g, ' ');
  assert.match(text, /^1 machine was rolled back, and none needs attention\..* wiki was rolled back and works .* needs nothing from you/);
});

test('the short report of a rollback has the commands that open the saved state and remove that copy', async () => {
  const site = await createSite('true');
  site.breakAtNextUpgrade(101);
  await runWiki(site);
  const { out } = await site.program.calls(['report']);
  assert.match(out, /\n\nYou can get back what was written to wiki before its rollback\.\n/);
  assert.match(
    out,
    /\n {4}mount --mkdir .* \/mnt\/saved-101\/rootfs\n {2}When you have what you need:\n {4}umount \/mnt\/saved-101\/rootfs\n/,
  );
  await site.passNights(9);
  assert.match((await site.program.calls(['report', '20260301-0400-a601'])).out, /saved-101/);
});

test('the details of a broken guest begin with the paragraph of its mail, and have no labels', async () => {
  const site = await createSite('keep');
  site.breakAtNextUpgrade(101);
  await runWiki(site);
  const [lead = '', steps = ''] = (await site.program.calls(['updates', 'wiki'])).out.split('\n\n');
  assert.match(lead, /^wiki is down after its update \(guest 101, since 04:0\d\)\.\n[^]*:\n {4}proxroll rollback 101 --snapshot \S+$/);
  assert.match(steps, /\n {4}proxroll rollback 101 --snapshot \S+\n/);
  assert.doesNotMatch(steps, /pct rollback/);
  assert.doesNotMatch(`${lead}${steps}`, /seen:|next:|;/);
});

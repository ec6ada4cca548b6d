/** `updates NAME` must not promise a run that cannot start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended } from '../../engine/schedules/unattended-site.ts';

async function install(entry: string) {
  const site = await installUnattended(
    { nodes: { pve1: {} }, guests: { 110: container('wiki', 'pve1'), 111: container('jellyfin', 'pve1') } },
    '',
    `guests.patch: { type:ct: true, ${entry} }\nschedules: { nightly: { schedule: [daily 03:00], stages: [guests] } }`,
  );
  return { ...site, read: async (command: string) => (await site.type(command)).output.replaceAll(/\s+/g, ' ') };
}

test('names the mistyped entry that blocks every run, before the first is refused', async () => {
  const text = await (await install('JellyFin: never')).read('updates wiki');
  assert.match(text, /next run cannot start, because guests\.patch\.JellyFin .*which does not exist .*did you mean jellyfin\?/);
  assert.match(text, /fix correct or remove guests\.patch\.JellyFin/);
  assert.doesNotMatch(text, /includes it| due /);
});

test('names a refused start until a later one has run', async () => {
  const site = await install('JellyFin: never');
  await site.until(11);
  site.program.config = site.program.config.replace('JellyFin', 'jellyfin');
  await site.program.reloadSecrets();
  assert.match(
    await site.read('updates wiki'),
    /includes it .*last start refused on 2026-04-06 03:0\d \(nightly\), because guests\.patch\.JellyFin/,
  );
  await site.until(12);
  assert.doesNotMatch(await site.read('updates wiki'), /refused/);
});

test('advises removing the entry that excludes one guest', async () => {
  assert.match(await (await install('jellyfin: true, 111: never')).read('updates jellyfin'), /111 is set to never .*fix remove that entry/);
});

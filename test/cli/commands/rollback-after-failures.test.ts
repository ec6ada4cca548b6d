/** Follows an owner whose guest's update has failed half way, on the configuration that `proxroll setup` writes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstDay, Owner } from '../../docs/manual/owner.ts';
import { buildServer, getGuest, listUpgrades, setUp } from '../../docs/manual/sites.ts';

async function failAtNight(name: string): Promise<Owner> {
  const owner = await Owner.install(buildServer({ [name]: { failing: ['tzdata'] } }), []);
  await setUp(owner);
  await owner.waitUntil(firstDay + 1, '08:00');
  return owner;
}

test('keeps an update at which apt has failed out of the guest that a person has rolled back', async () => {
  const owner = await failAtNight('postgres');
  await owner.type('proxroll rollback postgres');
  await owner.waitUntil(firstDay + 3);
  assert.equal(listUpgrades(owner, 'postgres').length, 1);
  assert.match(await owner.type('proxroll reject --machine postgres'), /tzdata/);
});

test('does the same after a rollback in Proxmox VE', async () => {
  const owner = await failAtNight('postgres');
  await owner.runOnNode('pve1', ['pct', 'rollback', '104', getGuest(owner, 'postgres').snapshots[0] ?? '']);
  await owner.runOnNode('pve1', ['pct', 'start', '104']);
  await owner.waitUntil(firstDay + 3);
  assert.equal(listUpgrades(owner, 'postgres').length, 1);
});

test('offers no other updates to a guest that has only the suspect ones', async () => {
  const text = (await failAtNight('jellyfin')).mails.at(-1)?.text ?? '';
  assert.match(text, /postgres was not patched/);
  assert.doesNotMatch(text, /other updates/);
});

/** An owner who has run `proxroll setup` on a single server gets no mail that says nothing new. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstDay, Owner } from '../docs/manual/owner.ts';
import { buildServer, setUp } from '../docs/manual/sites.ts';

async function passFirstNight(): Promise<Owner> {
  const owner = await Owner.install(buildServer(), []);
  await setUp(owner);
  await owner.waitUntil(firstDay + 1);
  owner.messages.length = 0;
  return owner;
}

test('a rollback that the owner has watched is no warning and gets no second mail, and a sound Sunday only its notice and its result', async () => {
  const owner = await passFirstNight();
  await owner.type('proxroll rollback vaultwarden --yes');
  await owner.waitUntil(firstDay + 1, '14:00');
  assert.deepEqual(
    owner.messages.map(({ message }) => message.severity),
    ['info'],
  );
  owner.mails.length = 0;
  await owner.type('proxroll reject --lift --machine vaultwarden');
  await owner.waitUntil(firstDay + 7);
  const subjects = owner.mails.map(({ subject }) => subject);
  assert.equal(subjects.length, 2, subjects.join('\n'));
  assert.match(subjects.join('\n'), /^1 node will be patched on Sun .*\npve1 was patched/);
});

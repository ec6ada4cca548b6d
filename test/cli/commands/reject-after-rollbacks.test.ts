/** Follows an owner who takes the same updates back from two guests, of which only wiki has snapshots, and then lifts the rejections. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstDay, Owner } from '../../docs/manual/owner.ts';
import { buildServer, container, listPending, setUp } from '../../docs/manual/sites.ts';

test('reports two requested rollbacks, and the lifting of their rejections', async (t) => {
  const guests = { 101: container('wiki'), 102: container('media', {}, { config: { mp0: '/srv/films,mp=/films' } }) };
  const owner = await Owner.install({ ...buildServer(), guests }, []);
  const type = async (line: string) => (await owner.type(`proxroll ${line}`)).replaceAll(/\s+/g, ' ');
  const readMail = () => owner.mails.at(-1)?.text ?? '';
  await setUp(owner);
  await owner.waitUntil(firstDay + 1);
  const rollback = await type('rollback wiki');
  await type('rollback media');

  await t.test('says once that the guest lacks security fixes', () => {
    assert.match(rollback, /on request, but lacks security fixes\. The rollback removed libssl3t64 3.5.4-1~deb13u1 and tzdata/);
    assert.match(readMail(), /lacks security fixes/);
  });

  await t.test('calls no requested rollback a failed update', async () => {
    assert.match(await type('updates media'), /ct 102 \(media\): rolled back on request; security updates/);
    assert.match(await type('updates'), /ct 102 \(media\) rolled back on request 2 1/);
  });

  await t.test('names the rejection that still keeps the updates away', async () => {
    const text = await type('reject --lift --machine 102');
    assert.match(text, /still rejected on ct 101 \(wiki\)\. .*only if ct 102 \(media\) has an automatic rollback\./);
    assert.match(text, /: proxroll reject --lift --machine 101 $/);
    assert.doesNotMatch(text, /The next run can install/);
  });

  await owner.waitUntil(firstDay + 2);
  await t.test('advises a command once', () => {
    assert.match(readMail(), /^media was not patched/);
    assert.deepEqual(readMail().match(/proxroll reject.*/g), ['proxroll reject']);
  });

  await t.test('lists the guest once, without the advice about its lifted rejections', async () => {
    const status = (await owner.type('proxroll status', 6)).replaceAll(/\s+/g, ' ');
    assert.deepEqual(status.match(/media was [^(]*\(guest 102/g), ['media was not patched (guest 102']);
    assert.doesNotMatch(status, /reject --machine 102/);
  });

  await owner.waitUntil(firstDay + 6);
  await t.test('counts the updates that were taken back in the weekly summary', () => {
    assert.match(readMail(), /6 other runs installed 4 updates that were later rolled back, with 2 rollbacks\./);
  });

  await t.test('patches both guests after the advised command', async () => {
    assert.match(await type('reject --lift --machine 101'), /The next run can install that\./);
    await owner.waitUntil(firstDay + 7);
    assert.deepEqual(listPending(owner), {});
    assert.match(readMail(), /^media is no longer being skipped/);
    assert.doesNotMatch(readMail(), /wiki no longer needs attention/);
    assert.doesNotMatch(readMail(), /failed update/);
  });
});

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
  await type('rollback wiki');
  await type('rollback media');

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

  await owner.waitUntil(firstDay + 6);
  await t.test('counts the updates that were taken back in the weekly summary', () => {
    assert.match(readMail(), /6 other runs installed 4 updates that were later taken back, with 2 rollbacks\./);
  });

  await t.test('patches both guests after the advised command', async () => {
    assert.match(await type('reject --lift --machine 101'), /The next run can install that\./);
    await owner.waitUntil(firstDay + 7);
    assert.deepEqual(listPending(owner), {});
    assert.match(readMail(), /wiki and media no longer need attention after their rollbacks/);
    assert.doesNotMatch(readMail(), /failed update/);
  });
});

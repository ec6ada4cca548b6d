/** Reads the mails of an owner who has run `proxroll setup` on a single server, and answers none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstDay, Owner } from '../docs/manual/owner.ts';
import { buildServer, container, setUp } from '../docs/manual/sites.ts';

const firstSunday = firstDay + 6;

function readMail({ mails }: Owner, subject: RegExp): string {
  return mails.find((mail) => subject.test(mail.subject))?.text ?? assert.fail(mails.map((mail) => mail.subject).join('\n'));
}

test('announces that a reboot wakes a hibernated VM, and reports it afterwards', async () => {
  const hibernated = {
    kind: 'qemu',
    name: 'win',
    on: 'pve1',
    storage: 'local-lvm',
    onBoot: true,
    status: 'stopped',
    lock: 'suspended',
  } as const;
  const owner = await Owner.install({ ...buildServer(), guests: { 101: container('wiki'), 120: hibernated } }, []);
  await setUp(owner);
  await owner.waitUntil(firstSunday);
  const notice = readMail(owner, /will be patched on Sun|wakes/);
  assert.match(notice, /reboot of pve1 wakes vm 120 \(win\)/);
  assert.doesNotMatch(notice, /you need to do nothing/);
  assert.match(readMail(owner, /^win was stopped, but the reboot of pve1 starts it/), /qm shutdown 120/);
});

test('links the reminder of a paused run to its how-to', async () => {
  const owner = await Owner.install(buildServer(), []);
  await setUp(owner);
  owner.world.node('pve1').apt.failing.add('tzdata');
  await owner.waitUntil(firstSunday + 7);
  assert.match(readMail(owner, /still paused.*reminder after/), /#docs\/how-to\/run-has-paused$/m);
});

test('links the mail about a broken guest to its how-to, and does not repeat it in a later result', async () => {
  const owner = await Owner.install(buildServer({ postgres: { losesServices: ['postgresql@17-main.service'] } }), []);
  await setUp(owner);
  await owner.waitUntil(firstSunday);
  assert.match(readMail(owner, /^postgres is down/), /#docs\/how-to\/guest-is-down$/m);
  assert.doesNotMatch(readMail(owner, /but postgres still has a problem/), /is down/);
});

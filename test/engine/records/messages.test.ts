import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../../sim/packages/apt-state.ts';
import { receiverAcceptsMessage } from '../../../src/model/notifications/receiver.ts';
import { buildContainer, NightlySite, securityFix } from './nightly-site.ts';

/** Returns the day of March, the kind and the severity of each message since the last call. */
function takeMessages({ messages }: NightlySite): readonly string[] {
  return messages.splice(0).map(({ atMs, kind, severity }) => `${new Date(atMs).getUTCDate()} ${kind} ${severity}`);
}

test('excluded and stopped guests are no warning', async () => {
  const guests = {
    110: buildContainer('wiki', { pending: [securityFix] }),
    111: buildContainer('legacy', {}, { tags: ['frozen'] }),
    112: buildContainer('spare', {}, { status: 'stopped' }),
  };
  const site = await NightlySite.create(guests, 'guests.patch: { type:ct: true, tag:frozen: false }');
  await site.passNights(9);
  assert.deepEqual(takeMessages(site), []);
});

test('damage is reported when it begins, weekly, and when a refresh sees its end', async () => {
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { pending: [securityFix] }) },
    'guests.patch: { type:ct: { snapshot: false } }',
  );
  site.breakAtNextUpgrade(110);
  await site.passNights(9);
  assert.equal(site.messages.at(-1)?.outcome, 'still open: ct 110 (wiki), needs repair');
  assert.deepEqual(takeMessages(site), ['2 finished error', '9 problems error']);
  site.repair(110);
  await site.program.calls(['updates', '--refresh']);
  await site.passNights();
  assert.deepEqual(
    site.messages.map((message) => [message.outcome, receiverAcceptsMessage({ severity: 'error', about: ['failed'] }, message)]),
    [['resolved: ct 110 (wiki), formerly "needs repair"', true]],
  );
});

for (const snapshot of [true, false])
  test(`a command that fails every night alarms once, with snapshot: ${snapshot}`, async () => {
    const guests = { 110: buildContainer('wiki', { updateCommand: { exitCode: 1 } }), 111: buildContainer('shop') };
    const site = await NightlySite.create(
      guests,
      `guests.patch: { type:ct: true, name:wiki: { update: [update-wiki], snapshot: ${snapshot} } }`,
    );
    await site.passNights(3);
    const { apt } = site.program.world.guest(111).inside ?? assert.fail();
    apt.pending.push(toSimPendingPackage(securityFix, apt.installed));
    await site.passNights(5);
    assert.deepEqual(takeMessages(site), ['2 finished error', '9 problems error']);
  });

test('a nightly command that changes nothing sends no notice and no result', async () => {
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { updateCommand: { unchanged: true } }) },
    'guests.patch: { type:ct: { update: [update-wiki] } }',
  );
  await site.passNights();
  site.program.nextStartMs = Date.UTC(2026, 2, 3, 3);
  await site.program.clock.pass(3_600_000);
  assert.match((await site.program.calls(['notify', 'plan'])).out, /there is nothing to do/);
  await site.passNights(7);
  assert.deepEqual(takeMessages(site), []);
});

test('a repeated refusal is reported once, weekly, and when the schedule runs again', async () => {
  const site = await NightlySite.create({}, 'guests.patch: { type:ct: true }', 'targets: wiki');
  await site.passNights(8);
  site.program.world.addGuest(110, buildContainer('wiki'));
  await site.passNights(2);
  assert.match(String(site.messages.at(-1)?.facts.find(({ name }) => name === 'resolved')?.value ?? ''), /^schedule nightly, not started/);
  assert.deepEqual(takeMessages(site), ['2 blocked error', '9 problems error', '10 finished info']);
});

for (const [config, kind] of [
  ['schedule: first sunday 04:00', undefined],
  ['', 'unpatched'],
] as const)
  test(`a reboot that a schedule leaves out is ${kind === undefined ? 'no problem if another' : 'a problem if no other'} schedule does it`, async () => {
    const site = await NightlySite.create({}, config, 'reboot: never');
    const { apt } = site.program.world.node('pve1');
    apt.pending.push(toSimPendingPackage({ name: 'intel-microcode', from: '3.20250512.1', to: '3.20250812.1' }, apt.installed));
    await site.passNights();
    takeMessages(site);
    await site.passNights(2);
    assert.deepEqual(takeMessages(site), kind === undefined ? [] : ['3 finished warning']);
    const status = (await site.program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
    assert.match(status, kind === undefined ? /wait for schedule default, which reboots it/ : /Open problem of pve1: not patched/);
  });

test('a known failure is no new error after a reboot of the node, and no news while a restart waits behind it', async () => {
  const guests = { 110: buildContainer('wiki', { updateCommand: { exitCode: 1 } }) };
  const site = await NightlySite.create(
    guests,
    'guests.patch: { type:ct: { update: [update-wiki], reboot: always } }\nguests.policy: shutdown',
    'stages: [nodes, guests]',
  );
  await site.passNights();
  takeMessages(site);
  await site.passNights();
  assert.deepEqual(takeMessages(site), []);
  const { apt } = site.program.world.node('pve1');
  apt.pending.push(toSimPendingPackage({ name: 'intel-microcode', from: '3.20250512.1', to: '3.20250812.1' }, apt.installed));
  await site.passNights();
  assert.deepEqual(takeMessages(site), ['4 reboot info', '4 finished info']);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { container, SetupSite } from './setup-site.ts';

const web = container('web', { pending: [{ name: 'nano', from: '8.4-1', to: '8.4-2' }] });
const vm = (name: string): GuestSpec => container(name, {}, { kind: 'qemu', config: { agent: '1' } });
const crmLine = 'crm: { snapshot: if-possible, backup: local }';
const flags = ['--guests', 'yes', '--nodes', 'schedule'];

async function replaceGuest({ program }: SetupSite, vmid: number, guest?: GuestSpec): Promise<void> {
  if (program.world.guests.all.some((one) => one.vmid === vmid)) program.world.guests.delete(program.world.guest(vmid));
  if (guest !== undefined) program.world.addGuest(vmid, guest);
  await program.clock.pass(60_000);
}

test('a database that is deleted before the first night blocks nothing', async () => {
  const site = await SetupSite.create([web, container('mariadb')]);
  await site.setUp(undefined, ...flags);
  await replaceGuest(site, 111);
  const { exit, out } = await site.program.calls(['check']);
  assert.equal(exit, 0, out);
});

for (const [entry, expected] of [
  [crmLine, 0],
  ['crm: { snapshot: keep }', 3],
  ['crm: { reboot: never }', 3],
] as const)
  test(`check exits with ${expected} for an unknown name in ${entry}`, async () => {
    const site = await SetupSite.create([web, container('mariadb')]);
    await site.setUp(undefined, ...flags);
    site.program.config += `guests.patch.${entry}\n`;
    assert.equal((await site.program.calls(['check'])).exit, expected);
  });

test('offers a new VM under the VMID of a deleted guest', async () => {
  const site = await SetupSite.create([web, vm('old')]);
  await site.setUp(undefined, ...flags);
  await replaceGuest(site, 111, vm('crm'));
  await site.setUp(['', 'y', '', '', '']);
  assert.ok(site.listSettings().includes(crmLine));
});

test('--guests yes reverses a no, but brings back no line that the owner has deleted', async () => {
  const site = await SetupSite.create([web]);
  await site.setUp(undefined, ...flags);
  await replaceGuest(site, 120, vm('crm'));
  assert.match((await site.setUp(['', 'n', '', '', ''])).text, /Not patching crm: .* proxroll setup --guests yes/);
  await site.setUp(undefined, '--guests', 'yes');
  assert.ok(site.listSettings().includes(crmLine));
  site.program.config = site.program.config.replace(/ +crm:.*\n/, '');
  assert.match((await site.setUp(undefined, '--guests', 'yes')).text, /Not patching crm: its line was deleted.* proxroll updates 120/);
  assert.ok(!site.listSettings().includes(crmLine));
});

test("--guests yes reverses a no to the nights of the owner's own guests", async () => {
  const site = await SetupSite.create([web], 'guests.patch.type:ct: { snapshot: true }\n');
  await site.setUp(['n', 'n', 'y', '']);
  await site.setUp(undefined, '--guests', 'yes');
  assert.ok(site.listSettings().includes('nightly: { schedule: [daily 03:00], stages: [guests] }'));
});

test('sends no second test message for the same --messages, and replaces the receiver for another', async () => {
  const site = await SetupSite.create([web]);
  await site.setUp(undefined, ...flags, '--messages', 'anna@example.org');
  assert.deepEqual([(await site.setUp(undefined, ...flags, '--messages', 'anna@example.org')).exit, site.mails.length], [0, 1]);
  assert.equal((await site.setUp(undefined, '--messages', 'ben@example.org')).exit, 0);
  assert.deepEqual(site.listSettings().slice(-2), ['receivers:', 'mail: { kind: mail, to: ["ben@example.org"] }']);
  assert.match(site.mails[1] ?? '', /ben@example.org/);
});

test('compares a topic with the secret file of the configuration', async () => {
  const site = await SetupSite.create([web]);
  const setUpWith = async (topic: string): Promise<string> => {
    site.program.written.set('/root/topic', Buffer.from(`https://ntfy.example.org/${topic}\n`));
    return (await site.setUp(undefined, ...flags, '--messages', '/root/topic')).text;
  };
  await setUpWith('first-topic');
  assert.match(await setUpWith('first-topic'), /stay as they are\. Checking/);
  assert.match(await setUpWith('other-topic'), /Sending a test notification/);
  assert.equal(String(site.program.written.get('/etc/proxroll/ntfy.secret')), 'other-topic\n');
});

test('enrols a guest with the line that updates NAME and guests print', async () => {
  const site = await SetupSite.create([vm('crm'), container('house', { system: 'haos' }, { kind: 'qemu', config: { agent: '1' } })]);
  const [updates, guests] = [await site.program.calls(['updates', 'crm']), await site.program.calls(['guests'])];
  const house = await site.program.calls(['updates', 'house']);
  assert.match((await site.setUp(undefined, ...flags)).text, /Not patching house: only a recipe .* proxroll updates 111/);
  const houseLine =
    "house: { upgrade: command, update: 'recipe:home-assistant-os', checks: ['tcp://:8123'], snapshot: if-possible, backup: local }";
  for (const text of [updates.out, guests.out, site.program.config]) assert.ok(text.includes(crmLine), text);
  for (const text of [house.out, guests.out]) assert.ok(text.includes(houseLine), text);
});

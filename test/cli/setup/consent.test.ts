import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, SetupSite } from './setup-site.ts';

const web = container('web');
const script = container('proxy', {}, { tags: ['community-script'] });
const bindMount = { config: { mp0: '/srv/films,mp=/films' } };
const permissions = ['restart_for_fixes: all', 'policy: { all: migrate-or-shutdown }'];
const listPermissions = (site: SetupSite) => site.listSettings().filter((line) => /restart_for_fixes|policy/.test(line));

test('writes no setting if every answer is no', async () => {
  const own = ['schedules: { mine: { schedule: [sat 02:00] } }', 'guests.patch.type:ct: { snapshot: true }'];
  const vm = container('crm', {}, { kind: 'qemu', config: { agent: '1' } });
  const site = await SetupSite.create([container('mariadb'), vm], own.join('\n'));
  assert.equal((await site.setUp(['n', '', ''])).questions[0], 'Patch them too? [Y/n]');
  assert.deepEqual(site.listSettings(), own);
});

test('permits shutdowns and reboots for fixes only with a yes to the nodes, also a later one', async () => {
  const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2' }];
  const site = await SetupSite.create([web], '', { nodes: { pve1: { newKernel: '6.14.11-5-pve', pending } } });
  const { exit, text } = await site.setUp(['y', 'n', '', '']);
  assert.match(text, /reboots if an update or a security fix needs that\. Its guests are shut down meanwhile/);
  assert.doesNotMatch(text, /guests\.policy/);
  assert.deepEqual([exit, listPermissions(site)], [0, []]);
  assert.match((await site.setUp(undefined, '--nodes', 'schedule')).text, /Its guests are shut down meanwhile/);
  assert.deepEqual(listPermissions(site), permissions);
});

test('says that later guests are included, and how long snapshots stay', async () => {
  const { text } = await (await SetupSite.create([web])).setUp(['y', 'n', '', '']);
  assert.match(text, /Later containers are included too\..* automatic rollback .*: web\..* Snapshots are kept for 3 days/);
});

test("names the guests that the owner's entry leaves without a way back, before both questions", async () => {
  const site = await SetupSite.create([web, script], 'guests.patch.type:ct: { snapshot: false }\n');
  const { text } = await site.setUp(['y', 'n', 'y', '']);
  assert.match(text, /cannot be undone: web and proxy\..* Helper-Scripts in proxy.* cannot be undone: proxy\./);
  assert.doesNotMatch(text, /rolled back|automatic rollback/);
});

test("promises no rollback and no restart that the owner's entry forbids", async () => {
  const site = await SetupSite.create([web, container('media', {}, bindMount)], 'guests.patch.all: { snapshot: keep, reboot: never }\n');
  const { text } = await site.setUp(['y', 'n', '', '']);
  assert.match(text, /rolled back only when you ask: web\. .* For now, runs skip media: .* set backup: local /);
  assert.doesNotMatch(text, /automatic rollback|restarts if/);
});

test('names a guest that can have neither a snapshot nor a backup, also if a flag answers', async () => {
  const storages = { thin: { type: 'lvmthin', content: 'images,rootdir' }, local: { content: 'iso' }, shared: { nodes: [] } } as const;
  const site = await SetupSite.create([web, container('media', {}, bindMount)], '', { storages });
  const { text } = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual');
  assert.match(text, /No snapshot and no backup, so a bad update cannot be undone: media\./);
});

test('refuses its own example of a topic', async () => {
  const site = await SetupSite.create([web]);
  const { text } = await site.setUp(['y', 'n', '', 'https://ntfy.sh/TOPIC', '']);
  assert.match(text, /Replace TOPIC with a name that nobody can guess/);
  assert.equal(site.program.written.size, 0);
});

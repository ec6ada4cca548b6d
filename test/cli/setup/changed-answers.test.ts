/** Changes each answer with `proxroll setup` alone, and lets the owner's lines overrule setup's. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import type { Config } from '../../../src/config/schema.ts';
import { findMissingStorageEntry } from '../../../src/gates/backups/named-storage.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { container, SetupSite } from './setup-site.ts';

const vm = (name: string): GuestSpec => container(name, {}, { kind: 'qemu', config: { agent: '1' } });
const docker = container('docker', { containers: ['immich-server-1', 'immich-redis-1'], files: { '/opt/immich/compose.yaml': '' } });
const allYes = ['--guests', 'yes', '--nodes', 'schedule', '--applications', 'yes', '--messages', 'me@example.org'];

async function createSite(config = ''): Promise<SetupSite> {
  const site = await SetupSite.create([container('web'), docker, vm('crm')], config);
  assert.equal((await site.setUp(undefined, ...allYes)).exit, 0);
  return site;
}

function readConfig({ program }: SetupSite): Config {
  const loaded = parseConfigText(program.config, 'config.yaml');
  return 'config' in loaded ? loaded.config : assert.fail(JSON.stringify(loaded.problems));
}

function edit({ program }: SetupSite, pattern: RegExp | string, replacement: string): void {
  assert.notEqual(program.config.replace(pattern, replacement), program.config);
  program.config = program.config.replace(pattern, replacement);
}

test("a no to everything leaves the owner's file, and a yes brings the same lines back", async () => {
  const site = await createSite('# mine\nkeep_runs: 50\n');
  const settings = [...site.listSettings()].sort();
  assert.doesNotMatch(site.program.config, /Not suggested again/);
  const { exit } = await site.setUp(['n', 'n', 'n', 'n', '']);
  assert.deepEqual([exit, site.program.config, site.timer.isOn], [0, '# mine\nkeep_runs: 50\n', false]);
  await site.setUp(undefined, ...allYes);
  assert.deepEqual([[...site.listSettings()].sort(), site.timer.isOn], [settings, true]);
});

test('a no to the applications withdraws their setting, and keeps one entry for each guest', async () => {
  const site = await createSite();
  assert.equal((await site.setUp(undefined, '--applications', 'no')).exit, 0);
  assert.deepEqual(readConfig(site).guests.patch, {
    'type:ct': { snapshot: 'if-possible', backup: 'local' },
    docker: { snapshot: 'keep', backup: 'local' },
    crm: { snapshot: 'if-possible', backup: 'local' },
  });
});

test('a no to the nodes withdraws their schedule, the shutdowns and the reboots for fixes', async () => {
  const site = await createSite();
  await site.setUp(undefined, '--nodes', 'manual');
  assert.doesNotMatch(site.listSettings().join('\n'), /weekly|policy|restart_for_fixes/);
  assert.deepEqual(site.timer, { isOn: true, calendars: ['*-*-* 03:00:00'] });
});

test('a no to the nodes of an HA cluster gives the nights all updates again', async () => {
  const nodes = { pve1: {}, pve2: {}, pve3: {} };
  const site = await SetupSite.create([container('erp', {}, { storage: 'shared', ha: {} })], '', { nodes, storages: {} });
  await site.setUp(undefined, ...allYes);
  await site.setUp(undefined, '--nodes', 'manual');
  assert.deepEqual(readConfig(site).schedules, { nightly: { schedule: ['daily 03:00'], stages: ['guests'] } });
});

test('turns the timer off before the last schedule goes, and on again if the file cannot be written', async () => {
  const site = await createSite();
  const [{ config }, timerStates] = [site.program, [] as boolean[]];
  const rewriteFile = (): Promise<void> => {
    timerStates.push(site.timer.isOn);
    return Promise.reject(Object.assign(new Error('no space left on device'), { code: 'ENOSPC', path: '/etc/proxroll/config.yaml' }));
  };
  site.environment = { rewriteFile };
  const { text } = await site.setUp(undefined, '--guests', 'no', '--nodes', 'manual');
  assert.match(text, /the disk that holds \/etc\/proxroll\/config.yaml is full/);
  assert.deepEqual([timerStates, site.timer.isOn, site.program.config], [[false], true, config]);
  site.environment = {};
  assert.equal((await site.setUp(['', '', '', ''])).questions[0], 'Patch the guests every night? [Y/n]');
  assert.equal(site.program.config, config);
});

test('still owns its lines if it was killed right after it replaced the file', async () => {
  const site = await createSite();
  const { program } = site;
  site.environment = {
    rewriteFile: (_file, change) => {
      program.config = Buffer.from(change(Buffer.from(program.config))).toString();
      return Promise.reject(new Error('killed'));
    },
  };
  await site.setUp(undefined, '--applications', 'no');
  site.environment = {};
  assert.equal((await site.setUp(['n', 'n', 'n', 'n', ''])).exit, 0);
  assert.equal(program.config, '');
});

test('keeps the entry of a database that is stopped during a repeat', async () => {
  const site = await createSite();
  await site.program.calls(['updates']);
  site.program.world.guests.delete(site.program.world.guest(111));
  site.program.world.addGuest(111, container('docker'));
  await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual');
  assert.deepEqual(readConfig(site).guests.patch['docker'], { snapshot: 'keep', backup: 'local' });
});

test('never changes a line that the owner has edited, and names it if it overrules an option', async () => {
  const site = await createSite();
  edit(site, 'crm: { snapshot: if-possible', 'crm: { snapshot: keep');
  const line = /^ +crm:.*\n/m.exec(site.program.config)?.[0] ?? '';
  const { exit, text } = await site.setUp(undefined, '--applications', 'no');
  assert.match(text, /still update applications\. To stop that, edit guests\.patch\.crm \(\S+:4\)/);
  assert.deepEqual([exit, site.program.config.includes(line), site.program.config.match(/applications: update/g)?.length], [2, true, 1]);
  const crm = { vmid: 112, name: 'crm', kind: 'qemu', tags: [] } as unknown as GuestFacts;
  assert.match(findMissingStorageEntry(crm, 'local', readConfig(site)) ?? '', /# confirmed/);
});

test('does not bring back a setting that the owner has removed from a line', async () => {
  const site = await createSite();
  edit(site, /(type:ct.*), applications: update/, '$1');
  await site.setUp(['', '', '', '']);
  assert.deepEqual(readConfig(site).guests.patch['type:ct'], { snapshot: 'if-possible', backup: 'local' });
});

test('refuses to take the nodes off a schedule that the owner has edited', async () => {
  const site = await createSite();
  edit(site, '[sun 04:00]', '[sun 05:00]');
  const { config } = site.program;
  const { exit, text } = await site.setUp(undefined, '--nodes', 'manual');
  assert.match(text, /your own schedules\.weekly \(\S+:\d+\) patches the server/);
  assert.deepEqual([exit, site.program.config], [2, config]);
});

test("keeps the owner's line that continues one of its sections", async () => {
  const site = await createSite();
  edit(site, /^schedules:\n/m, '$&  # Mine.\n  noon: { schedule: [daily 12:00], targets: [web] }\n');
  await site.setUp(['n', 'n', 'n', 'n', '']);
  assert.equal(site.program.config, 'schedules:\n  # Mine.\n  noon: { schedule: [daily 12:00], targets: [web] }\n');
});

for (const [line, read, expected] of [
  ['keep_snapshot_days: 7', ({ keep_snapshot_days }) => keep_snapshot_days, 7],
  ['guests: { policy: block }', ({ guests }) => guests.policy, { all: 'block' }],
  ['guests.patch.docker: false', ({ guests }) => guests.patch['docker'], false],
  ['guests.patch.docker: true', ({ guests }) => guests.patch['docker'], { snapshot: 'keep', backup: 'local' }],
  ['guests.patch.docker: { snapshot: true }', ({ guests }) => guests.patch['docker'], { snapshot: true, backup: 'local' }],
] as const satisfies readonly (readonly [string, (config: Config) => unknown, unknown])[])
  test(`the owner's "${line}" ranks higher, before and after setup's lines`, async () => {
    const site = await createSite();
    const { config } = site.program;
    for (const text of [`${config}${line}\n`, `${line}\n${config}`]) {
      site.program.config = text;
      assert.deepEqual(read(readConfig(site)), expected);
    }
    await site.setUp(undefined, '--nodes', 'manual');
    assert.deepEqual(read(readConfig(site)), expected);
  });

test("a second schedule with setup's name stays an error", async () => {
  const { program } = await createSite();
  assert.match(JSON.stringify(parseConfigText(`${program.config}schedules.nightly.schedule: daily 05:00\n`, 'c')), /defined twice/);
});

test("leaves a guest alone whose entry the owner has set to false, and respects the owner's setting for applications", async () => {
  const site = await createSite('guests.patch.type:vm: { applications: ignore }\n');
  edit(site, /docker: .*/, 'docker: false');
  await site.setUp(undefined, ...allYes);
  assert.deepEqual(readConfig(site).guests.patch, {
    'type:vm': { applications: 'ignore' },
    docker: false,
    'type:ct': { snapshot: 'if-possible', backup: 'local', applications: 'update' },
  });
});

test('names the line that keeps every guest out', async () => {
  const site = await SetupSite.create([container('web')], 'guests.patch.all: false\n');
  const { text } = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual');
  assert.match(text, /Not patching web: guests\.patch\.all is set to false/);
  assert.doesNotMatch(text, /--guests yes/);
});

test("enrols the guests at once beside an owner's schedule named weekly", async () => {
  const site = await SetupSite.create([container('web')], 'schedules.weekly: { schedule: sat 02:00 }\n');
  await site.setUp(undefined, '--guests', 'yes');
  assert.deepEqual(Object.keys(readConfig(site).guests.patch), ['type:ct']);
});

test('"only tell me" keeps the guests enrolled without a night, and a yes brings the night back', async () => {
  const site = await createSite();
  const settings = [...site.listSettings()].sort();
  const { text } = await site.setUp(['n', '', '', '']);
  assert.match(text, /Guests are checked every day, and patched only when you name one/);
  assert.deepEqual(
    site
      .listSettings()
      .filter((line) => /upgrade: none|nightly/.test(line))
      .map((line) => line.split(' ')[0]),
    ['type:ct:', 'crm:'],
  );
  const { questions } = await site.setUp(['', '', '', '']);
  assert.deepEqual(questions.slice(0, 2), [
    'Patch the guests every night? [y/N]',
    'Check them every day, and only tell you about their updates? [Y/n]',
  ]);
  assert.match((await site.setUp(undefined, '--guests', 'yes')).text, /can be patched: web, docker and crm/);
  assert.deepEqual([...site.listSettings()].sort(), settings);
});

test('"problems only" follows the messages to another target, until it is reversed', async () => {
  const site = await createSite();
  await site.setUp(undefined, '--notify', 'problems');
  assert.equal(site.listSettings().at(-1), 'mail: { kind: mail, to: ["me@example.org"], severity: warning }');
  await site.setUp(undefined, '--messages', 'root');
  assert.deepEqual(site.listSettings().slice(-2), ['receivers:', 'root: { kind: mail, to: [root], severity: warning }']);
  await site.setUp(undefined, '--notify', 'all');
  assert.doesNotMatch(site.program.config, /receivers/);
});

test('a no after only-tell is refused if it would begin to patch a guest that the owner names', async () => {
  const site = await SetupSite.create([container('web'), container('nas')], '');
  assert.equal((await site.setUp(undefined, '--guests', 'only-tell', '--nodes', 'schedule', '--messages', 'root')).exit, 0);
  const config = (site.program.config += 'guests.patch.nas: { reboot: never }\n');
  const { exit, text } = await site.setUp(undefined, '--guests', 'no');
  assert.deepEqual([exit, site.program.config], [2, config]);
  assert.match(text, /would begin to patch ct \d+ \(nas\)/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, SetupSite } from './setup-site.ts';

const web = container('web');
const applications = [
  container('dns', { services: ['pihole-FTL.service'] }),
  container('apps', { containers: ['immich-server-1', 'immich-web-1', 'stack-web-1', 'plain'], files: { '/opt/immich/compose.yaml': '' } }),
  container('proxy', {}, { tags: ['community-script'] }),
];
const nightly = 'nightly: { schedule: [daily 03:00], stages: [guests] }';
const weekly = 'weekly: { schedule: [sun 04:00], windows: [sun 04:00-08:00] }';

test('takes a new installation to a working timer with four answers, and offers them as the defaults when it is repeated', async () => {
  const site = await SetupSite.create([web, container('mariadb'), ...applications]);
  const { exit, questions, text } = await site.setUp(['', 'y', '', '']);
  assert.deepEqual(questions, [
    'Patch the guests every night? [Y/n]',
    'Patch and reboot the server on a schedule? [y/n]',
    'Also update the applications? [y/N]',
    'Where do notifications go? [root]',
  ]);
  assert.equal(exit, 0, text);
  assert.match(text, /^Found 1 node \(pve1\) and 5 containers\./);
  assert.match(text, /rolled back only when you ask: mariadb/);
  assert.match(text, /Helper-Scripts in proxy: this downloads the newest script, and runs it as root/);
  assert.match(text, /The timer is on\. Next run of schedule nightly: Mon .* 03:00.* Next run of schedule weekly: Sun/);
  assert.deepEqual(site.timer, { isOn: true, calendars: ['*-*-* 03:00:00', 'Sun *-*-* 04:00:00'] });
  assert.deepEqual(site.listSettings().slice(-3), ['schedules:', nightly, weekly]);
  assert.doesNotMatch(site.program.config, /recipe:/);
  assert.equal(site.mails.length, 1);
  const { config } = site.program;
  const again = await site.setUp(['', '', '', '']);
  assert.deepEqual(again.questions, [
    'Patch the guests every night? [Y/n]',
    'Patch and reboot the server on a schedule? [Y/n]',
    'Also update the applications? [y/N]',
    'Keep sending notifications to root? [Y/n]',
  ]);
  assert.match(again.text, /The settings in \S+ stay as they are/);
  assert.deepEqual([site.program.config, site.mails.length], [config, 1]);
});

for (const answered of [0, 1, 2, 3])
  test(`changes nothing after Ctrl-C at question ${answered + 1}`, async () => {
    const site = await SetupSite.create(applications, '# mine\n');
    const { exit, text } = await site.setUp([...['y', 'y', 'y'].slice(0, answered), undefined]);
    assert.match(text, /cancelled, and nothing was changed/);
    assert.deepEqual([exit, site.program.config, site.timer.isOn, site.mails, site.program.written.size], [2, '# mine\n', false, [], 0]);
  });

test('leaves the server to its owner, and schedules it later with the command that it has printed', async () => {
  const site = await SetupSite.create([web]);
  const { text } = await site.setUp(['y', '', 'maybe', 'no', '', '']);
  assert.deepEqual(site.listSettings().slice(-2), ['schedules:', nightly]);
  assert.match(text, /The server is patched only when you run: proxroll run /);
  assert.equal((await site.setUp(['', '', '', ''])).questions[1], 'Patch and reboot the server on a schedule? [y/N]');
  const flags = /proxroll setup (--nodes \w+)/.exec(text)?.[1] ?? assert.fail(text);
  await site.setUp(undefined, ...flags.split(' '));
  assert.deepEqual(site.listSettings().slice(-3), ['schedules:', nightly, weekly]);
  assert.deepEqual(site.timer.calendars, ['*-*-* 03:00:00', 'Sun *-*-* 04:00:00']);
});

test('turns the timer off if nothing is to be patched, and adds the guests later', async () => {
  const site = await SetupSite.create([web]);
  site.timer.isOn = true;
  assert.match((await site.setUp(['n', 'n', 'n', ''])).text, /Nothing is scheduled, and the timer is off.* proxroll setup --guests yes/);
  assert.deepEqual([(await site.setUp(['', '', '', ''])).questions[0], site.timer.isOn], ['Patch the guests every night? [y/N]', false]);
  await site.setUp(undefined, '--guests', 'yes');
  assert.deepEqual(site.listSettings().slice(-6), [
    'keep_snapshot_days: 3',
    'guests:',
    'patch:',
    'type:ct: { snapshot: if-possible, backup: local }',
    'schedules:',
    nightly,
  ]);
  assert.equal(site.timer.isOn, true);
});

test('names the applications that it has found, and gives their setting to the entries that enrol the guests', async () => {
  const site = await SetupSite.create([...applications, container('house', {}, { kind: 'qemu', config: { agent: '1' } })]);
  await site.setUp(['y', 'y', 'n', '']);
  const { text } = await site.setUp(undefined, '--applications', 'yes');
  assert.match(text, /Helper-Scripts in proxy: .* Compose projects in apps: .* Pi-hole in dns: /);
  assert.deepEqual(
    site.listSettings().filter((line) => line.includes('applications')),
    [
      'type:ct: { snapshot: if-possible, backup: local, applications: update }',
      'house: { snapshot: if-possible, backup: local, applications: update }',
    ],
  );
});

test('offers a new VM once', async () => {
  const site = await SetupSite.create([web]);
  await site.setUp(['y', 'y', 'y', '']);
  const { world } = site.program;
  world.addGuest(120, container('crm', {}, { kind: 'qemu', config: { agent: '1' } }));
  await site.program.clock.pass(60_000);
  const { questions, text } = await site.setUp(['', '', '', '', '']);
  assert.equal(questions[1], 'Patch them too? [Y/n]');
  assert.match(text, /These guests are new: crm\./);
  assert.ok(site.listSettings().includes('crm: { snapshot: if-possible, backup: local, applications: update }'));
  world.addGuest(122, container('lab', {}, { kind: 'qemu', config: { agent: '1' } }));
  await site.program.clock.pass(60_000);
  await site.setUp(['', 'n', '', '', '']);
  assert.equal((await site.setUp(['', '', '', ''])).exit, 0);
  assert.doesNotMatch(site.listSettings().join('\n'), /lab/);
});

test("keeps the owner's settings and comments, and asks nothing that they decide", async () => {
  const own = '# mine\nschedule: sat 02:00\nguests.patch: { web: { snapshot: keep } }\nreceivers: {}';
  const site = await SetupSite.create([web], own);
  const { exit, questions } = await site.setUp(['']);
  assert.deepEqual(
    [exit, questions, site.timer],
    [0, ['Also update the applications? [y/N]'], { isOn: true, calendars: ['Sat *-*-* 02:00:00'] }],
  );
  assert.equal(site.program.config, own);
  const refused = await site.setUp(undefined, '--nodes', 'manual');
  assert.deepEqual([refused.exit, /your own schedules\.default \(\S+:2\) patches the server/.test(refused.text)], [2, true]);
});

test("starts the runs in the owner's maintenance windows", async () => {
  const site = await SetupSite.create([web], 'windows: sat 22:00-02:00\n');
  await site.setUp(['y', 'n', '', '']);
  assert.equal(site.listSettings().at(-1), 'nightly: { schedule: ["sat 22:00"], stages: [guests, machines] }');
});

test("brings none of the owner's other machines into the schedule of the guests", async () => {
  const own = 'windows: sat 22:00-02:00\nmachines: { nas: { kind: linux, vmid: 111, name: nas } }\n';
  const site = await SetupSite.create([web, container('nas')], own);
  await site.setUp(['y', 'n', '', '']);
  assert.equal(site.listSettings().at(-1), 'nightly: { schedule: ["sat 22:00"], stages: [guests] }');
});

test('takes its answers from flags without a terminal, and assumes no consent', async () => {
  const site = await SetupSite.create(applications);
  const refused = await site.setUp(undefined, '--guests', 'yes');
  assert.deepEqual([refused.exit, site.program.config, site.timer.isOn], [2, '', false]);
  const { exit } = await site.setUp(undefined, '--guests', 'yes', '--nodes', 'schedule', '--messages', 'me@example.org');
  assert.deepEqual([exit, site.timer.isOn, site.listSettings().at(-1)], [0, true, 'mail: { kind: mail, to: ["me@example.org"] }']);
  assert.match(site.mails.join(), /me@example.org/);
  assert.doesNotMatch(site.program.config, /recipe:/);
});

test('keeps an ntfy topic out of the configuration, the output and the command line', async () => {
  const site = await SetupSite.create([web]);
  const address = 'https://ntfy.example.org/my-secret-topic';
  assert.equal((await site.setUp(undefined, '--guests', 'yes', '--nodes', 'manual', '--messages', address)).exit, 2);
  const { text } = await site.setUp(['y', 'n', '', 'pigeon', address]);
  assert.equal(Buffer.from(site.program.written.get('/etc/proxroll/ntfy.secret') ?? '').toString(), 'my-secret-topic\n');
  assert.match(site.listSettings().at(-1) ?? '', /^phone: \{ kind: ntfy, server: "https:\/\/ntfy.example.org", topic: \{ file: /);
  assert.doesNotMatch(`${text} ${site.program.config}`, /my-secret-topic/);
});

test('fails if the test message cannot be sent, but still turns the timer on', async () => {
  const site = await SetupSite.create([web]);
  site.isMailBroken = true;
  const { exit, text } = await site.setUp(['y', 'y', '', '']);
  assert.deepEqual([exit, site.timer.isOn], [2, true]);
  assert.match(text, /root \(mail\): failed: .*proxroll notify test/);
});

test('says when the nodes would be patched, and that the nights of an HA cluster then install only security updates', async () => {
  const server = await (await SetupSite.create([web])).setUp(['y', '', 'n', '', '']);
  assert.match(server.text, /The server is patched every Sunday, .* Please answer y or n\./);
  const nodes = { pve1: {}, pve2: {}, pve3: {} };
  const cluster = await SetupSite.create([container('erp', {}, { storage: 'shared', ha: {} })], '', { nodes, storages: {} });
  assert.match(
    (await cluster.setUp(['y', 'y', '', ''])).text,
    /on the first Sunday of each month, .* only their security updates at night/,
  );
  assert.match(cluster.listSettings().join('\n'), /upgrade: security.*\n.*first sunday/);
});

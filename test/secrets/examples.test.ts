/** Secrets as administrators really write them into commands and checks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../src/model/run/event.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from '../cli/simulated-program.ts';
import { buildSiteConfig, createSite } from './site.ts';
import { listLeaks, readCommandViews, type Views } from './views.ts';

async function planAndRun(config: string, more: Partial<SimulatedProgramOptions> = {}): Promise<Views> {
  const mails: unknown[] = [];
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: { files: { '/usr/bin/curl': '#!/bin/sh\n' } } },
      guests: { 110: { kind: 'lxc', name: 'app', on: 'pve1', inside: { pending: [{ name: 'tzdata', from: '1', to: '2' }] } } },
    },
    ownNode: 'pve1',
    config,
    mail: { send: (letter) => Promise.resolve(void mails.push(letter)), probe: () => Promise.resolve() },
    ...more,
  });
  const planned = await readCommandViews(program, ['plan']);
  assert.equal(await program.runs(), 0, program.log);
  const shown = await readCommandViews(program, ['status']);
  return { ...planned, ...shown, ...Object.fromEntries(program.disk.files), log: program.log, mails: JSON.stringify(mails) };
}

test("an update command does not reveal a receiver's token", async () => {
  const token = '123456789:madeUpValue0123456789';
  const unused = () => Promise.reject(new Error('the secret comes from the environment'));
  const views = await planAndRun(
    `receivers: { chat: { kind: telegram, token: { env: BOT }, chat_id: '-100123' } }
guests.patch: { 110: { name: app, update: 'update-app --notify ${token}' } }`,
    {
      places: { env: () => token, credentialsFolder: undefined, read: unused, run: unused },
      services: { 'https://api.telegram.org': () => ({ status: 200, headers: {}, body: '{"ok":true}' }) },
    },
  );
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(views['plan'] ?? '', /update-app … sha256:/);
});

test("an update command that prints its escaped argument and a check's decoded key reveals neither", async () => {
  const inside = { updateCommand: { prints: ["used madeUp'1 and madeUp/2"] } };
  const views = await planAndRun(
    JSON.stringify({ guests: { patch: { app: { update: "app m\\ad\\eUp\\'1", checks: ['http://:8989/?k=madeUp%2F2'] } } } }),
    { world: { nodes: { pve1: {} }, guests: { 110: { kind: 'lxc', name: 'app', on: 'pve1', inside } } } },
  );
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(Object.values(views).join('\n'), /used \[secret\] and \[secret\]/);
});

test('a failing check does not reveal its API key', async () => {
  const views = await planAndRun("guests.patch: { 110: { name: app, checks: ['http://:8989/api/v3/health?apikey=madeUp0123'] } }");
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(views['log'] ?? '', /the check http:\/\/:8989\/api\/v3\/health\?… sha256:[0-9a-f]{8} was already failing/);
});

test('neither a header in an update command nor a login in a hook is revealed', async () => {
  const views = await planAndRun(`guests.patch: { 110: { name: app, update: 'curl -H "Authorization: token madeUp1" localhost/update' } }
hooks: { ping: { for: run, after: [/usr/bin/curl, -u, 'admin:madeUp2', 'https://status.example.org/'] } }`);
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(views['plan'] ?? '', /after: \/usr\/bin\/curl … sha256:/);
});

test('config show prints whole commands and checks', async () => {
  const { program } = await createSite(0);
  for (const text of Object.values(await readCommandViews(program, ['config show', 'config show --json'])))
    for (const part of ['sshpass -p zqNas1 upgrade-nas', 'zqHook1', 'health?apikey=zqCheck1']) assert.ok(text.includes(part), part);
});

test('an update command is no argument of the programs that deliver it', async () => {
  const { program } = await createSite(0);
  await program.runs();
  const showsLogin = (text = ''): boolean => text.includes('zqNas1');
  assert.equal(program.commands.filter(({ command }) => showsLogin(command.stdin)).length, 1);
  assert.equal(program.commands.filter(({ command }) => command.argv.some((word) => showsLogin(word))).length, 0);
});

test('withholds the output of an update command that was edited while it ran', async () => {
  const { program } = await createSite(0);
  const started = new Promise<void>((resolve) => {
    program.onRunEvent = (event) => (event.type === 'step.started' && JSON.stringify(event).includes('update-app') ? resolve() : undefined);
  });
  await program.runsUntil(
    ['run', '--service'],
    started.then(() => program.clock.sleep(20_000)),
  );
  program.killService();
  program.config = buildSiteConfig().replace('zqApp1', 'zqApp3');
  await program.runs();
  assert.match(program.log, /last output: not shown, because the command has been edited/);
  assert.deepEqual(listLeaks({ ...Object.fromEntries(program.disk.files), log: program.log }, /zq[A-Z]/), []);
});

for (const setting of [
  "guests.patch: { 110: { name: a, checks: ['http://app:80?k=madeUp'] } }",
  "guests.patch: { 110: { name: a, checks: ['http://me:madeUp@app/'] } }",
  "guests.patch: { 110: { name: a, update: 'recipe:nothing madeUp' } }",
  "hooks: { a: { for: run, after: '/bin/a madeUp | b' } }",
  "hooks: { a: { for: run, after: ['/bin/a -k', madeUp] } }",
  "alertmanager: 'ftp://alerts/?k=madeUp'",
])
  test(`the error about an invalid setting does not quote its secret: ${setting}`, async () => {
    const { program } = await createSite(0);
    program.config = setting;
    assert.equal(await program.runs(), 2);
    assert.deepEqual(listLeaks({ log: program.log }, /madeUp/), []);
  });

/** Kills the service while a command runs, and resumes the run with another configuration. */
async function editAfterKill(program: SimulatedProgram, isStart: (event: RunEvent) => boolean, config: string): Promise<Views> {
  const started = new Promise<void>((resolve) => (program.onRunEvent = (event) => (isStart(event) ? resolve() : undefined)));
  await program.runsUntil(
    ['run', '--service'],
    started.then(() => program.clock.sleep(20_000)),
  );
  program.killService();
  program.config = config;
  await program.runs();
  return { ...Object.fromEntries(program.disk.files), log: program.log };
}

test('withholds the output of a hook whose arguments may have been edited while it ran', async () => {
  const buildConfig = (key: string) => JSON.stringify({ hooks: { pool: { for: 'run', before: ['/bin/leave', '-k', key] } } });
  const files = { '/bin/leave': '#!/bin/sh\necho refused madeUp1\nsleep 60\nexit 1' };
  const world = { nodes: { pve1: { files, pending: [{ name: 'tzdata', from: '1', to: '2' }] } } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: buildConfig('madeUp1') });
  const views = await editAfterKill(program, ({ type }) => type === 'hook.started', buildConfig('madeUp2'));
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(program.log, /failed with exit code 1 \(not shown, because proxroll was interrupted/);
});

test("withholds the output of an update command if a check's key was edited while it ran", async () => {
  const buildConfig = (key: string) =>
    JSON.stringify({ guests: { patch: { app: { update: 'update-app', checks: [`http://app.example/?k=${key}`] } } } });
  const inside = { updateCommand: { prints: ['used madeUp1'] } };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: { kind: 'lxc', name: 'app', on: 'pve1', inside } } },
    ownNode: 'pve1',
    config: buildConfig('madeUp1'),
    services: { 'http://app.example': () => ({ status: 200, headers: {}, body: '' }) },
  });
  const isStart = (event: RunEvent) => event.type === 'step.started' && JSON.stringify(event).includes('update-app');
  const views = await editAfterKill(program, isStart, buildConfig('madeUp2'));
  assert.deepEqual(listLeaks(views, /madeUp/), []);
  assert.match(program.log, /last output: not shown, because a check has been edited/);
});

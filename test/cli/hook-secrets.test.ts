/** A secret among the arguments of a hook reaches its program, but no stored file. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { SimulatedProgram } from './simulated-program.ts';

const receiverToken = 'hunter2OfTheReceiver';
const secretArguments = ['--password', 'hunter2', `https://chat.example/bot${receiverToken}/send`];

function buildConfig(hooks: object): string {
  const phone = { kind: 'ntfy', topic: 'patches', token: { env: 'TOKEN' }, about: ['planned'] };
  return JSON.stringify({ timer: 'approved-plans', receivers: { phone }, hooks });
}

const buildHook = (after: readonly string[] = secretArguments) => ({
  pool: { for: 'nodes', before: ['/bin/leave', ...secretArguments], after: ['/bin/join', ...after] },
});

function createCluster(joinExitCode: number): Promise<SimulatedProgram> {
  const files = { '/bin/leave': '#!/bin/sh\n', '/bin/join': `#!/bin/sh\nexit ${joinExitCode}` };
  const unused = () => Promise.reject(new Error('the secret comes from the environment'));
  return SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: { files }, pve2: { pending: [{ name: 'tzdata', from: '1', to: '2' }] }, pve3: {} } },
    ownNode: 'pve1',
    config: buildConfig(buildHook()),
    places: { env: () => receiverToken, credentialsFolder: undefined, read: unused, run: unused },
  });
}

function listHookCommands({ commands }: SimulatedProgram): readonly string[] {
  return commands.flatMap(({ command: { argv } }) =>
    argv[0] === 'systemd-run' ? (/\/bin\/(?:leave|join).*/.exec(argv.join(' ')) ?? []) : [],
  );
}

function listLeaks({ disk }: SimulatedProgram): readonly string[] {
  return [...disk.files].flatMap(([path, text]) => text.match(/.{0,40}hunter2/g)?.map((found) => `${path}: ${found}`) ?? []);
}

async function approvePlan(program: SimulatedProgram): Promise<void> {
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  const { exit, err } = await program.calls(['approve', digest]);
  assert.equal(exit, 0, err);
  program.startedByTimer = true;
}

const leave = '/bin/leave --password hunter2 https://chat.example/bothunter2OfTheReceiver/send';
const join = '/bin/join --password hunter2 https://chat.example/bothunter2OfTheReceiver/send';

test('an approved run passes the secrets to the hook, also after a pause, and stores none of them', async () => {
  const program = await createCluster(1);
  await approvePlan(program);
  assert.equal(await program.runs(), 4, program.log);
  program.startedByTimer = false;
  assert.equal(await program.runs(), 4, program.log);
  assert.deepEqual(listHookCommands(program), [leave, join, join]);
  assert.deepEqual(listLeaks(program), []);
  await program.calls(['bundle', 'latest', '-o', 'bundle']);
  const bundle = gunzipSync(program.written.get('bundle') ?? '').toString();
  assert.deepEqual(bundle.match(/Sha256":"[0-9a-f]/), null);
});

test('an approval does not cover a hook that differs only in a secret', async () => {
  const program = await createCluster(0);
  await approvePlan(program);
  program.config = buildConfig(buildHook(['--password', 'other', ...secretArguments.slice(2)]));
  assert.equal(await program.runs(), 3, program.log);
  assert.deepEqual(listHookCommands(program), []);
});

test('a paused run that is bound to its plan does not run a hook whose secret has changed', async () => {
  const program = await createCluster(1);
  program.config = buildConfig({ pool: { ...buildHook().pool, for: 'run', before: ['/bin/join', '--password', 'hunter2'] } });
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  assert.equal(await program.runs(['run', '--service', '--plan', digest]), 4, program.log);
  program.config = buildConfig({ pool: { ...buildHook().pool, for: 'run', before: ['/bin/join', '--password', 'other'] } });
  assert.equal(await program.runs(), 4, program.log);
  assert.match(program.log, /\[plan\.moved\]/);
  assert.doesNotMatch(listHookCommands(program).join(), /other/);
});

test('executes an approval whose plan was saved with the secrets, as 0.4.0 did', async () => {
  const program = await createCluster(0);
  await approvePlan(program);
  const [path = '', text = ''] = [...program.disk.files].find(([name]) => name.startsWith('plans/')) ?? [];
  const { before, after } = buildHook().pool;
  const hooks = [{ name: 'pool', before, after, subjects: ['pve2'] }];
  const digest = /([0-9a-f]{12})\.json$/.exec(path)?.[1] ?? assert.fail(path);
  program.disk.files.delete(path);
  program.disk.files.set(path, JSON.stringify({ ...(JSON.parse(text) as object), hooks }));
  for (const [name, content] of [...program.disk.files]) {
    program.disk.files.delete(name);
    program.disk.files.set(name.replace(digest, '0123456789ab'), content.replaceAll(digest, '0123456789ab'));
  }
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listHookCommands(program), [leave, join]);
});

test('does not run the masked command of a hook that has been removed, and says so', async () => {
  const program = await createCluster(1);
  assert.equal(await program.runs(), 4, program.log);
  program.config = buildConfig({});
  await program.runs();
  assert.deepEqual(listHookCommands(program), [leave, join]);
  assert.match(program.log, /hook pool after pve2 cannot be run \(it is no longer configured, and its arguments were not stored\)/);
  assert.match(program.log, /run finished/);
});

test('a failed hook whose output is masked leaves the original for root', async () => {
  const program = await createCluster(0);
  const { files } = program.world.node('pve1');
  files.set('/bin/leave', '#!/bin/sh\necho hunter2 is wrong\nexit 1');
  await program.runs();
  assert.match(program.log, /\[secret\] is wrong; unmasked, for root: \/run\/proxroll-hook-pool-before\.log/);
  assert.deepEqual([files.get('/run/proxroll-hook-pool-before.log'), listLeaks(program)], ['hunter2 is wrong\n', []]);
});

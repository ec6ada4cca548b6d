/** A hook that is removed from the configuration during a run is not dropped without a decision. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pool = { for: 'nodes', before: ['/bin/leave', 'hunter2'], after: ['/bin/join', 'hunter2'] };
const buildConfig = (hooks: object): string => JSON.stringify({ hooks });

function createCluster(hook: object = pool): Promise<SimulatedProgram> {
  const files = { '/bin/leave': '#!/bin/sh\n', '/bin/join': '#!/bin/sh\n' };
  const pending = [{ name: 'tzdata', from: '1', to: '2' }];
  const world = { name: 'prod', nodes: { pve1: { files }, pve2: { pending }, pve3: {} } };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: buildConfig({ pool: hook }) });
}

function listHookCommands({ commands }: SimulatedProgram): readonly string[] {
  return commands.flatMap(({ command: { argv } }) =>
    argv[0] === 'systemd-run' ? (/\/bin\/(?:leave|join).*/.exec(argv.join(' ')) ?? []) : [],
  );
}

async function call(program: SimulatedProgram, ...argv: readonly string[]): Promise<void> {
  await program.calls(argv);
  await program.ends();
}

async function readStatus(program: SimulatedProgram): Promise<string> {
  return (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
}

async function accept(program: SimulatedProgram, ...command: readonly string[]): Promise<void> {
  const status = await readStatus(program);
  const [, id = assert.fail(status)] = new RegExp(`proxroll ${command.join(' ')} --accept (plan/[0-9a-f]{12})`).exec(status) ?? [];
  await call(program, ...command, '--accept', id);
}

/** Drains pve2, which leaves its "after" command due, and removes the hook. */
async function drainAndRemove(hook?: object): Promise<SimulatedProgram> {
  const program = await createCluster(hook);
  await call(program, 'drain', 'pve2', '--yes');
  program.config = buildConfig({});
  await call(program, 'undrain', 'pve2');
  return program;
}

test('a confirmed run pauses until the removal of a hook is accepted', async () => {
  const program = await createCluster();
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  program.onRunEvent = (event) => {
    if (event.type === 'hook.ended') void sendControlRequest(program.disk.open(), 'pause');
  };
  await call(program, 'run', '--plan', digest);
  program.onRunEvent = () => undefined;
  program.config = buildConfig({});
  await call(program, 'resume');
  assert.match(await readStatus(program), /hook pool: no longer runs/);
  assert.equal(program.world.node('pve2').apt.upgradable.length, 1);
  await accept(program, 'resume');
  assert.match(program.log, /run finished: patched pve2/);
  assert.deepEqual(listHookCommands(program), ['/bin/leave hunter2', '/bin/join hunter2']);
});

test('any run waits for a removed "after" command that is due, and runs it once the hook is restored', async () => {
  const program = await drainAndRemove();
  assert.match(await readStatus(program), /hook pool: its "after" command is due for pve2/);
  assert.deepEqual(listHookCommands(program), ['/bin/leave hunter2']);
  program.config = buildConfig({ pool });
  await call(program, 'undrain', 'pve2');
  assert.deepEqual(listHookCommands(program), ['/bin/leave hunter2', '/bin/join hunter2']);
  assert.doesNotMatch([program.log, ...program.disk.files.values()].join(), /hunter2/);
});

test('gives the "after" command up once that is accepted', async () => {
  const program = await drainAndRemove();
  await accept(program, 'undrain', 'pve2');
  assert.match(program.log, /run finished/);
  assert.deepEqual(listHookCommands(program), ['/bin/leave hunter2']);
});

test('still runs a removed "after" command that has no arguments', async () => {
  assert.deepEqual(listHookCommands(await drainAndRemove({ ...pool, after: '/bin/join' })), ['/bin/leave hunter2', '/bin/join']);
});

test('a cancellation lists the removed "after" command as remaining work', async () => {
  const program = await createCluster();
  const upgradeBegins = new Promise<void>((resolve) => {
    program.onRunEvent = (event) => (event.type === 'step.started' && event.step === 'pve/pve2/upgrade' ? resolve() : undefined);
  });
  await program.runsUntil(['run', '--service'], upgradeBegins);
  program.killService();
  program.config = buildConfig({});
  await program.runs();
  assert.match(await readStatus(program), /hook pool: its "after" command is due for pve2/);
  await call(program, 'cancel');
  assert.match(program.log, /run cancelled.*undo by hand: hook pool after pve2 is due/);
});

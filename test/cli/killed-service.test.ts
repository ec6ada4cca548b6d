/** Tests what `proxroll.service` records after its process was killed. The unit resumes the run if the file `unfinished` exists. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../src/model/run/event.ts';
import { SimulatedProgram } from './simulated-program.ts';

async function createProgram() {
  const program = await SimulatedProgram.make({
    world: { name: 'prod', nodes: { pve1: {}, pve2: { pending: [{ name: 'tzdata', from: '1', to: '2' }] }, pve3: {} } },
    ownNode: 'pve1',
    config: 'ssh_user: root',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  const messages: string[] = [];
  program.onTold = (_receiver, { kind, outcome, facts }) => void messages.push(`${kind}: ${outcome} ${JSON.stringify(facts)}`);
  return { program, messages };
}

/** Starts the service, kills it at the event, and runs the unit's stop command. Returns whether the unit would resume the run. */
async function killAt(program: SimulatedProgram, type: RunEvent['type']): Promise<boolean> {
  const reached = new Promise<void>((resolve) => (program.onRunEvent = (event) => void (event.type === type && resolve())));
  assert.ok(await program.runsUntil(['run', '--service'], reached));
  program.killService();
  assert.equal((await program.calls(['run', '--killed-by', 'KILL'])).exit, 0);
  return program.disk.files.has('unfinished');
}

test('resumes a killed run without a notification, and names the kill in the report', async () => {
  const { program, messages } = await createProgram();
  assert.equal(await killAt(program, 'plan.made'), true);
  assert.deepEqual(messages, []);
  assert.equal(await program.runs(), 0);
  assert.match(
    (await program.calls(['report'])).out.replaceAll(/\s+/g, ' '),
    /killed by SIGKILL and is restarted \(1 of at most 3 times\)/,
  );
});

test('pauses and notifies at the fourth kill, and counts again after a resume', async () => {
  const { program, messages } = await createProgram();
  const resumed = [await killAt(program, 'plan.made')];
  for (let kills = 1; kills < 4; kills++) resumed.push(await killAt(program, 'run.resumed'));
  assert.deepEqual(resumed, [true, true, true, false]);
  assert.match(messages.join('\n'), /^paused: .*killed 4 times on pve1.*proxroll resume/);
  assert.equal(messages.length, 1);
  const status = await program.calls(['status', '--json']);
  assert.deepEqual([status.exit, (JSON.parse(status.out) as { paused: { code: string } }).paused.code], [4, 'service.killed']);

  program.startedByTimer = true;
  assert.equal(await program.runs(), 4);
  program.startedByTimer = false;
  assert.equal(await killAt(program, 'run.resumed'), true);
  assert.equal((await program.calls(['resume'])).exit, 0);
  assert.deepEqual(program.world.node('pve2').apt.pending, []);
});

test('gives up a cancellation that is killed too often, and advises to repeat it', async () => {
  const { program, messages } = await createProgram();
  await killAt(program, 'plan.made');
  program.disk.files.set('control', 'stop\n');
  for (let kills = 1; kills < 4; kills++) await program.calls(['run', '--killed-by', 'ABRT']);
  assert.equal(program.disk.files.has('unfinished'), false);
  assert.match(messages.join('\n'), /SIGABRT.*then: proxroll cancel/);
  await program.calls(['cancel']);
  assert.match((await program.calls(['status', '--json'])).out, /"phase": "abandoned"/);
});

test('notifies of a kill before the run began, and does not keep its options for the timer', async () => {
  const { program, messages } = await createProgram();
  program.disk.files.set('request.env', 'PROXROLL_ARGS=--reboot-only\n');
  await program.calls(['run', '--killed-by', 'KILL', '--reboot-only']);
  assert.match(messages.join('\n'), /^failed: the service was killed .*SIGKILL/);
  assert.deepEqual([program.disk.files.has('unfinished'), program.disk.files.has('request.env')], [false, false]);
});

test('counts a kill although the configuration is invalid', async () => {
  const { program } = await createProgram();
  await killAt(program, 'plan.made');
  program.config = 'no_such_key: 1';
  for (let kills = 1; kills < 4; kills++) await program.calls(['run', '--killed-by', 'KILL']);
  assert.equal(program.disk.files.has('unfinished'), false);
});

test('leaves a run paused if its service was killed during systemctl stop', async () => {
  const { program } = await createProgram();
  await killAt(program, 'plan.made');
  await program.calls(['run', '--killed-by', 'stop']);
  assert.equal(program.disk.files.has('unfinished'), false);
  program.startedByTimer = true;
  assert.equal(await program.runs(), 4);
  assert.equal(program.world.node('pve2').apt.pending.length, 1);
});

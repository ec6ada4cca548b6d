/** Tests `proxroll drain` and `proxroll undrain` through the real command line and service, on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { findUnfinishedRun } from '../../../src/engine/stored-runs/stored-runs.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const createProgram = () => SimulatedProgram.make({ world: threeNodeWorld, ownNode: 'pve1', config: '{}' });

async function runCommand(program: SimulatedProgram, command: string): Promise<{ readonly exit: number; readonly text: string }> {
  const { exit, out, err } = await program.calls(command.split(' '));
  await program.ends();
  return { exit, text: `${out} ${err}`.replaceAll(/\s+/g, ' ') };
}

async function assertCommand(program: SimulatedProgram, command: string, expectedExit: number, pattern: RegExp): Promise<void> {
  const { exit, text } = await runCommand(program, command);
  assert.match(text, pattern);
  assert.equal(exit, expectedExit, text);
}

async function createDrainedProgram(): Promise<SimulatedProgram> {
  const program = await createProgram();
  await assertCommand(program, 'drain pve2', 0, /proxroll undrain pve2/);
  return program;
}

test('drains a node and brings its guests back without running apt', async () => {
  const program = await createDrainedProgram();
  assert.equal(await program.ends(), 0);
  assert.equal(program.world.guest(102).node, 'pve3');
  assert.equal((await runCommand(program, 'undrain pve2')).exit, 0);
  assert.equal(program.world.guest(102).node, 'pve2');
  assert.ok(program.world.log.entries.every(({ event }) => event.type !== 'apt.started'));
  assert.equal(program.disk.files.has('request.env'), false);
  assert.doesNotMatch(program.log, /reboot: always/);
});

test('status and report do not say that a drained node was paused', async () => {
  const program = await createDrainedProgram();
  const { text } = await runCommand(program, 'status');
  assert.match(
    text,
    /pve2 is drained and safe to work on \[node\.drained\]\..* proxroll undrain pve2 .* pve2 has been drained since 04:00\./,
  );
  assert.doesNotMatch(text, /paused|;/);
  for (const command of ['status --verbose', 'report'])
    assert.match((await runCommand(program, command)).text, /began [\d :-]+, last event /);
});

test('changes nothing in a dry run', async () => {
  const program = await createProgram();
  await assertCommand(
    program,
    'drain pve2 --dry-run',
    0,
    /manual maintenance pve2 is drained until proxroll undrain;? moves 1 guest.*Dry run: nothing was changed/,
  );
  assert.ok(program.commands.every(({ command }) => command.effect !== 'changes'));
});

test('refuses a node that does not exist', async () => {
  await assertCommand(await createProgram(), 'drain pve9', 2, /pve9/);
});

test('refuses every other start while a node is drained, and names that node', async () => {
  const program = await createDrainedProgram();
  for (const command of ['drain pve3', 'run --yes', 'resume'])
    await assertCommand(program, command, 4, /pve2 is drained for manual maintenance.*proxroll undrain pve2/);
  const { run = '', paused } = (await findUnfinishedRun(program.disk.open())) ?? {};
  const result = await program.wishes({ wish: 'resume', run, pausedAtMs: paused?.atMs ?? 0 });
  assert.match(JSON.stringify(result), /"refused":.*proxroll undrain pve2/);
  program.startedByTimer = true;
  await program.runs();
  assert.match(program.log, /nothing was started: pve2 is drained for manual maintenance/);
  assert.equal(program.world.guest(102).node, 'pve3');
});

test('does not report a repeated drain as safe, because another node may have failed since', async () => {
  const program = await createDrainedProgram();
  program.world.boot.cutPower(program.world.node('pve3'), 'power', false);
  await assertCommand(program, 'drain pve2', 4, /pve2 is already drained, so nothing was checked again.*proxroll undrain pve2/);
});

test('withdraws the warning of an undrain that timed out once the node is back', async () => {
  const program = await createDrainedProgram();
  program.world.boot.cutPower(program.world.node('pve2'), 'power', false);
  await assertCommand(program, 'undrain pve2', 4, /pve2 is offline, so it stays drained/);
  program.world.nodeCameUp('pve2');
  assert.equal((await runCommand(program, 'undrain pve2')).exit, 0);
  assert.doesNotMatch((await runCommand(program, 'report')).text, /warning|waiting up to/i);
});

test('stops ProxLB again if it starts with the drained node during the undrain', async () => {
  const world = { ...threeNodeWorld, nodes: { ...threeNodeWorld.nodes, pve2: { proxlb: true } } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '{ deactivate_proxlb: true }' });
  assert.equal((await runCommand(program, 'drain pve2')).exit, 0);
  const node = program.world.node('pve2');
  program.world.boot.cutPower(node, 'power', true);
  node.proxlb = 'active';
  assert.equal((await runCommand(program, 'undrain pve2')).exit, 0);
  assert.deepEqual(
    program.commands.map(({ command }) => command.argv.join(' ')).filter((line) => /^systemctl (stop|start) proxlb/.test(line)),
    ['systemctl stop proxlb.service', 'systemctl stop proxlb.service', 'systemctl start proxlb.service'],
  );
});

test('refuses to undrain a node that is not drained', async () => {
  await assertCommand(await createProgram(), 'undrain pve2', 2, /pve2 is not drained/);
  await assertCommand(await createDrainedProgram(), 'undrain pve3', 2, /pve3 is not drained.*the drained node is pve2/);
});

test('does not apply a failed undrain to a later start of the service', async () => {
  const program = await createDrainedProgram();
  program.world.boot.cutPower(program.world.node('pve2'), 'power', false);
  await assertCommand(program, 'undrain pve2', 4, /pve2 is offline, so it stays drained/);
  program.world.nodeCameUp('pve2');
  assert.equal(await program.runs(), 4);
  assert.equal(program.world.guest(102).node, 'pve3');
  assert.equal((await runCommand(program, 'undrain pve2')).exit, 0);
});

test('never starts a patch run for an undrain request whose run has ended', async () => {
  const program = await createProgram();
  program.disk.files.set('undrain', 'pve2\n');
  assert.equal(await program.runs(), 3);
  assert.equal(await findUnfinishedRun(program.disk.open()), undefined);
});

test('ignores the options of an earlier drain when the timer starts a run', async () => {
  const program = await createProgram();
  program.startedByTimer = true;
  await program.runs(['run', '--service', '--drain', 'pve2']);
  assert.match(program.log, /run finished: patched/);
});

test('gives the advice for a changed host key after a reinstallation', async () => {
  const program = await createDrainedProgram();
  program.world.node('pve2').login = 'host-key';
  await assertCommand(program, 'undrain pve2', 4, /pvecm updatecerts Then: proxroll undrain pve2/);
});

test('accepts only a difference that the last undrain has shown', async () => {
  const program = await createDrainedProgram();
  program.world.node('pve2').failedUnits.push('smartd.service');
  await assertCommand(program, 'undrain pve2 --accept pve2/unit/smartd.service', 2, /cannot accept/);
  await assertCommand(program, 'undrain pve2', 4, /proxroll undrain pve2 --accept pve2\/unit\/smartd.service/);
  await assertCommand(program, 'undrain pve2 --accept pve2/unit/smartd.service', 0, /Accepting pve2\/unit\/smartd.service/);
});

test('does not report success if Ctrl-C ends an undrain before the node is verified', async () => {
  const program = await createDrainedProgram();
  program.world.boot.cutPower(program.world.node('pve2'), 'power', false);
  const onInterrupt = (listener: () => void) => {
    listener();
    return () => undefined;
  };
  const { exit, err } = await program.calls(['undrain', 'pve2'], { onInterrupt });
  await program.ends();
  assert.match(err, /pve2 is not back in service yet/);
  assert.equal(exit, 5);
});

test('does not report success if an undrain is cancelled before the node is verified', async () => {
  const program = await createDrainedProgram();
  const node = program.world.node('pve2');
  node.failedUnits.push('smartd.service');
  let cancelling: Promise<unknown> | undefined;
  program.onRunEvent = () => void (cancelling ??= sendControlRequest(program.disk.open(), 'cancel'));
  await assertCommand(program, 'undrain pve2', 3, /the maintenance of pve2 was cancelled, so the node may not have been verified/);
  await cancelling;
});

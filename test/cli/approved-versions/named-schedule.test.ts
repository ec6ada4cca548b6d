/** Tests the advice, the advance notice and the withdrawal of a named schedule's approval. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildKernelPackageSpec } from '../../../sim/packages/apt-state.ts';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from '../simulated-program.ts';
import { publish, readReport, readVersions, runTimer, sendNotice } from './program.ts';

const origin = 'Debian-Security:13/stable-security';
const pending = `pending: [{ name: lib, from: '1', to: '2', origin: '${origin}' }]`;
const world = `nodes: { pve1: { ${pending} } }\nguests: { 110: { kind: lxc, name: shop, on: pve1, inside: { ${pending} } } }`;
const machines = ['pve1', 'ct 110 (shop)'];
const settings = 'time_zone: UTC\nguests: { patch: all, policy: { all: shutdown } }\n';

/** A simulation begins on a Sunday at 04:00. */
async function approveSchedule(more = ''): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({
    world: parseWorldFile(world, 'world.yaml'),
    ownNode: 'pve1',
    config: `${settings}schedules: { s: { schedule: daily 04:00, timer: approved-plans${more} } }`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  assert.equal((await program.calls(['approve', '--yes', '--schedule', 's', '--reason', 'CHG-1'])).exit, Exit.ok);
  return program;
}

async function withdraw(program: SimulatedProgram, ...options: readonly string[]): Promise<string> {
  const { exit, out, err } = await program.calls(['approve', '--withdraw', ...options]);
  assert.equal(exit, Exit.ok, err);
  return out.replaceAll(/\s+/g, ' ').trim();
}

test('the advice for a vanished update approves a plan of the same schedule', async () => {
  const program = await approveSchedule();
  for (const machine of machines) publish(program, machine, [{ name: 'lib', to: '3', origin }], true);
  await runTimer(program);
  // The journal also has the remedies of the machines that the plan skips.
  const stored = [...program.disk.files.values()].join(' ');
  const commands = `${await readReport(program)} ${program.log} ${stored}`.match(/proxroll approve( --schedule \w+)?/g);
  assert.deepEqual([...new Set(commands)], ['proxroll approve --schedule s']);
  assert.equal((await program.calls(['approve', '--schedule', 's', '--yes'])).exit, Exit.ok);
  program.disk.files.delete('schedule-queue.json');
  await runTimer(program);
  for (const machine of machines) assert.deepEqual(readVersions(program, machine, 'lib'), ['3']);
});

test('a refused approval names the plan of its schedule', async () => {
  const program = await approveSchedule();
  for (const digest of [[], ['0123456789ab']])
    assert.match((await program.calls(['approve', '--schedule', 's', ...digest])).err, /proxroll plan --schedule s/);
});

test('the advice after a cancellation continues with the same schedule', async () => {
  const program = await approveSchedule(', stages: nodes');
  publish(program, 'pve1', [buildKernelPackageSpec('6.14.11-9-pve')]);
  await program.calls(['approve', '--yes', '--schedule', 's']);
  program.world.log.listen(({ event }) => void (event.type === 'package.changed' && program.disk.files.set('control', 'pause\n')));
  await runTimer(program);
  assert.match(program.log, /run paused/);
  await program.calls(['cancel']);
  await program.ends();
  assert.match(await readReport(program), /upgraded, but not rebooted.{1,10}proxroll run --schedule s/);
});

test('the advance notice gives the reason of the approval', async () => {
  const program = await approveSchedule();
  await program.clock.drive(program.clock.sleep(3_600_000), 7_200_000);
  assert.match(String((await sendNotice(program)).text), /^This plan was approved .*, reason: CHG-1\.$/);
});

test('withdraws the approval of a schedule that is not configured at the moment, and only once', async () => {
  const program = await approveSchedule();
  const { config } = program;
  program.config = settings;
  assert.equal(await withdraw(program), 'The approval was withdrawn for schedule s.');
  assert.equal(await withdraw(program), 'There was no approval to withdraw.');
  program.config = config;
  assert.equal(await runTimer(program), Exit.blocked, program.log);
});

test('says that a run which has used the approval is not stopped', async () => {
  const program = await approveSchedule();
  program.onRunEvent = ({ type }) => void (type === 'plan.made' && program.disk.files.set('control', 'pause\n'));
  await runTimer(program);
  assert.match(program.log, /run paused/);
  assert.match(await withdraw(program), /^There was no approval to withdraw\. Run \S+ has already used its approval.*proxroll cancel$/);
  const { withdrawn, usedByRun } = JSON.parse(await withdraw(program, '--schedule', 's', '--json')) as Record<string, unknown>;
  assert.deepEqual([withdrawn, typeof usedByRun], [[], 'string']);
});

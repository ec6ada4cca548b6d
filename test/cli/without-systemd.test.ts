/** The commands that only read records, in a rescue system: systemd does not answer, and `/etc/pve` may not be mounted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import type { CommandResult } from '../../src/ports/shell.ts';
import { SimulatedProgram } from './simulated-program.ts';

type Answer = Omit<CommandResult, 'tookMs'>;

const notBooted: Answer = {
  exitCode: 1,
  stdout: '',
  stderr: "System has not been booted with systemd as init system (PID 1). Can't operate.\n",
};
const inChroot: Answer = { exitCode: 0, stdout: '', stderr: "Running in chroot, ignoring command 'show'\n" };
const notInstalled: Answer = { exitCode: 127, stdout: '', stderr: 'systemctl: not found\n' };
const unknownService = /cannot tell whether proxroll\.service is running/;

async function createRescueSystem(run: 'finished' | 'killed') {
  const rescue: { systemd?: Answer; isUnmounted?: boolean } = {};
  const hook: ShellHooks = {
    before: ({ own, commands: [first, ...others] }) => {
      if (!own || first === undefined || others.length > 0) return undefined;
      if (rescue.systemd !== undefined && /^(systemctl|busctl)$/.test(first.argv[0])) return { do: 'answer', answers: [rescue.systemd] };
      const path = first.argv.find((word) => word.startsWith('/etc/pve/'));
      if (rescue.isUnmounted !== true || path === undefined) return undefined;
      return { do: 'answer', answers: [{ exitCode: 1, stdout: '', stderr: `cat: ${path}: No such file or directory\n` }] };
    },
  };
  const program = await SimulatedProgram.make({
    world: { name: 'lab', nodes: { pve1: {}, pve2: { pending: [{ name: 'dbus', from: '1', to: '2' }] }, pve3: {} } },
    ownNode: 'pve1',
    config: 'schedules: { nightly: { schedule: daily 03:00, stages: [guests] } }\n',
    hooks: [hook],
  });
  if (run === 'finished') await program.runs();
  else {
    const upgrading = new Promise<void>((resolve) => {
      program.onRunEvent = (event) => (event.type === 'step.started' && event.step === 'pve/pve2/upgrade' ? resolve() : undefined);
    });
    await program.runsUntil(['run', '--service'], upgrading);
    program.killService();
  }
  const call = async (command: string) => {
    const { exit, out, err } = await program.calls(command.split(' '));
    return { exit, out, err: err.replaceAll(/\s+/g, ' ') };
  };
  return { program, rescue, call };
}

test('every command that reads records works without systemd and without /etc/pve', async () => {
  const { rescue, call } = await createRescueSystem('finished');
  const commands = [
    ...['history', 'history --json', 'history latest', 'history diff latest latest', 'history node pve2', 'history verify'],
    ...['status', 'status --json', 'status --follow', 'report', 'report --json', 'report --html', 'changes', 'bundle latest'],
    ...['updates', 'updates pve2', 'explain ha', 'config show', 'config check', 'bundle'],
  ];
  rescue.isUnmounted = true;
  for (const answer of [notBooted, inChroot, notInstalled]) {
    rescue.systemd = answer;
    for (const command of answer === notBooted ? commands : ['history', 'status']) {
      const { exit, out, err } = await call(command);
      // `status` cannot tell whether the timer will patch anything, which is no all-clear.
      assert.deepEqual([command, exit, out === ''], [command, command.startsWith('status') ? 6 : 0, false], err);
    }
  }
});

test('status says what it cannot know in a rescue system', async () => {
  const { rescue, call } = await createRescueSystem('finished');
  Object.assign(rescue, { systemd: notBooted, isUnmounted: true });
  const { out, err } = await call('status');
  assert.match(err, unknownService);
  assert.match(err, /not been booted with systemd/);
  assert.match(err, /cannot tell from the cluster lock whether a node is drained/);
  assert.match(out, /cannot check whether any node is on hold/);
  assert.match(out, /has no known next start/);
  assert.equal('serviceActive' in JSON.parse((await call('status --json')).out), false);
  const rejections = await call('reject');
  assert.deepEqual([rejections.exit, rejections.out], [3, '']);
  assert.match(rejections.err, /it is unknown which versions are rejected/);
});

test('an unfinished run is never shown as running if the state of the service is unknown', async () => {
  const { rescue, call } = await createRescueSystem('killed');
  rescue.systemd = inChroot;
  for (const command of ['status --json', 'status --follow --json', 'report --json', 'history --json']) {
    const { out, err } = await call(command);
    assert.match(out, /"outcome": ?"interrupted"/, command);
    assert.doesNotMatch(out, /"outcome": ?"running"/, command);
    assert.match(err, unknownService, command);
  }
  const { exit, err } = await call('status');
  assert.equal(exit, 4);
  assert.doesNotMatch(err, /proxroll resume/);
  assert.match((await call('history diff latest latest')).err, unknownService);
});

test('metrics and rejections are read without systemd, and nothing is stored that a running service may own', async () => {
  const { program, rescue, call } = await createRescueSystem('killed');
  rescue.systemd = notBooted;
  const stored = new Map(program.disk.files);
  const { exit, out, err } = await call('metrics');
  assert.equal(exit, 0, err);
  assert.match(err, unknownService);
  assert.match(out, /result="failed"[^}]*\} 1/);
  assert.deepEqual(new Map(program.disk.files), stored);
  assert.equal((await call('reject')).out, 'No version is rejected.\n');
});

test('a command that would start or stop the service still fails if its state is unknown', async () => {
  const { rescue, call } = await createRescueSystem('killed');
  rescue.systemd = notBooted;
  for (const command of ['resume', 'cancel', 'run --yes']) assert.equal((await call(command)).exit, 3, command);
});

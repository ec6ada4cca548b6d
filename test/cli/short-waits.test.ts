/** Tests that nobody waits for work that is repeated or could happen later, and that longer waits are explained. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from './simulated-program.ts';

const nginx = { name: 'nginx', from: '1.26.3-3', to: '1.26.3-3+deb13u1', origin: 'Debian-Security:13/stable-security' };

function createProgram(options: Partial<SimulatedProgramOptions> = {}): Promise<SimulatedProgram> {
  const guests = { 110: { on: 'pve1', kind: 'lxc', name: 'web', inside: { pending: [nginx] } } } as const;
  return SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [nginx], files: { '/usr/local/sbin/mirror': '#!/bin/sh\necho ok' } } }, guests },
    ownNode: 'pve1',
    config: 'guests: {patch: {110: web}}',
    ...options,
  });
}

/** Lists the machines that the service has refreshed. */
const listRefreshed = ({ log }: SimulatedProgram) =>
  [...log.matchAll(/^<6>(.*): refreshing package lists/gm)].map(([, name]) => name).sort();

test('run --yes refreshes each machine once, and installs the updates', async () => {
  const program = await createProgram();
  assert.equal((await program.calls(['run', '--yes'])).exit, Exit.ok);
  assert.deepEqual(listRefreshed(program), []);
  assert.equal(program.commands.filter(({ command }) => command.argv.join(' ').includes('--error-on=any update')).length, 2);
  assert.deepEqual(program.world.guest(110).inside?.apt.pending, []);
});

test('the service repeats a refresh that failed in the command', async () => {
  const stderr = 'E: Could not get lock /var/lib/apt/lists/lock. It is held by process 4711 (apt-get)\n';
  const busy: ShellHooks = {
    before: ({ host, commands: [first] }) =>
      host === 'pve1' && first?.argv.join(' ') === 'apt-get -q --error-on=any update'
        ? { do: 'answer', answers: [{ exitCode: 100, stdout: '', stderr }] }
        : undefined,
  };
  const program = await createProgram({ hooks: [busy] });
  await program.calls(['run', '--yes']);
  assert.deepEqual(listRefreshed(program), ['pve1']);
});

for (const [what, ageMs, expected] of [
  ['a minute old', 60_000, ['ct 110 (web)']],
  ['four minutes old', 240_000, ['ct 110 (web)', 'pve1']],
  ['from the future', -600_000, ['ct 110 (web)', 'pve1']],
] as const)
  test(`a refresh that is ${what} ${expected.length === 1 ? 'counts' : 'does not count'}`, async () => {
    const program = await createProgram();
    program.disk.files.set('asked-by', `root\n\n[{"machine":"pve1","atMs":${program.clock.now() - ageMs}}]\n`);
    await program.runs();
    assert.deepEqual(listRefreshed(program), expected);
  });

test('the service refreshes again after a hook that may have changed the repositories', async () => {
  const program = await createProgram({
    config: 'guests: {patch: {110: web}}\nhooks: {mirror: {for: run, before: /usr/local/sbin/mirror}}',
  });
  await program.calls(['run', '--yes']);
  assert.deepEqual(listRefreshed(program), ['ct 110 (web)', 'pve1']);
});

test('a run that is killed after its plan does not catch up on the refresh that it left out', async () => {
  const program = await createProgram();
  program.disk.files.set('asked-by', `root\n\n[{"machine":"pve1","atMs":${program.clock.now()}}]\n`);
  const planned = new Promise<void>((resolve) => (program.onRunEvent = ({ type }) => type === 'plan.made' && resolve()));
  await program.runsUntil(['run', '--service'], planned);
  program.killService();
  await program.clock.drive(program.clock.sleep(600_000), 3_600_000);
  assert.equal(await program.runs(), Exit.ok);
  assert.deepEqual(listRefreshed(program), ['ct 110 (web)']);
});

async function readStatuses(program: SimulatedProgram): Promise<string> {
  const { out } = await program.calls(['updates']);
  return [/^pve1 +(\S+)/m, /^ct 110 \(web\) +(\S+)/m].map((row) => row.exec(out)?.[1] ?? out).join(', ');
}

test('a pause and a cancellation inspect no machine, and the planned machines are unknown until the inventory follows', async () => {
  const program = await createProgram();
  await program.calls(['updates', '--refresh']);
  assert.equal(await readStatuses(program), 'security, security');
  let commandsAtEnd = 0;
  program.onRunEvent = ({ type }) => {
    if (type === 'plan.made') program.disk.files.set('control', 'pause\n');
    if (type === 'run.paused' || type === 'run.abandoned') commandsAtEnd = program.commands.length;
  };
  for (const argv of [['run', '--yes'], ['cancel']]) {
    await program.calls(argv);
    const later = program.commands.slice(commandsAtEnd).map(({ command }) => command.argv.join(' '));
    assert.deepEqual(
      later.filter((line) => /apt|dpkg/.test(line)),
      [],
    );
    assert.equal(await readStatuses(program), 'unknown, unknown');
    assert.match(program.metricsTexts.at(-1)?.text ?? '', /^proxroll_update_status\{.*machine="pve1".*status="unknown".*\} 1$/m);
    assert.doesNotMatch(program.metricsTexts.at(-1)?.text ?? '', /^proxroll_node_reboot_due\{.* 0$/m);
    assert.equal(program.disk.files.delete('inventory-due'), true);

    const before = program.commands.length;
    assert.equal((await program.calls(['updates', '--after-run'])).exit, Exit.ok);
    assert.equal(await readStatuses(program), 'security, security');
    assert.match(program.metricsTexts.at(-1)?.text ?? '', /^proxroll_update_status\{.*machine="pve1".*status="security-updates".*\} 1$/m);
    assert.ok(!program.commands.slice(before).some(({ command }) => command.argv.join(' ').includes('--error-on=any update')));
  }
});

test('status right after a start does not show the previous run', async () => {
  const program = await createProgram();
  await program.calls(['run', '--yes']);
  assert.match((await program.calls(['status', '--verbose'])).out, /finished/);
  program.startsInBackground();
  const { out, exit } = await program.calls(['status', '--verbose']);
  assert.match(out, /^A run is starting\./);
  assert.doesNotMatch(out, /finished/);
  assert.equal(exit, Exit.ok);
  await program.ends();
});

test('the command and the service say what they are waiting for', async () => {
  // The simulated cluster answers faster than a real one.
  const program = await createProgram({ progressDelayMs: 1 });
  const { out, err } = await program.calls(['run', '--yes', '--json']);
  assert.equal((JSON.parse(out) as { outcome: string }).outcome, 'finished');
  assert.match(err, /^Inspecting the machines and planning …$[^]*^Waiting for the service to finish its checks …$/m);
  assert.match(
    program.log,
    /^<6>inspecting Proxmox VE …$[^]*^<6>inspecting the machines and planning the run …$[^]*^<6>updating the inventory/m,
  );
});

test('the service and a watching command repeat what a long hook and a long step are doing', async () => {
  const inside = { pending: [nginx], updateCommand: { forMs: 100_000 } };
  const program = await createProgram({
    world: {
      nodes: { pve1: { files: { '/usr/local/sbin/slow': '#!/bin/sh\nsleep 70' } } },
      guests: { 110: { on: 'pve1', kind: 'lxc', name: 'web', inside } },
    },
    config: 'guests: {patch: {110: {name: web, update: app}}}\nhooks: {slow: {for: guests, before: /usr/local/sbin/slow}}',
    progressDelayMs: 2000,
  });
  const { err, exit } = await program.calls(['run', '--yes']);
  assert.equal(exit, Exit.ok, err);
  const hook = 'in progress: hook slow before ct 110 (web) …';
  const update = 'in progress: ct 110 (web): running its update command …';
  const listReminders = (text: string) => text.match(/in progress: .*(?:hook|update command).*/g);
  assert.deepEqual(listReminders(program.log), [hook, hook, update, update, update]);
  assert.deepEqual(listReminders(err), [hook, hook, update, update, update]);
});

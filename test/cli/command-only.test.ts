/** Tests `upgrade: command` through the command line. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, MachineSpec, OsSpec, WorldSpec } from '../../sim/world/spec.ts';
import { parseConfigText } from '../../src/config/load.ts';
import { SimulatedProgram } from './simulated-program.ts';

const title = 'ct 115 (app)';
const pending = [{ name: 'nginx', from: '1.28.0-1', to: '1.28.1-1' }];
const commandOnly = 'upgrade: command, update: update';

function open(config: string, inside: OsSpec, guest: Partial<GuestSpec> = {}, world: Partial<WorldSpec> = {}): Promise<SimulatedProgram> {
  const guests = { 115: { on: 'pve1', kind: 'lxc', name: 'app', inside, ...guest } } as const;
  return SimulatedProgram.make({ world: { nodes: { pve1: {} }, guests, ...world }, ownNode: 'pve1', config });
}

const patch = (settings: string): string => `guests: { patch: { app: { ${settings} } } }\n`;

async function read(program: SimulatedProgram, ...argv: readonly string[]): Promise<string> {
  const { out, err } = await program.calls(argv);
  return `${out}${err}`.replaceAll(/\s+/g, ' ');
}

function listActions({ world }: SimulatedProgram): readonly string[] {
  const actions = world.log.commands.filter(({ machine }) => machine === title).map(({ action }) => action);
  return actions.filter((action) => ['upgrade', 'update-command', 'reboot'].includes(action));
}

for (const [system, recipe, port] of [
  ['arch', 'arch', 22],
  ['suse', 'opensuse', 22],
  ['haos', 'home-assistant-os', 8123],
] as const)
  test(`suggests a line that gets ${system} planned`, async () => {
    const program = await open('guests: { patch: { 115: app } }', { system });
    const settings = `upgrade: command, update: 'recipe:${recipe}', checks: ['tcp://:${port}']`;
    const line = `guests.patch.115: { name: app, ${settings} }`;
    assert.ok((await read(program, 'plan')).includes(`{ ${settings} }`));
    const skipped = await read(program, 'guests');
    assert.ok(skipped.includes(`set ${line}`), skipped);
    assert.equal(skipped.includes('untested'), system === 'haos');
    program.config = line;
    assert.equal((await read(program, 'plan')).includes('untested'), system === 'haos');
    assert.match(await read(program, 'plan'), /ct 115 \(app\) update command .*only that command updates it/);
  });

test('says that there is no automatic rollback only if there are no checks', async () => {
  const program = await open(patch(`${commandOnly}, snapshot: true`), { system: 'arch' });
  const plan = await read(program, 'plan');
  assert.match(plan, /no automatic rollback, because it has no checks/);
  assert.doesNotMatch(plan, /\(app\) may have updates that its package lists/);
  program.config = patch(`${commandOnly}, snapshot: true, checks: ['tcp://:22']`);
  assert.doesNotMatch(await read(program, 'plan'), /no automatic rollback/);
});

const osRelease = (id: string): OsSpec => ({ files: { '/etc/os-release': `ID=${id}\nPRETTY_NAME="${id}"\n` } });
const skips: readonly (readonly [what: string, settings: string, inside: OsSpec, guest: Partial<GuestSpec>, reason: RegExp])[] = [
  ['without a command', 'upgrade: command', { system: 'arch' }, {}, /but no update command.*update: 'recipe:arch'/],
  ['from an OCI image', commandOnly, {}, { config: { entrypoint: '/start.sh' } }, /application container.*newer image/],
  ['with TrueNAS', commandOnly, { files: { '/usr/bin/midclt': '' } }, {}, /TrueNAS, which upgrade: command does not support/],
  ['with FreeBSD', commandOnly, osRelease('freebsd'), {}, /freebsd, which upgrade: command does not support/],
  ['with Windows', commandOnly, {}, { kind: 'qemu', config: { ostype: 'win11' } }, /it runs Windows/],
  ['on hold', `${commandOnly}, hold_paths: [/srv/busy]`, { system: 'haos', files: { '/srv/busy': '' } }, {}, /on hold because \/srv\/busy/],
];
for (const [what, settings, inside, guest, reason] of skips)
  test(`skips a guest ${what}`, async () => {
    assert.match(await read(await open(patch(settings), inside, guest), 'guests'), reason);
  });

test('skips a physical machine without systemd unless it is never restarted', async () => {
  const machines: Readonly<Record<string, MachineSpec>> = { '192.0.2.6': { name: 'media', system: 'alpine' } };
  const entry = `kind: linux, host: 192.0.2.6, ${commandOnly}`;
  const program = await open(`machines: { media: { ${entry} } }`, {}, {}, { machines });
  assert.match(await read(program, 'plan', '--json'), /does not run systemd.*add to machines\.media: \{ reboot: never \}/);
  program.config = `machines: { media: { ${entry}, reboot: never } }`;
  assert.match(await read(program, 'plan'), /media update command/);
});

for (const [config, message] of [
  ['upgrade: command', /belongs in an entry under guests\.patch or machines/],
  ['nodes: { pve1: { upgrade: command } }', /belongs in an entry under guests\.patch or machines/],
  ['schedules: { nightly: { schedule: daily 04:00, upgrade: command } }', /belongs in an entry under guests\.patch or machines/],
  ['machines: { media: { kind: linux, host: 192.0.2.6, upgrade: command } }', /needs `update: COMMAND`/],
  [`machines: { nas: { kind: omv, host: 192.0.2.6, ${commandOnly} } }`, /cannot be command with kind: omv/],
] as const)
  test(`refuses ${config}`, () => {
    assert.match(JSON.stringify(parseConfigText(config, 'config.yaml')), message);
  });

test('runs only the command under the top-level upgrade: security', async () => {
  const program = await open(`upgrade: security\n${patch(commandOnly)}`, { system: 'alpine', pending });
  await program.runs();
  assert.deepEqual(listActions(program), ['update-command']);
});

test('leaves the guest out of a schedule for security updates, and says that no schedule patches it', async () => {
  const program = await open(`schedules: { nightly: { schedule: daily 04:00, upgrade: security } }\n${patch(commandOnly)}`, { pending });
  assert.match(await read(program, 'plan', '--schedule', 'nightly'), /installs only security updates, and upgrade: command cannot/);
  await program.calls(['updates', '--refresh']);
  assert.match(await read(program, 'updates'), /ct 115 \(app\): [^:]*upgrade: command\); no schedule patches it/);
});

test('does a requested restart without the command under upgrade: none', async () => {
  const program = await open(`upgrade: none\n${patch(commandOnly)}`, { system: 'arch', rebootRequired: ['application'] });
  await program.runs();
  assert.ok(!listActions(program).includes('update-command'));
  assert.deepEqual(program.world.guest(115).inside?.rebootRequired, []);
});

test('reports a requested restart as remaining work with reboot: never', async () => {
  const program = await open(patch(`${commandOnly}, reboot: never`), { system: 'suse', updateCommand: { requestsReboot: true } });
  await program.runs();
  assert.deepEqual(program.world.guest(115).inside?.rebootRequired, ['application']);
  assert.match(await read(program, 'status', '--verbose'), /a restart is due/);
});

test('keeps a rejected version from a command that calls apt', async () => {
  const inside: OsSpec = { pending: [...pending, { name: 'curl', from: '1', to: '2' }], updateCommand: { upgrades: 'all' } };
  const program = await open(patch(commandOnly), inside, {}, { rejections: [{ package: 'curl', version: '2' }] });
  await program.runs();
  assert.deepEqual(
    program.world.guest(115).inside?.apt.upgradable.map(({ name }) => name),
    ['curl'],
  );
});

test('lets an approved command install what it finds', async () => {
  const program = await open(`timer: approved-plans\n${patch(commandOnly)}`, { pending, updateCommand: { upgrades: 'all' } });
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  assert.equal((await program.calls(['approve', digest])).exit, 0);
  program.startedByTimer = true;
  await program.runs();
  assert.deepEqual(program.world.guest(115).inside?.apt.upgradable, []);
});

test('does not take the approval of an ordinary update command for one of upgrade: command', async () => {
  const program = await open(`timer: approved-plans\n${patch('update: update')}`, {});
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  assert.equal((await program.calls(['approve', digest])).exit, 0);
  program.startedByTimer = true;
  program.config = `timer: approved-plans\n${patch(commandOnly)}`;
  await program.runs();
  assert.deepEqual(listActions(program), []);
});

test('shows the updates as unknown in every view, also after a successful run', async () => {
  const program = await open(patch(commandOnly), { system: 'arch' });
  await program.runs();
  await program.calls(['updates', '--refresh']);
  const json = JSON.parse((await program.calls(['updates', '--json'])).out) as { status: string; machines: readonly object[] };
  assert.equal(json.status, 'unknown');
  const row = JSON.stringify(json.machines[0]);
  assert.match(row, /"status":"unknown".*"isCommandOnly":true/);
  assert.doesNotMatch(row, /counts|needsRestart|skipReason/i);
  assert.match(await read(program, 'status', '--verbose'), /1 machine with unknown updates \(upgrade: command\)/);
  assert.match(await read(program, 'guests'), /Arch Linux unknown/);
  const metrics = (await program.calls(['metrics'])).out.split('\n').filter((line) => line.includes(title));
  assert.ok(metrics.some((line) => /^proxroll_update_status.*status="unknown"/.test(line)));
  assert.ok(metrics.some((line) => line.startsWith('proxroll_updates_command_only')));
  assert.deepEqual(
    metrics.filter((line) => /pending|available|security/.test(line)),
    [],
  );
});

test('still shows counted updates, and lets the status of other machines lead', async () => {
  const program = await open(patch(commandOnly), { system: 'arch', pending }, {}, { nodes: { pve1: { pending } } });
  await program.calls(['updates', '--refresh']);
  assert.match(await read(program, 'updates'), /ct 115 \(app\) updated by command 1 or more/);
  assert.equal((JSON.parse((await program.calls(['updates', '--json'])).out) as { status: string }).status, 'updates');
});

test('does not excuse the unknown status of a guest that has stopped', async () => {
  const program = await open(patch(commandOnly), { system: 'arch' });
  await program.calls(['updates', '--refresh']);
  program.world.guests.halt(program.world.guest(115), 'operator');
  await program.calls(['updates', '--refresh']);
  assert.doesNotMatch(await read(program, 'metrics'), /proxroll_updates_command_only\{/);
});

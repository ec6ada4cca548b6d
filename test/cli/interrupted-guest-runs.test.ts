/** Verifies that the views stay true when a run over guests is cancelled, paused or continued in a later window. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from './simulated-program.ts';

const openssl = {
  name: 'libssl3t64',
  from: '3.5.1-1',
  to: '3.5.1-2',
  origin: 'Debian-Security:13/stable-security',
  source: 'openssl',
  changelog: ['CVE-2026-1111'],
};
const container = (name: string, on: string, inside: object = {}) => ({ kind: 'lxc', name, on, inside: { pending: [openssl], ...inside } });
const twoContainers = { 201: container('app', 'pve2'), 202: container('wiki', 'pve3') };

function createProgram(worldKeys: object, config: object): Promise<SimulatedProgram> {
  const scenario = { intent: 'The views must be true', world: 'three-nodes', due: [], expect: { run: 'finished' }, ...worldKeys };
  const { world, ownNode } = parseScenario(stringify(scenario), 'the test');
  return SimulatedProgram.make({ world, ownNode, config: JSON.stringify(config) });
}

function requestAtStep(program: SimulatedProgram, request: 'pause' | 'stop', stepId: string): void {
  program.onRunEvent = (event) => {
    if (event.type !== 'step.started' || event.step !== stepId) return;
    program.onRunEvent = () => undefined;
    void sendControlRequest(program.disk.open(), request);
  };
}

async function readOutcome(program: SimulatedProgram, machine: string): Promise<string | undefined> {
  const { out } = await program.calls(['status', '--json']);
  const { machines } = JSON.parse(out) as { readonly machines: readonly { readonly name: string; readonly outcome: string }[] };
  return machines.find(({ name }) => name === machine)?.outcome;
}

test('a guest whose update command has failed counts as failed although a cancellation prevents its restart', async () => {
  const guests = { 201: container('app', 'pve2', { 'update-command': { for: '2m', 'exit-code': 1 } }) };
  const program = await createProgram({ guests }, { guests: { patch: { app: { update: 'update', snapshot: true } } } });
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'guests/ct 201 (app)/update-app')
      program.world.timers.after(30_000, () => void sendControlRequest(program.disk.open(), 'stop'));
  };
  await program.runs();
  assert.equal(await readOutcome(program, 'ct 201 (app)'), 'failed');
  const { exit, out } = await program.calls(['status', '--verbose']);
  assert.equal(exit, 6);
  assert.match(out, /a restart is due/);
  assert.match(out, /proxroll rollback 201 /);
  assert.deepEqual(program.world.guest(201).interruptions, []);
});

test('a guest that is upgraded when the run is cancelled does not count as not started', async () => {
  const program = await createProgram({ guests: twoContainers }, { guests: { patch: { 'type:ct': { reboot: 'never' } } } });
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === 'guests/ct 201 (app)/upgrade')
      program.world.timers.after(3_000, () => void sendControlRequest(program.disk.open(), 'stop'));
  };
  await program.runs();
  assert.equal(await readOutcome(program, 'ct 201 (app)'), 'stopped');
  assert.equal(await readOutcome(program, 'ct 202 (wiki)'), 'not-started');
  assert.match((await program.calls(['status', '--verbose'])).out, /packages installed[^]*pct reboot 201/);
});

test('the fixes of a guest that was restarted before a pause count as running at the end', async () => {
  const program = await createProgram({ guests: twoContainers }, { guests: { patch: { 'type:ct': true } } });
  await program.calls(['updates', '--refresh']);
  requestAtStep(program, 'pause', 'guests/ct 201 (app)/prove');
  await program.runs();
  assert.equal((await program.calls(['status'])).exit, Exit.paused);
  assert.equal(await program.runs(), Exit.ok);
  const { out } = await program.calls(['status', '--verbose']);
  assert.match(out, /^1 CVE fixed on ct 201 \(app\) and ct 202 \(wiki\): CVE-2026-1111$/m);
  assert.doesNotMatch(out, /still waits/);
});

test('a planned guest is left unchanged if its node is put on hold during a pause', async () => {
  const program = await createProgram({ guests: twoContainers }, { guests: { patch: { 'type:ct': true } } });
  requestAtStep(program, 'pause', 'guests/ct 201 (app)/prove');
  await program.runs();
  assert.equal((await program.calls(['status'])).exit, Exit.paused);
  await program.calls(['hold', 'pve3']);
  assert.equal(await program.runs(), 6);
  assert.equal(program.world.guest(202).inside?.apt.pending.length, 1);
  assert.match((await program.calls(['status', '--verbose'])).out, /its node pve3 is on hold[^]*proxroll unhold pve3/);
});

test('a guest that is excluded before the second window is reported as skipped', async () => {
  const guests = { ...twoContainers, 201: container('app', 'pve2', { 'update-command': { for: '40m' } }) };
  const settings = { windows: ['sun 04:00-04:35', 'sun 14:00-15:30'], time_zone: 'UTC', deadlines: { update: 90 } };
  const program = await createProgram({ guests }, { ...settings, guests: { patch: { app: { update: 'update' }, wiki: true } } });
  assert.equal(await program.runs(), Exit.paused);
  program.config = JSON.stringify({ ...settings, guests: { patch: { app: { update: 'update' } } } });
  await program.clock.pass(562 * 60_000);
  program.startedByTimer = true;
  assert.equal(await program.runs(), Exit.ok);
  assert.equal(await readOutcome(program, 'ct 202 (wiki)'), 'skipped');
});

for (const [config, expected] of [
  [{ guests: { patch: { nas: true } } }, /stores the disks of vm 101 \(web\)/],
  [{ guests: { policy: { 101: 'shutdown' } }, machines: { nas: { kind: 'linux', vmid: 110, name: 'nas' } } }, /next run +includes it/],
] as const)
  test(`updates says what the plan does with a storage server under ${JSON.stringify(config)}`, async () => {
    const nas = { name: 'nas', on: 'pve2', storage: 'local', config: { agent: '1' }, inside: { pending: [openssl] } };
    const world = { storages: { tank: { type: 'nfs', 'served-by': 110 } }, guests: { 110: nas, 101: { storage: 'tank' } } };
    const program = await createProgram(world, config);
    assert.match((await program.calls(['updates', 'nas', '--refresh'])).out, expected);
  });

test('a cancelled run has failed if it leaves a guest that the HA manager cannot start', async () => {
  const program = await createProgram({ due: ['pve2'], guests: { 111: { kind: 'lxc', name: 'app', on: 'pve2', ha: {} } } }, {});
  program.world.guest(111).failsToStart = true;
  await program.runs();
  await program.calls(['cancel']);
  const { exit, out } = await program.calls(['status', '--verbose']);
  assert.match(out, /cancelled/);
  assert.equal(exit, 6);
  assert.match(out, /ct 111 \(app\): needs repair.*\n +seen: the HA manager has stopped trying to start it/);
});

test('a run that is over before the command first sees it still prints its outcome', async () => {
  const program = await createProgram({ due: ['pve3'] }, { nodes: { pve3: { patch: false } } });
  const runs = new Set<string>();
  for (let count = 0; count < 6; count++) {
    const { out } = await program.calls(['run', '--yes', 'pve3', '--json']);
    const { outcome, run } = JSON.parse(out) as { readonly outcome: string; readonly run: string };
    assert.equal(outcome, 'finished');
    runs.add(run);
  }
  assert.equal(runs.size, 6);
});

test('why-not says why a listed guest is not patched, and does not promise to patch any other', async () => {
  const guests = { 201: container('app', 'pve2', { pending: [] }) };
  const program = await createProgram({ due: ['pve2'], guests }, { guests: { patch: { app: true } } });
  assert.match((await program.calls(['why-not', '201'])).out, /nothing pending/);
  assert.match(
    (await program.calls(['why-not', '102'])).out,
    /^vm 102 \(db\)\n {2}it is not patched: no entry[^]*\nNothing prevents 102 from being migrated\.\n$/,
  );
});

test('a pause ends HA maintenance if a name server is stuck in it, although that restarts the other one', async () => {
  const nameServer = (name: string) => ({ kind: 'lxc', name, on: 'pve2', ha: {}, inside: { services: ['unbound.service'] } });
  const program = await createProgram(
    {
      due: ['pve2'],
      nodes: { pve1: { files: { '/etc/resolv.conf': 'nameserver 10.98.0.110\nnameserver 10.98.0.111\n' } } },
      guests: { 110: nameServer('dns1'), 111: nameServer('dns2') },
      ha: { rules: [{ services: ['ct:110', 'ct:111'], nodes: ['pve2'] }] },
    },
    {},
  );
  program.world.guest(110).refusal = 'guest agent refuses';
  await program.runs();
  assert.match((await program.calls(['status', '--verbose'])).out, /cannot move it off pve2/);
  assert.doesNotMatch((await program.calls(['changes'])).out, /maintenance/);
});

test('the advice to try a failed guest again names only that guest', async () => {
  const program = await createProgram({ guests: { 201: container('app', 'pve2') } }, { guests: { patch: { app: true } } });
  program.onRunEvent = (event) => {
    if (event.type === 'plan.made') program.world.guest(201).lock = 'backup';
  };
  await program.runs(['run', '--service', 'app']);
  assert.match((await program.calls(['status', '--verbose'])).out, /once that is resolved:\s+proxroll run 201$/m);
});

/** Verifies what the views say about a run that did not go as planned. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from './simulated-program.ts';

function createProgram(worldKeys: object, config: object = {}, options: Partial<SimulatedProgramOptions> = {}): Promise<SimulatedProgram> {
  const scenario = { intent: 'The views must be true', world: 'three-nodes', due: [], expect: { run: 'finished' }, ...worldKeys };
  const { world, ownNode } = parseScenario(stringify(scenario), 'the test');
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  return SimulatedProgram.make({ world, ownNode, config: JSON.stringify(config), mail, ...options });
}

async function read(program: SimulatedProgram, ...argv: readonly string[]): Promise<string> {
  return (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
}

function onStepStart(program: SimulatedProgram, stepId: string, act: () => void): void {
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === stepId) act();
  };
}

test('a cancelled drain reports both restarts of a container that the HA manager has moved', async () => {
  const proxy = { kind: 'lxc', name: 'proxy', on: 'pve2', ha: { state: 'started' } };
  const program = await createProgram({ due: ['pve2'], guests: { 121: proxy } });
  program.world.log.listen(({ event }) => {
    if (event.type === 'ha.move') void sendControlRequest(program.disk.open(), 'stop');
  });
  await program.runs();
  assert.equal(program.world.guest(121).interruptions.length, 2);
  assert.match(
    program.log,
    /ct 121 \(proxy\): moved from pve2 to pve\d by the HA manager[^]*ct 121 \(proxy\): moved from pve\d to pve2 by/,
  );
  assert.match(await read(program, 'history', 'latest'), /run cancelled.*downtime: .*ct 121 \(proxy\) while the HA manager restarted it/);
  const { guests } = JSON.parse((await program.calls(['report', '--json'])).out) as {
    readonly guests: readonly { readonly vmid: number; readonly operations: readonly { readonly restarted?: true }[] }[];
  };
  assert.deepEqual(
    guests.find(({ vmid }) => vmid === 121)?.operations.map(({ restarted }) => restarted),
    [true, true],
  );
});

test('a run that is cancelled in a drain has ended its HA maintenance itself, and its report names who cancelled', async () => {
  const program = await createProgram({ due: ['pve2'], guests: { 102: { ha: { state: 'started' } } } });
  const isDraining = new Promise<void>((resolve) => program.world.log.listen(({ event }) => void (event.type === 'ha.move' && resolve())));
  await program.runsUntil(['run', '--service'], isDraining);
  program.caller = 'anna';
  await program.calls(['cancel']);
  const report = await read(program, 'report', '--verbose');
  assert.match(report, /cancelled by anna .* pve2 is in HA maintenance \d\d:\d\d \d\d:\d\d/);
  assert.doesNotMatch(report, /somebody else/);
});

test('no view says that a refused reboot has begun, or that an HA maintenance which somebody has ended is in place', async () => {
  const receivers = { owner: { kind: 'mail', to: ['root'], about: ['reboot', 'paused'] } };
  const program = await createProgram({ due: ['pve2'], guests: { 102: { ha: { state: 'started' } } } }, { receivers });
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => void messages.push(message);
  const { world } = program;
  onStepStart(program, 'pve/pve2/upgrade', () =>
    world.ha.queueCommand({ kind: 'maintenance', node: 'pve2', on: false, atMs: world.timers.now() }),
  );
  assert.equal(await program.runs(), Exit.paused, program.log);
  assert.deepEqual(
    messages.map(({ kind }) => kind),
    ['paused'],
  );
  const views = [program.log, JSON.stringify(messages), await read(program, 'status'), await read(program, 'changes')];
  for (const view of views) assert.doesNotMatch(view, /pve2: rebooting|pve2 is in HA maintenance/);
  assert.match(await read(program, 'status', '--verbose'), /step pve2: checks before rebooting/);
  assert.match(await read(program, 'report', '--verbose'), /pve2 is in HA maintenance \d\d:\d\d \d\d:\d\d, by somebody else/);
  await program.calls(['cancel']);
  const report = await read(program, 'report', '--verbose');
  assert.match(report, /upgraded, but not rebooted; next: proxroll run/);
  assert.doesNotMatch(report, /reboot was not completed|Reboots/);
});

const app = (inside: object) => ({ 110: { kind: 'lxc', name: 'app', on: 'pve1', inside } });
const libc = { name: 'libc6', from: '2.41-12', to: '2.41-13' };
const tzdata = { name: 'tzdata', from: '2025a-1', to: '2025b-1' };

test('a guest whose update command fails keeps its packages in every view, and its restart is due', async () => {
  const guests = app({ pending: [libc, tzdata], 'update-command': { 'exit-code': 1 } });
  const program = await createProgram({ guests }, { guests: { patch: { app: { update: 'update-app', snapshot: false } } } });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  assert.equal(await program.runs(), 6, program.log);
  const report = await read(program, 'report', '--verbose');
  assert.match(report, /0 of 1 guest done; 2 packages installed .*ct 110 \(app\): 2 packages installed/);
  assert.match(report, /a restart is due \(libc6 installed since the last boot\)/);
  assert.match(await read(program, 'history'), /ct 110 \(app\) failed; 1 guest, 2 packages, 0 reboots/);
  assert.match(await read(program, 'history', 'latest'), /run incomplete: no machine was patched successfully/);
  // The next run restarts the guest.
  assert.match(await read(program, 'plan'), /restart \(libc6 installed since the last boot\)/);
  assert.match(await read(program, 'metrics'), /proxroll_reboot_unplanned\{stage="guests",machine="ct 110 \(app\)"[^}]*\} 0/);
});

test('nothing counts as installed after a rollback, and the guest counts as interrupted', async () => {
  const guests = app({ pending: [tzdata], services: ['nginx.service'], 'update-command': { breaks: ['nginx.service'] } });
  const program = await createProgram({ guests }, { guests: { patch: { app: { update: 'update-app', snapshot: true } } } });
  assert.equal(await program.runs(), 6, program.log);
  const report = await read(program, 'report', '--verbose');
  assert.match(report, /0 of 1 guest done; 0 guests moved, 1 interrupted .*ct 110 \(app\): 1 package planned/);
  assert.match(await read(program, 'history'), /1 guest, 0 packages/);
});

test('a guest that still fails after its rollback is reported as rolled back, and gets no advice to roll back', async () => {
  const guests = app({ pending: [tzdata], services: ['nginx.service'], 'update-command': { breaks: ['nginx.service'] } });
  let status = 200;
  const settings = { update: 'update-app', snapshot: true, checks: ['http://app.example:8989/health'] };
  const services = { 'http://app.example:8989': () => ({ status, headers: {}, body: '' }) };
  const program = await createProgram({ guests }, { guests: { patch: { app: settings } } }, { services });
  onStepStart(program, 'guests/ct 110 (app)/update-app', () => (status = 500));
  assert.equal(await program.runs(), 6, program.log);
  const report = await read(program, 'report', '--verbose');
  assert.match(report, /the guest was rolled back to its snapshot, but still does not work \(http:\/\/app\.example:8989\/health /);
  assert.match(report, /was kept; when you no longer need it, delete it: pct delsnapshot 110 /);
  assert.doesNotMatch(report, /could not be undone|pct rollback/);
});

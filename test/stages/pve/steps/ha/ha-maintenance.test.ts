import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepNotAllowedError } from '../../../../../src/engine/errors/transient-errors.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import { getTemporaryChangeId, type TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import {
  assessPendingHaMaintenance,
  callOffHaMaintenance,
  callOffHaMaintenanceBeforeDrain,
  haMaintenanceOffHandler,
  haMaintenanceOnHandler,
  repeatHaMaintenanceRequest,
  withdrawHaMaintenanceRequest,
  withdrawInheritedHaMaintenanceRequest,
} from '../../../../../src/stages/pve/steps/ha/ha-maintenance.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const on = { id: 'pve/pve2/maintenance-on', kind: 'maintenance-on', machine: 'pve2', why: '' } as const;
const off = { id: 'pve/pve2/maintenance-off', kind: 'maintenance-off', machine: 'pve2', why: '' } as const;
const maintenance = { kind: 'ha-maintenance', node: 'pve2' } as const;
const memo = { services: [] };
const haVm = 'guests: { 102: { ha: {} } }';
const busyBackupServer = `
guests:
  110:
    { name: pbs, kind: lxc, on: pve2, ha: {}, inside: { product: pbs, services: [proxmox-backup.service, proxmox-backup-proxy.service],
      stores: { tank: '' }, work: [{ task: backup, of: 'tank:host/laptop', after: 0s, for: 20m }] } }
config: { machines: { backup: { kind: pbs, vmid: 110, name: pbs } } }`;

async function enable(harness: EngineHarness): Promise<void> {
  await harness.startStep(on);
  await harness.drive(haMaintenanceOnHandler.run(on, memo, harness.context));
}

const disable = (harness: EngineHarness) => harness.drive(haMaintenanceOffHandler.run(off, {}, harness.context));
const probeOn = (harness: EngineHarness, node = 'pve2') =>
  harness.drive(haMaintenanceOnHandler.probe({ ...on, machine: node }, memo, harness.context));
const probeOff = (harness: EngineHarness) => harness.drive(haMaintenanceOffHandler.probe(off, {}, harness.context));
const enableByHand = (harness: EngineHarness, node = 'pve2') =>
  harness.runByHand('pve1', 'ha-manager', 'crm-command', 'node-maintenance', 'enable', node);
const listRequests = ({ changingCommands }: EngineHarness) =>
  changingCommands.map((line) => line.replace(/^pve1: ha-manager (crm-command )?(node-maintenance )?/, ''));
const listChanges = ({ context }: EngineHarness) =>
  context.state().temporaryChanges.map((change) => `${change.kind} ${getTemporaryChangeId(change).split('/')[1]}`);
const movedAhead = (vmid: number, home: string): TemporaryChange => ({ kind: 'ha-moved', vmid, guest: 'lxc', title: `ct ${vmid}`, home });

test('journals the maintenance before it requests it, and is done once the request is queued', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  assert.deepEqual(await probeOn(harness), {
    yes: false,
    evidence: 'the HA manager reports pve2 as online and has not received the request to put it into maintenance',
  });
  let journaled: readonly string[] = [];
  harness.beforeCommand(/node-maintenance enable/, () => (journaled = listChanges(harness)));
  await enable(harness);
  assert.deepEqual([journaled, listRequests(harness), await probeOn(harness)], [['ha-maintenance pve2'], ['enable pve2'], { yes: true }]);
});

for (const [what, appear, error] of [
  [
    'an alert has begun to fire',
    (harness: EngineHarness) => harness.world.alertmanager?.setFiring('DiskFailing', 'nas:9100', true),
    StepNotAllowedError,
  ],
  ['the administrator has paused the run', (harness: EngineHarness) => harness.request('pause'), { code: 'asked' }],
] as const)
  test(`does not request maintenance if ${what} since the step was allowed`, async () => {
    const harness = await EngineHarness.fromScenario(`${haVm}
alertmanager: 192.0.2.9:9093
config: { alertmanager: { server: 'http://192.0.2.9:9093', wait_for: [DiskFailing] } }`);
    await harness.drive(Promise.resolve(appear(harness)));
    await assert.rejects(enable(harness), error);
    assert.deepEqual([listRequests(harness), listChanges(harness)], [[], []]);
  });

test('accepts a maintenance that the HA manager already knows, but not a node that it does not list', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  await enableByHand(harness);
  await harness.advance(12_000);
  assert.deepEqual(await probeOn(harness), { yes: true });
  await harness.advance(60_000);
  Object.assign(harness.world.ha.node('pve2'), { requested: false });
  assert.deepEqual(await probeOn(harness), { yes: true });
  const withoutHa = await EngineHarness.create();
  await enable(withoutHa);
  assert.deepEqual(await probeOn(withoutHa), { yes: false, evidence: 'the HA manager does not list pve2' });
});

test('remembers the services that leave the node, have left it, or were moved ahead', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 101: { ha: {} }, 102: { ha: {} }, 104: { on: pve2 } }');
  await harness.recordChanges(movedAhead(110, 'pve2'), movedAhead(111, 'pve3'), {
    kind: 'guest-stopped',
    vmid: 112,
    guest: 'lxc',
    title: '',
    home: 'pve2',
  });
  const remember = () => haMaintenanceOnHandler.remember?.(on, harness.context);
  assert.deepEqual(await remember(), { services: ['vm:102', 'ct:110'] });
  await enableByHand(harness);
  await harness.advance(180_000);
  await harness.drive(harness.context.refreshClusterState());
  assert.deepEqual(await remember(), { services: ['vm:102', 'ct:110'] });
});

test('takes the running HA guests with the policy shutdown out of HA first, so that HA does not kill them', async () => {
  const harness = await EngineHarness.fromScenario(`
guests:
  101: { ha: {} }
  102: { ha: {} }
  104: { on: pve2, ha: {} }
  105: { on: pve2 }
  106: { on: pve2, status: stopped, ha: { state: stopped } }
  107: { on: pve2, ha: { state: ignored } }
config: { guests: { policy: { all: shutdown, 104: migrate } } }`);
  await enable(harness);
  assert.deepEqual(listRequests(harness), ['set vm:102 --state ignored', 'enable pve2']);
  assert.deepEqual(harness.context.state().temporaryChanges, [
    { kind: 'ha-stopped', vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve2', requested: 'started', keepsRunning: true },
    maintenance,
  ]);
});

for (const [returns, changes] of [
  [true, ['ha-moved 106', 'ha-moved 102', 'ha-maintenance pve2']],
  [false, ['ha-moved 106', 'ha-maintenance pve2']],
] as const)
  test(`${returns ? 'journals' : 'does not journal'} the home of guests without failback with return_guests: ${returns}`, async () => {
    const harness = await EngineHarness.fromScenario(`
guests:
  101: { ha: { failback: false } }
  102: { ha: { failback: false } }
  104: { on: pve2, ha: {} }
  105: { on: pve2, status: stopped, ha: { state: stopped, failback: false } }
  106: { on: pve2, ha: { failback: false } }
  107: { on: pve2, ha: { failback: false } }
config: { return_guests: ${returns}, guests: { policy: { 107: block } } }`);
    await harness.recordChanges(movedAhead(106, 'pve3'));
    await enable(harness);
    assert.deepEqual(listChanges(harness), changes);
  });

test('reads an old cluster state again, and waits for a guest that HA is starting on this node', async () => {
  const harness = await EngineHarness.fromScenario('guests: { 102: { ha: {}, start-time: 60s }, 103: { ha: {}, start-time: 20m } }');
  for (const vmid of [102, 103]) harness.world.guests.halt(harness.world.guest(vmid), 'crash');
  harness.world.ha.scheduleRound();
  await harness.advance(15_000);
  await assert.rejects(enable(harness), { message: 'the HA manager is still starting vm 102 (db)' });
  await harness.advance(90_000);
  await enable(harness);
  assert.deepEqual(listRequests(harness), ['enable pve2']);
});

test('does not request maintenance if HA could move a guest to an older release', async () => {
  const harness = await EngineHarness.fromScenario(`${haVm}\nworld: three-nodes-pve8\nnodes: { pve2: { pve: 9 }, pve3: { pve: 9 } }`);
  await assert.rejects(enable(harness), { code: 'drain.refused' });
});

test('does not end maintenance if HA would move a guest back to an older release', async () => {
  const harness = await EngineHarness.fromScenario(`${haVm}\nworld: three-nodes-pve8\nnodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }`);
  await enable(harness);
  await harness.advance(180_000);
  await assert.rejects(disable(harness), { code: 'undrain.not-ready' });
  assert.deepEqual(listRequests(harness), ['enable pve2']);
});

test('ends maintenance, and reverts the change and the block of the LRM only once the HA manager has read the request', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  const notSent = { yes: false, evidence: 'the request to take pve2 out of HA maintenance has not been sent yet', again: true };
  assert.deepEqual(await probeOff(harness), notSent);
  await enable(harness);
  assert.deepEqual(await probeOff(harness), notSent);
  await harness.recordChanges({ kind: 'lrm-blocked', node: 'pve2' }, { kind: 'noout', node: 'pve2' }, { ...maintenance, node: 'pve3' });
  await harness.advance(60_000);
  await disable(harness);
  assert.deepEqual(await probeOff(harness), { yes: false, evidence: 'the HA manager still has a maintenance request for pve2' });
  await harness.advance(60_000);
  assert.deepEqual([await probeOff(harness), await probeOff(harness), (await probeOn(harness)).yes], [{ yes: true }, { yes: true }, false]);
  assert.deepEqual([listChanges(harness), harness.listEvents('change.reverted').length], [['noout pve2', 'ha-maintenance pve3'], 2]);
});

test('is done with ending maintenance if HA is no longer in use', async () => {
  const harness = await EngineHarness.create();
  await disable(harness);
  assert.deepEqual(await probeOff(harness), { yes: true });
});

test('repeats a request after a minute or a withdrawal, and withdraws it only once', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  const repeat = () => harness.drive(repeatHaMaintenanceRequest('pve2', harness.context));
  const withdraw = () => harness.drive(withdrawHaMaintenanceRequest('pve2', harness.context));
  await harness.advance(600_000);
  for (const act of [repeat, () => harness.advance(50_000), repeat, withdraw, withdraw, repeat, () => harness.advance(60_000), repeat])
    await act();
  assert.deepEqual(listRequests(harness), ['enable pve2', 'disable pve2', 'enable pve2', 'enable pve2']);
});

test('asks the disruption gate about a pending request, unless it was just sent or restarts no server', async () => {
  const assess = async (harness: EngineHarness) => (await harness.drive(assessPendingHaMaintenance('pve2', harness.context)))?.kind;
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  assert.equal(await assess(harness), 'wait');
  const dependencies = await harness.drive(Promise.resolve(haMaintenanceOnHandler.dependencies?.(on, memo, harness.context)));
  assert.deepEqual(dependencies, [{ known: true, value: { kind: 'backup-server', runningTasks: 1, provider: 'ct 110 (pbs)' } }]);
  await harness.drive(repeatHaMaintenanceRequest('pve2', harness.context));
  assert.deepEqual([await assess(harness), await assess(await EngineHarness.fromScenario(haVm))], [undefined, undefined]);
});

const inherited: readonly [
  when: string,
  yaml: string,
  prepare: (harness: EngineHarness) => Promise<unknown>,
  requests: readonly string[],
][] = [
  ['it would restart a server', busyBackupServer, (harness) => harness.recordChanges(maintenance), ['disable pve2']],
  ['it restarts no server', haVm, (harness) => harness.recordChanges(maintenance), []],
  ['the run has made none', busyBackupServer, () => Promise.resolve(), []],
  [
    'the HA manager has just read it',
    busyBackupServer,
    (harness) =>
      harness
        .recordChanges(maintenance)
        .then(() => enableByHand(harness))
        .then(() => harness.advance(6000)),
    [],
  ],
];
for (const [when, yaml, prepare, requests] of inherited)
  test(`${requests.length > 0 ? 'withdraws' : 'leaves'} the request of an earlier process if ${when}`, async () => {
    const harness = await EngineHarness.fromScenario(yaml);
    await prepare(harness);
    await harness.drive(withdrawInheritedHaMaintenanceRequest('pve2', harness.context));
    assert.deepEqual([listRequests(harness), harness.listEvents('warned')], [requests, []]);
  });

test('warns if it cannot withdraw the request of an earlier process', async () => {
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  await harness.recordChanges(maintenance);
  harness.faults.arm({ command: 'node-maintenance disable', times: 1000, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await harness.drive(withdrawInheritedHaMaintenanceRequest('pve2', harness.context));
  assert.deepEqual(
    harness.listEvents('warned').map(({ subject }) => subject),
    ['pve2'],
  );
});

for (const [whose, withdraw] of [
  ['an earlier process', ({ context }: EngineHarness) => withdrawInheritedHaMaintenanceRequest('pve2', context)],
  ['a pausing run', ({ context }: EngineHarness) => callOffHaMaintenance('pve2', 'pause', context)],
] as const)
  test(`retries to withdraw the request of ${whose}, and then takes its warning back`, async () => {
    const harness = await EngineHarness.fromScenario(busyBackupServer);
    await harness.recordChanges(maintenance);
    harness.faults.arm({ command: 'node-maintenance disable', times: 3, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
    await harness.drive(withdraw(harness));
    assert.deepEqual([listRequests(harness), harness.context.state().warnings], [Array(4).fill('disable pve2'), []]);
    assert.equal(harness.listEvents('warned').length, 2);
  });

test('withdraws the request of an earlier process if its server cannot be asked', async () => {
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  await harness.recordChanges(maintenance);
  harness.faults.arm({ host: 'ct 110 (pbs)', times: 1000, does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  await harness.drive(withdrawInheritedHaMaintenanceRequest('pve2', harness.context));
  assert.deepEqual(listRequests(harness), ['disable pve2']);
});

/** Only the command for the HA files fails, so the rest of the cluster state is read as usual. */
async function refreshWithoutHaState(harness: EngineHarness): Promise<void> {
  harness.faults.arm({ command: 'manager_status', does: { kind: 'exits', exitCode: 2, stdout: '', stderr: '' } });
  assert.equal((await harness.drive(harness.context.refreshClusterState())).ha.known, false);
}

test('finds the busy server that maintenance would restart, although the last read of the HA state has failed', async () => {
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  await refreshWithoutHaState(harness);
  const dependencies = await harness.drive(Promise.resolve(haMaintenanceOnHandler.dependencies?.(on, memo, harness.context)));
  assert.deepEqual(dependencies, [{ known: true, value: { kind: 'backup-server', runningTasks: 1, provider: 'ct 110 (pbs)' } }]);
});

test('withdraws the request of an earlier process, although the last read of the HA state has failed', async () => {
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  await harness.recordChanges(maintenance);
  await refreshWithoutHaState(harness);
  await harness.drive(withdrawInheritedHaMaintenanceRequest('pve2', harness.context));
  assert.deepEqual(listRequests(harness), ['disable pve2']);
});

test('names the node if the HA manager does not follow in time', () => {
  const pauses = [haMaintenanceOnHandler.onTimeout(on, ''), haMaintenanceOffHandler.onTimeout(off, '')];
  assert.deepEqual(
    pauses.map(({ code, reason }) => `${code} ${reason.headline.includes('pve2')}`),
    ['maintenance.deadline true', 'maintenance.deadline true'],
  );
});

test('does not end maintenance if its unread request could still send a guest to a newer release', async () => {
  const harness = await EngineHarness.fromScenario(`${haVm}\nworld: three-nodes-pve8\nnodes: { pve1: { pve: 9 }, pve3: { pve: 9 } }`);
  await harness.recordChanges(maintenance);
  await disable(harness);
  harness.faults.arm({ command: 'node-maintenance enable', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: '' } });
  await enable(harness);
  await assert.rejects(disable(harness), { code: 'undrain.not-ready' });
});

test('goes on, with a new cluster state, once a guest that HA was starting runs', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  const guest = harness.world.guest(102);
  Object.assign(guest, { status: 'stopped', statusBefore: 'stopped' });
  const { takenAtMs } = await harness.drive(harness.context.refreshClusterState());
  Object.assign(guest, { status: 'running', statusBefore: 'running' });
  await enable(harness);
  assert.deepEqual([listRequests(harness), harness.context.getClusterState().takenAtMs > takenAtMs], [['enable pve2'], true]);
});

test('counts a backup server as disrupted if the end of maintenance would move it back', async () => {
  const harness = await EngineHarness.fromScenario(busyBackupServer);
  await enableByHand(harness);
  await harness.advance(120_000);
  const dependencies = await harness.drive(Promise.resolve(haMaintenanceOffHandler.dependencies?.(off, {}, harness.context)));
  assert.match(JSON.stringify(dependencies), /"kind":"backup-server"/);
});

async function callOff(interruption: 'pause' | 'cancel', afterMs: number, yaml = haVm): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(yaml);
  await enable(harness);
  await harness.advance(afterMs);
  await harness.drive(callOffHaMaintenance('pve2', interruption, harness.context));
  return harness;
}

for (const [interruption, moment, afterMs, expected] of [
  ['pause', 'before the HA manager has read it', 0, ['enable pve2', 'disable pve2']],
  ['pause', 'once the HA manager has read it', 20_000, ['enable pve2']],
  ['cancel', 'once the HA manager has read it', 20_000, ['enable pve2', 'disable pve2']],
  ['cancel', 'once the node is in maintenance', 60_000, ['enable pve2']],
] as const)
  test(`a ${interruption} ${expected.length === 2 ? 'withdraws' : 'keeps'} the request ${moment}`, async () => {
    assert.deepEqual(listRequests(await callOff(interruption, afterMs)), expected);
  });

test('lists a withdrawn maintenance again once it is requested again', async () => {
  const harness = await callOff('pause', 0);
  assert.deepEqual(harness.context.state().temporaryChanges, [{ ...maintenance, hasEnded: true, isWithdrawn: true }]);
  await harness.drive(repeatHaMaintenanceRequest('pve2', harness.context));
  assert.deepEqual(harness.context.state().temporaryChanges, [maintenance]);
});

test('keeps the request if the guests could not come back from a newer release', async () => {
  const harness = await EngineHarness.fromScenario(`${haVm}\nnodes: { pve2: { pve: 8 } }`);
  await harness.drive(harness.context.record({ type: 'change.made', change: maintenance }));
  await harness.drive(callOffHaMaintenance('pve2', 'cancel', harness.context));
  assert.deepEqual(listRequests(harness), []);
});

test('warns if the withdrawal fails, and still lists the maintenance', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  await enable(harness);
  harness.faults.arm({
    command: 'node-maintenance disable',
    times: 1000,
    does: { kind: 'exits', exitCode: 255, stdout: '', stderr: 'no quorum!' },
  });
  await harness.drive(callOffHaMaintenance('pve2', 'cancel', harness.context));
  const { temporaryChanges, warnings } = harness.context.state();
  assert.deepEqual(temporaryChanges, [maintenance]);
  assert.match(warnings.at(-1)?.headline ?? '', /^cannot withdraw the request for HA maintenance.* off pve2 .*no quorum/);
});

const drain = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' } as const;
const pauseWith = (code: 'asked' | 'check.blocked') => new PauseError(code, { headline: 'h', evidence: 'e', advice: 'a' });

for (const [what, error, drainStatus, isWithdrawn] of [
  ['an operator pauses before the drain', pauseWith('asked'), 'waiting', true],
  ['an operator pauses during the drain', pauseWith('asked'), 'in-flight', false],
  ['an operator pauses a turn without a drain', pauseWith('asked'), undefined, false],
  ['a check pauses the run', pauseWith('check.blocked'), 'waiting', false],
  ['the error is no pause', Object.assign(new Error('e'), { code: 'asked' }), 'waiting', false],
] as const)
  test(`${isWithdrawn ? 'withdraws' : 'leaves'} an unread request if ${what}`, async () => {
    const harness = await EngineHarness.fromScenario(haVm);
    await harness.recordChanges(maintenance);
    if (drainStatus === 'waiting') await harness.record({ type: 'steps.planned', wave: 'before:pve2', steps: [drain] });
    if (drainStatus === 'in-flight') await harness.startStep(drain);
    await harness.drive(callOffHaMaintenanceBeforeDrain(error, 'pve2', harness.context));
    assert.deepEqual(listRequests(harness), isWithdrawn ? ['disable pve2'] : []);
  });

test('does not end maintenance after a request to pause, or on a node that has failed its checks', async () => {
  const harness = await EngineHarness.fromScenario(haVm);
  await enableByHand(harness);
  await harness.advance(30_000);
  await harness.drive(harness.request('pause'));
  await assert.rejects(disable(harness), { code: 'asked' });
  await harness.record({ type: 'run.paused', step: 'pve/pve2/rejoin', code: 'rejoin.deadline', headline: '', evidence: '', advice: '' });
  await assert.rejects(disable(harness), { code: 'rejoin.deadline' });
  assert.deepEqual(listRequests(harness), []);
});

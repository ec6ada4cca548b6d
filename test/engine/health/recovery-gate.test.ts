import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../../sim/faults/restart-damage.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import {
  hasGuestRecovered,
  listUnrecoveredGuests,
  recordGuestHealthBaselines,
  recordMigratedGuestBaselines,
  recordNodeBaseline,
  verifyEarlierTurnsOrPause,
  waitForRecovery,
  waitForRestartedGuestsOrPause,
} from '../../../src/engine/health/recovery-gate.ts';
import type { NodePatchStage, RecoveryProbeTarget } from '../../../src/engine/context/runtime.ts';
import { UnreadableStateError, unwrapQueryResultOrThrow } from '../../../src/engine/errors/transient-errors.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { GuestHealthBaseline } from '../../../src/model/health/health.ts';
import { PauseError } from '../../../src/model/run/pause.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { listPassingServiceChecks } from '../../../src/stages/os-patching/health/service-probes.ts';
import { EngineHarness } from '../harness.ts';
import { summarizeWorkloads, webServerWorkloads } from '../../builders/workloads.ts';
import { withPlainText } from '../../support/plain-text.ts';

const address = '10.99.7.20';
const withAgent: GuestSpec = { on: 'pve2', config: { agent: '1' }, inside: {} };
const guests = {
  110: { name: 'plain', on: 'pve2' },
  120: { ...withAgent, name: 'shop', inside: { address, services: ['nginx.service'] } },
  121: { ...withAgent, name: 'cache' },
};
const shop: GuestHealthBaseline = { vmid: 120, kind: 'qemu', title: 'vm 120 (shop)', probes: ['guest-agent'] };
const cache: GuestHealthBaseline = { ...shop, vmid: 121, title: 'vm 121 (cache)' };
const shopCard = { agentAddresses: [{ link: 'eth0', mac: 'bc:24:11:00:00:78', address }] };
const cacheCard = { agentAddresses: [{ link: 'eth0', mac: 'bc:24:11:00:00:79', address: '10.98.0.121' }] };
const system = { booted: true, failedUnits: [], resolvedName: 'deb.debian.org', mounts: ['/'] } as const;
const checkingShop = { guests: { patch: { 120: { name: 'shop', checks: ['tcp://:80'] } } } };

const probed = (turn: string, ...baselines: readonly GuestHealthBaseline[]): RunEvent => ({
  type: 'guests.probed',
  turn,
  guests: baselines,
});
const countPings = ({ commands }: EngineHarness): number => commands.filter((command) => command.endsWith(' ping')).length;

function createRun(config: object = {}): Promise<EngineHarness> {
  return EngineHarness.create({ world: { ...threeNodeWorld, guests }, config });
}

function recordBaselines({ context }: EngineHarness, ...vmids: readonly number[]): Promise<void> {
  const selected = unwrapQueryResultOrThrow(context.getClusterState().guests).filter(({ vmid }) => vmids.includes(vmid));
  return recordGuestHealthBaselines('pve2', selected, context);
}

function missPings({ faults }: EngineHarness, times: number): void {
  const stderr = "VM 120 qmp command 'guest-ping' failed - got timeout";
  faults.arm({ command: 'qm agent 120 ping', times, does: { kind: 'exits', exitCode: 255, stdout: '', stderr } });
}

async function acceptAsDown(harness: EngineHarness, ...guestsDown: readonly number[]): Promise<void> {
  await harness.record({ type: 'run.paused', code: 'guest.unresponsive', headline: '', evidence: '', advice: '', guestsDown });
  await harness.resume();
}

test('records a baseline for each guest that can be probed, with one ping each', async () => {
  const harness = await createRun(checkingShop);
  await harness.drive(recordBaselines(harness, 110, 120, 121));
  assert.deepEqual(summarizeWorkloads(harness.events), [
    probed(
      'pve2',
      {
        ...shop,
        ...shopCard,
        probes: ['guest-agent', 'its shell', 'tcp://:80'],
        address,
        system: { ...system, workloads: webServerWorkloads },
      },
      { ...cache, ...cacheCard },
    ),
  ]);
  assert.equal(countPings(harness), 2);
  assert.ok(harness.elapsedMs < 5000);
});

test("keeps a guest's baseline after a resume, but takes a new one for another node's turn", async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', shop), probed('pve3', cache));
  harness.events.length = 0;
  await harness.drive(recordBaselines(harness, 120));
  await harness.drive(recordBaselines(harness, 120, 121));
  assert.deepEqual(harness.events, [probed('pve2', { ...cache, ...cacheCard })]);
});

for (const [misses, probes] of [
  [2, ['guest-agent', 'its shell', 'tcp://:80']],
  [3, ['its shell', 'tcp://:80']],
] as const)
  test(`a baseline ${misses === 2 ? 'includes' : 'omits'} an agent that misses ${misses} pings in a row`, async () => {
    const harness = await createRun(checkingShop);
    missPings(harness, misses);
    await harness.drive(recordBaselines(harness, 120));
    assert.deepEqual(summarizeWorkloads(harness.events), [
      probed('pve2', { ...shop, ...(misses === 2 ? shopCard : {}), probes, address, system: { ...system, workloads: webServerWorkloads } }),
    ]);
    assert.equal(countPings(harness), 3);
  });

for (const [isBaseline, passing] of [
  [true, ['tcp://:80']],
  [false, []],
] as const)
  test(`a machine's failed check is ${isBaseline ? 'repeated for its baseline' : 'not repeated within one verification'}`, async () => {
    const harness = await createRun({ machines: { nas: { kind: 'linux', host: address, checks: ['tcp://:80', 'tcp://:81'] } } });
    harness.world.guest(120).hangs = true;
    harness.after(4000, () => (harness.world.guest(120).hangs = false));
    const step: MachineStep = { id: 'machines/nas/upgrade', kind: 'machines:upgrade', machine: 'nas', why: '', awaited: '' };
    const endpoints = { addresses: [address], ports: [] };
    assert.deepEqual(await harness.drive(listPassingServiceChecks(step, endpoints, isBaseline, harness.context)), passing);
  });

test('a request to pause ends the repeated probes, and leaves no incomplete baseline', async () => {
  const harness = await createRun(checkingShop);
  missPings(harness, 2);
  await harness.drive(harness.request('pause'));
  const { code, reason } = await harness.driveToPause(recordBaselines(harness, 120));
  assert.deepEqual([code, reason.evidence], ['asked', 'the run was waiting for a health probe to pass: guest-agent']);
  assert.deepEqual(harness.events, []);
});

test("pauses after two minutes if a guest's node cannot be asked for the baseline", async () => {
  const harness = await createRun();
  harness.faults.arm({ command: 'qm agent', times: Infinity, does: { kind: 'fails', as: 'unreachable', when: 'before' } });
  const { code, reason } = await harness.driveToPause(recordBaselines(harness, 120));
  assert.deepEqual([code, reason.headline], ['cluster.unready', 'vm 120 (shop) cannot be checked before its restart']);
  assert.equal(Math.floor(harness.elapsedMs / 60_000), 2);
});

test('waits for a slow guest, warns after two minutes, and probes the guests that are back only once a minute', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', shop, cache));
  harness.world.guest(120).hangs = true;
  harness.after(150_000, () => (harness.world.guest(120).hangs = false));
  const warningsAt = (ms: number) => new Promise((resolve) => harness.after(ms, () => resolve(harness.context.state().warnings.length)));
  const counts = Promise.all([warningsAt(115_000), warningsAt(145_000)]);
  await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.deepEqual([await counts, harness.context.state().warnings], [[0, 1], []]);
  assert.equal(harness.listEvents('warned')[0]?.subject, 'pve2');
  assert.equal(harness.commands.filter((command) => command.includes('agent 121')).length, 3);
});

test('a guest that breaks while the run waits for another one has not recovered', async () => {
  const harness = await createRun({ deadlines: { rejoin: 5 } });
  await harness.record(probed('pve2', shop, cache));
  harness.world.guest(120).hangs = true;
  harness.after(30_000, () => (harness.world.guest(121).hangs = true));
  harness.after(150_000, () => (harness.world.guest(120).hangs = false));
  const { reason } = await harness.driveToPause(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.deepEqual(reason.guestsDown, [121]);
});

const silence = 'guest-agent does not answer (QEMU guest agent is not running)';

for (const [guestsDown, headline, evidence, it] of [
  [[120], 'vm 120 (shop) has not recovered from the restart for pve2', `vm 120 (shop): ${silence}`, 'it'],
  [
    [120, 121],
    'vm 120 (shop) and vm 121 (cache) have not recovered from the restart for pve2',
    `vm 120 (shop): ${silence}; vm 121 (cache): ${silence}`,
    'them',
  ],
] as const)
  test(`pauses at deadlines.rejoin because ${headline}`, async () => {
    const harness = await createRun({ deadlines: { rejoin: 3 } });
    await harness.record(probed('pve2', shop, cache));
    for (const vmid of guestsDown) harness.world.guest(vmid).hangs = true;
    const { code, reason } = await harness.driveToPause(waitForRestartedGuestsOrPause('pve2', harness.context));
    const advice = `repair ${it}, then: proxroll resume (the run does not wait for ${it} again)`;
    assert.deepEqual(withPlainText([code, reason]), ['guest.unresponsive', { headline, evidence, advice, guestsDown }]);
    assert.equal(Math.floor(harness.elapsedMs / 60_000), 3);
    assert.equal(harness.listEvents('warned')[0]?.headline, `waiting up to 3 min for restarted guests: ${evidence}`);
  });

test('a request to pause ends the wait for a guest, without accepting it as down', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', shop));
  harness.world.guest(120).hangs = true;
  await harness.drive(harness.request('pause'));
  assert.equal((await harness.driveToPause(waitForRestartedGuestsOrPause('pve2', harness.context))).code, 'asked');
});

const shopDone = { type: 'node.done', machine: shop.title, packages: 0, rebooted: false, left: [] } as const;
const exemptions: readonly [why: string, pings: number, prepare: (harness: EngineHarness) => Promise<unknown>, stopped?: number[]][] = [
  ['is meant to be stopped', 0, () => Promise.resolve(), [120]],
  ['was accepted as down', 0, (harness) => acceptAsDown(harness, 120)],
  ['has failed its own update', 0, (harness) => harness.record({ ...shopDone, failed: true })],
  ['has been updated', 1, (harness) => harness.record(shopDone)],
];
for (const [why, pings, prepare, stopped] of exemptions)
  test(`${pings === 0 ? 'does not wait' : 'waits'} for a guest that ${why}`, async () => {
    const harness = await createRun();
    await harness.record(probed('pve2', shop));
    await prepare(harness);
    await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context, stopped));
    assert.equal(countPings(harness), pings);
  });

test('does not look for a guest that passed no probe before', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', { ...shop, probes: [] }));
  await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.deepEqual(harness.commands, []);
});

test('a guest that was accepted as down has recovered only if it passes its own probes', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', cache, shop));
  await acceptAsDown(harness, 110, 120, 121);
  harness.world.guest(120).hangs = true;
  const verdicts = await harness.drive(Promise.all([110, 120, 121].map((vmid) => hasGuestRecovered(vmid, harness.context))));
  assert.deepEqual(verdicts, [false, false, true]);
});

test('any other guest has recovered unless the run has yet to start it', async () => {
  const harness = await createRun();
  await harness.record({
    type: 'change.made',
    change: { kind: 'guest-stopped', vmid: 120, guest: 'qemu', title: shop.title, home: 'pve2' },
  });
  assert.deepEqual(await harness.drive(Promise.all([120, 121].map((vmid) => hasGuestRecovered(vmid, harness.context)))), [false, true]);
});

test('a probe that cannot be run is a problem, and a bug in it is not hidden', async () => {
  const harness = await createRun();
  const failWith = (error: Error) => {
    const target: RecoveryProbeTarget = { subject: 'nas', expected: [], probe: () => Promise.reject(error) };
    return harness.drive(waitForRecovery([target], { purpose: 'report', timeoutMs: 0 }, harness.context));
  };
  const problems = [{ subject: 'nas', problem: 'it could not be checked (no route)' }];
  assert.deepEqual(await failWith(new UnreadableStateError('no route')), problems);
  assert.deepEqual(await failWith(new PauseError('cluster.unready', { headline: '', evidence: 'no route', advice: '' })), problems);
  await assert.rejects(failWith(new TypeError('a bug')), TypeError);
});

test('probes four machines at a time', async () => {
  const harness = await createRun();
  const target: RecoveryProbeTarget = { subject: 'nas', expected: [], probe: () => harness.clock.sleep(1000).then(() => []) };
  const targets = Array.from({ length: 12 }, () => target);
  await harness.drive(waitForRecovery(targets, { purpose: 'report', timeoutMs: 0 }, harness.context));
  assert.equal(harness.elapsedMs, 3000);
});

const entered: GuestHealthBaseline = { ...shop, probes: ['its shell'], system };

async function createRunWithDamagedShop(): Promise<EngineHarness> {
  const harness = await createRun(checkingShop);
  await harness.record(probed('pve2', entered, cache));
  damageByKind.service.set(harness.world.guest(120), harness.world, true);
  return harness;
}

test('damage from an earlier turn pauses the run before the next node', async () => {
  const harness = await createRunWithDamagedShop();
  const { code, reason } = await harness.driveToPause(verifyEarlierTurnsOrPause('pve3', harness.context));
  assert.deepEqual(
    [code, reason.headline, reason.evidence, reason.guestsDown],
    [
      'guest.unresponsive',
      'vm 120 (shop) no longer works as before the run, so pve3 was not started',
      'vm 120 (shop): sync-data.service has failed',
      [120],
    ],
  );
});

test('says whether it had to wait before the next node, because the checks are then stale', async () => {
  const harness = await createRunWithDamagedShop();
  harness.after(30_000, () => damageByKind.service.set(harness.world.guest(120), harness.world, false));
  assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', harness.context)), true);
  assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', harness.context)), false);
});

const shopStopped = { kind: 'guest-stopped', vmid: 120, guest: 'qemu', title: shop.title, home: 'pve2' } as const;
const excuses: readonly [why: string, prepare: (harness: EngineHarness) => Promise<unknown>][] = [
  ['was accepted as down', (harness) => acceptAsDown(harness, 120)],
  ['the run has yet to start', (harness) => harness.record({ type: 'change.made', change: shopStopped })],
  [
    'has yet to be verified by its own update',
    (harness) => harness.record({ type: 'steps.planned', wave: `turn:${shop.title}`, steps: [] }),
  ],
  [
    'somebody has stopped',
    (harness) => {
      harness.world.guests.halt(harness.world.guest(120), 'operator');
      return harness.drive(harness.clock.sleep(30_000).then(harness.context.refreshClusterState));
    },
  ],
];
for (const [why, prepare] of excuses)
  test(`the next node does not wait for a guest that ${why}`, async () => {
    const harness = await createRunWithDamagedShop();
    await prepare(harness);
    assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', harness.context)), false);
  });

test('a storage that a node serves is recorded once, and holds up the next node until the run is resumed', async () => {
  const harness = await EngineHarness.create({ world: { ...threeNodeWorld, storages: { nightly: { type: 'pbs', server: 'pve2.lan' } } } });
  const { context, world } = harness;
  for (const name of ['pve3', 'pve2', 'pve2']) await harness.drive(recordNodeBaseline({ name, addresses: [] }, context));
  const storages = ['pve1', 'pve2', 'pve3'].map((node) => ({ name: 'nightly', node }));
  assert.deepEqual(harness.events, [{ type: 'guests.probed', turn: 'pve2', guests: [], served: { storages } }]);
  assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', context)), false);
  world.node('pve1').missingStorages.add('nightly');
  const { code, reason } = await harness.driveToPause(verifyEarlierTurnsOrPause('pve3', context));
  assert.deepEqual(
    [reason.evidence, reason.unhealthyNodes, reason.guestsDown],
    ['pve2: storage nightly is not active on pve1', ['pve2'], []],
  );
  await harness.record({ type: 'run.paused', code, ...reason });
  await harness.resume();
  assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', harness.context)), false);
});

test('each node that serves a storage gets its own baseline', async () => {
  const harness = await EngineHarness.create({
    world: { ...threeNodeWorld, storages: { nightly: { type: 'pbs', server: 'pve2.lan' }, weekly: { type: 'pbs', server: 'pve3.lan' } } },
  });
  for (const name of ['pve2', 'pve3']) await harness.drive(recordNodeBaseline({ name, addresses: [] }, harness.context));
  assert.deepEqual(
    harness.listEvents('guests.probed').map(({ turn }) => turn),
    ['pve2', 'pve3'],
  );
});

function recordMigratedBaselines({ context }: EngineHarness): Promise<void> {
  return recordMigratedGuestBaselines('pve2', unwrapQueryResultOrThrow(context.getClusterState().guests), context);
}

test('of the VMs that migrate live, only those with checks get a baseline, and only once', async () => {
  const harness = await createRun({ guests: { patch: { ...checkingShop.guests.patch, 121: 'cache' } } });
  await harness.drive(recordMigratedBaselines(harness));
  await harness.drive(recordMigratedBaselines(harness));
  assert.deepEqual(summarizeWorkloads(harness.events), [
    probed('pve2', {
      ...shop,
      probes: ['guest-agent', 'its shell', 'tcp://:80'],
      address,
      system: { ...system, workloads: webServerWorkloads },
      ...shopCard,
      isMigratedLive: true,
    }),
  ]);
});

test('a VM that migrates live is not probed with the checks of an earlier guest with its VMID', async () => {
  const harness = await createRun({ guests: { patch: { 120: { name: 'wiki', checks: ['tcp://:80'] } } } });
  await harness.drive(recordMigratedBaselines(harness));
  assert.deepEqual([harness.events, harness.commands], [[], []]);
});

test("does not wait for the guests of another node's turn", async () => {
  const harness = await createRun();
  await harness.record(probed('pve3', shop));
  await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.deepEqual([harness.commands, harness.elapsedMs], [[], 5]);
});

test('trusts the vote of the quorum device only once corosync would have noticed its loss', async () => {
  const discover: NodePatchStage['discover'] = async (runtime) => ({
    ...(await patchRunStages.nodes.discover(runtime)),
    voteLossDelayMs: 60_000,
  });
  const harness = await EngineHarness.create({ world: { ...threeNodeWorld, guests, quorum: { qdevice: {} } }, nodes: { discover } });
  await harness.record(probed('pve2', { ...shop, qdeviceNodes: ['pve1'] }, cache));
  harness.after(59_000, () => harness.commands.push('59 s have passed'));
  await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.equal(harness.commands[0], '59 s have passed');
  assert.equal(Math.floor(harness.elapsedMs / 10_000), 6);
});

test('names all the guests that no longer work before the next node', async () => {
  const harness = await createRun({ deadlines: { rejoin: 1 } });
  await harness.record(probed('pve2', shop, cache));
  for (const vmid of [120, 121]) harness.world.guest(vmid).hangs = true;
  const { reason } = await harness.driveToPause(verifyEarlierTurnsOrPause('pve3', harness.context));
  assert.equal(reason.headline, 'vm 120 (shop) and vm 121 (cache) no longer work as before the run, so pve3 was not started');
});

test('a guest that resolves no names does not hold up the run while a stopped guest may be its name server', async () => {
  const harness = await createRun(checkingShop);
  await harness.record(probed('pve2', entered), { type: 'change.made', change: { ...shopStopped, vmid: 121, title: cache.title } });
  damageByKind.resolver.set(harness.world.guest(120), harness.world, true);
  await harness.drive(waitForRestartedGuestsOrPause('pve2', harness.context));
  assert.equal(await harness.drive(verifyEarlierTurnsOrPause('pve3', harness.context)), false);
  await acceptAsDown(harness, 120);
  assert.equal(await harness.drive(hasGuestRecovered(120, harness.context)), true);
});

test('a guest without probes that was accepted as down has recovered only if it serves its storages again', async () => {
  const harness = await EngineHarness.create({
    world: { ...threeNodeWorld, guests, storages: { nightly: { type: 'pbs', server: address } } },
  });
  const storages = [{ name: 'nightly', node: 'pve1' }];
  await harness.record(
    { type: 'guests.probed', turn: 'pve3', guests: [], served: { storages } },
    probed('pve2', { ...shop, probes: [], storages }, { ...cache, probes: [] }),
  );
  await acceptAsDown(harness, 120, 121);
  assert.deepEqual(await harness.drive(Promise.all([120, 121].map((vmid) => hasGuestRecovered(vmid, harness.context)))), [true, false]);
  harness.world.node('pve1').missingStorages.add('nightly');
  assert.equal(await harness.drive(hasGuestRecovered(120, harness.context)), false);
});

test('a machine that has recovered is not among the problems', async () => {
  const harness = await createRun();
  const target: RecoveryProbeTarget = { subject: 'nas', expected: [], probe: () => Promise.resolve([]) };
  assert.deepEqual(await harness.drive(waitForRecovery([target], { purpose: 'report', timeoutMs: 0 }, harness.context)), []);
});

test('reports a guest that has failed to start without waiting for it', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', shop, cache));
  harness.world.guest(120).hangs = true;
  const { reason } = await harness.driveToPause(waitForRestartedGuestsOrPause('pve2', harness.context, [], [120]));
  assert.deepEqual([reason.guestsDown, countPings(harness)], [[120], 2]);
});

test('a guest for which an earlier release paused after the last node is not waited for again', async () => {
  const harness = await createRun();
  await harness.record(probed('pve2', shop, cache));
  harness.world.guest(120).hangs = true;
  await acceptAsDown(harness, 120);
  assert.deepEqual(await harness.drive(listUnrecoveredGuests('pve2', harness.context, [])), []);
});

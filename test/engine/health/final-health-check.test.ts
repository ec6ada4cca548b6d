import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../../sim/faults/restart-damage.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { MachinePatchStage, NodePatchStage } from '../../../src/engine/context/runtime.ts';
import { checkFinalHealth, checkHealthAfterCancellation } from '../../../src/engine/health/final-health-check.ts';
import type { PostRunGuestCheck } from '../../../src/model/guests/final-guest-state.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { GuestHealthBaseline, HealthProblem } from '../../../src/model/health/health.ts';
import { serializeWorkload } from '../../../src/model/health/workload.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { buildReading, buildWorkload } from '../../builders/workloads.ts';
import { EngineHarness } from '../harness.ts';

const title = 'vm 120 (shop)';
const allWell: PostRunGuestCheck = { displacedGuests: [], oldQemu: [] };
const shopStopped: PostRunGuestCheck = { ...allWell, displacedGuests: [{ vmid: 120, title, planned: 'pve2', stopped: true, why: '' }] };

interface RunSetup {
  /** The state of the guests each time that it is read. The last one repeats. */
  readonly readings?: readonly (PostRunGuestCheck | undefined)[];
  /** How long a probe of a machine in the stage `lamps` takes. */
  readonly probeMs?: number;
  /** The lamps fail their probe until this time. */
  readonly darkForMs?: number;
  readonly nodes?: Partial<NodePatchStage>;
}

/** Creates a run on a cluster whose only guest has no agent and listens on port 80. */
async function createRun({ readings = [allWell], probeMs = 0, darkForMs = 0, nodes }: RunSetup = {}): Promise<EngineHarness> {
  const unchecked: MachinePatchStage = { name: 'unchecked', steps: {}, plan: () => Promise.resolve({ machines: [], skippedMachines: [] }) };
  const lamps: MachinePatchStage = {
    ...unchecked,
    name: 'lamps',
    recoveryTarget: ({ machine }) => ({
      subject: machine,
      expected: ['guest-agent'],
      probe: async () => {
        await harness.clock.sleep(probeMs);
        return [{ name: 'guest-agent', ...(harness.elapsedMs < darkForMs ? { failure: 'it is dark' } : {}) }];
      },
    }),
  };
  const systems: MachinePatchStage = {
    ...unchecked,
    name: 'systems',
    getHealthBaseline: ({ machine }) => ({ title: machine, guest: { vmid: 120, kind: 'qemu' }, probes: ['tcp://:82'] }),
  };
  let reads = 0;
  const harness: EngineHarness = await EngineHarness.create({
    world: {
      ...threeNodeWorld,
      guests: { 120: { name: 'shop', on: 'pve2', inside: { address: '10.99.7.20', services: ['nginx.service'] } } },
    },
    later: [unchecked, lamps, systems],
    nodes: { readFinalGuestState: () => Promise.resolve(readings[Math.min(reads++, readings.length - 1)]), ...nodes },
  });
  return harness;
}

function planned(...machines: readonly (readonly [stage: string, node: string])[]): RunEvent {
  return {
    type: 'plan.made',
    plan: buildTestPlan({ machines: machines.map(([stage, node]) => buildTestMachinePlan({ stage, machine: node })) }),
  };
}

function done(node: string, more: { readonly failed?: true } = {}): RunEvent {
  return { type: 'node.done', machine: node, packages: 1, rebooted: false, left: [], ...more };
}

function probed(...probes: readonly string[]): RunEvent {
  return { type: 'guests.probed', turn: 'pve2', guests: [{ vmid: 120, kind: 'qemu', title, probes, address: '10.99.7.20' }] };
}

async function listUnhealthy(harness: EngineHarness): Promise<readonly string[]> {
  const { unhealthy } = await harness.drive(checkFinalHealth(harness.context));
  return unhealthy.map(({ subject, problem }) => `${subject}: ${problem}`);
}

test('finds nothing wrong with a run that changed nothing', async () => {
  const harness = await createRun({ readings: [undefined] });
  assert.deepEqual(await harness.drive(checkFinalHealth(harness.context)), { after: undefined, unhealthy: [] });
});

test('probes only the machines that were patched successfully, for three minutes', async () => {
  const harness = await createRun({ readings: [undefined], darkForMs: Infinity });
  await harness.record(
    planned(['lamps', 'hall'], ['lamps', 'attic'], ['lamps', 'cellar'], ['unchecked', 'switch'], ['removed', 'bell']),
    ...[done('hall'), done('attic', { failed: true }), done('switch'), done('bell')],
  );
  const unresponsive = [{ subject: 'hall', problem: 'guest-agent does not answer (it is dark)' }];
  assert.deepEqual(await harness.drive(checkFinalHealth(harness.context)), {
    after: { ...allWell, unresponsive },
    unhealthy: unresponsive,
  });
  assert.equal(Math.floor(harness.elapsedMs / 60_000), 3);
});

test('tolerates a brief outage', async () => {
  const harness = await createRun({ darkForMs: 120_000 });
  await harness.record(planned(['lamps', 'hall']), done('hall'));
  assert.deepEqual(await listUnhealthy(harness), []);
  const [notice] = harness.context.state().warnings;
  assert.deepEqual([notice?.subject, notice?.isWait], ['cluster', true]);
  assert.match(notice?.headline ?? '', /^waiting up to 3 min for .*hall: guest-agent does not answer/);
});

test('still reports an unhealthy machine if the process is stopped during the wait', async () => {
  const harness = await createRun({ darkForMs: Infinity });
  await harness.record(planned(['lamps', 'hall']), done('hall'));
  harness.after(20_000, () => harness.stop());
  assert.deepEqual(await listUnhealthy(harness), ['hall: guest-agent does not answer (it is dark)']);
});

for (const [probeMs, unhealthy] of [
  [15_000, []],
  [15_001, [`${title}: it is stopped or shutting down`]],
] as const)
  test(`${unhealthy.length === 0 ? 'does not read' : 'reads'} the guests again after probes of ${probeMs} ms`, async () => {
    const harness = await createRun({ readings: [allWell, shopStopped], probeMs });
    await harness.record(planned(['lamps', 'hall']), done('hall'));
    assert.deepEqual(await listUnhealthy(harness), unhealthy);
  });

test('reports a stopped guest once, without waiting for its probes', async () => {
  const harness = await createRun({ readings: [shopStopped] });
  await harness.record(probed('guest-agent'));
  assert.deepEqual(await listUnhealthy(harness), [`${title}: it is stopped or shutting down`]);
  assert.deepEqual(harness.commands, []);
});

test('holds a guest to the probes that it passed before its first restart', async () => {
  const harness = await createRun();
  await harness.record(probed('tcp://:80', 'guest-agent'), probed('tcp://:80'));
  assert.deepEqual(await listUnhealthy(harness), [`${title}: guest-agent does not answer (No QEMU guest agent configured)`]);
});

test('reports a guest that was both restarted and patched once, with what it has lost since either', async () => {
  const harness = await createRun();
  await harness.record(probed('tcp://:81'), planned(['systems', title]), done(title));
  const refused = (port: number) => `tcp://:${port} does not answer (10.99.7.20 port ${port}: connect ECONNREFUSED 10.99.7.20:${port})`;
  assert.deepEqual(await listUnhealthy(harness), [`${title}: ${refused(82)}; ${refused(81)}`]);
});

const oops = (subject: string): HealthProblem => ({ subject, problem: 'its kernel has logged an oops' });

/** Gives these answers in turn, and finds nothing afterwards. */
function answerInTurn(...answers: (readonly HealthProblem[])[]): () => Promise<readonly HealthProblem[]> {
  return () => Promise.resolve(answers.shift() ?? []);
}

test('reports the patched nodes that got worse', async () => {
  const lostOsd: HealthProblem = { subject: 'pve3', problem: 'osd.2 is down' };
  const harness = await createRun({ nodes: { listFinalNodeProblems: answerInTurn([oops('pve2'), lostOsd]) } });
  assert.deepEqual(await listUnhealthy(harness), ['pve2: its kernel has logged an oops', 'pve3: osd.2 is down']);
});

for (const [probeMs, unhealthy] of [
  [15_000, []],
  [15_001, ['pve2: its kernel has logged an oops']],
] as const)
  test(`${unhealthy.length === 0 ? 'does not read' : 'reads'} clean kernel logs again after probes of ${probeMs} ms`, async () => {
    const harness = await createRun({
      probeMs,
      nodes: { listFinalNodeProblems: answerInTurn([], [oops('pve2')]) },
    });
    await harness.record(planned(['lamps', 'hall']), done('hall'));
    assert.deepEqual(await listUnhealthy(harness), unhealthy);
  });

test('reports a node that does not answer once, whatever else is wrong with it', async () => {
  const harness = await createRun({
    readings: [{ ...shopStopped, unreachableNodes: [{ node: 'pve3', why: 'no route' }] }],
    nodes: { listFinalNodeProblems: () => Promise.resolve([oops('pve2'), oops('pve3')]) },
  });
  assert.deepEqual(await listUnhealthy(harness), [
    'pve3: it does not answer',
    `${title}: it is stopped or shutting down`,
    'pve2: its kernel has logged an oops',
  ]);
});

const stopped = (vmid: number, name: string): RunEvent => ({
  type: 'change.made',
  change: { kind: 'guest-stopped', vmid, guest: 'qemu', title: name, home: 'pve2' },
});

async function listUnhealthyAfterCancellation(harness: EngineHarness): Promise<readonly string[]> {
  const problems = await harness.drive(checkHealthAfterCancellation(harness.context));
  return problems.map(({ subject, problem }) => `${subject}: ${problem}`);
}

test('a cancelled run probes a restarted guest for three minutes, and then reports it', async () => {
  const harness = await createRun();
  await harness.record(probed('guest-agent'));
  await harness.drive(harness.request('cancel'));
  assert.deepEqual(await listUnhealthyAfterCancellation(harness), [
    `${title}: guest-agent does not answer (No QEMU guest agent configured)`,
  ]);
  assert.equal(Math.floor(harness.elapsedMs / 60_000), 3);
});

const exemptions: readonly [why: string, event: RunEvent][] = [
  ['it has left stopped', stopped(120, title)],
  ['was in the middle of its own update', { type: 'steps.planned', wave: `turn:${title}`, steps: [] }],
];
for (const [why, event] of exemptions)
  test(`a cancelled run does not probe a guest that ${why}`, async () => {
    const harness = await createRun();
    await harness.record(probed('guest-agent'), event);
    assert.deepEqual([await listUnhealthyAfterCancellation(harness), harness.commands], [[], []]);
  });

test('a cancelled run reports a storage that a node no longer serves, even if the process is stopped', async () => {
  const harness = await EngineHarness.create({ world: { ...threeNodeWorld, storages: { nightly: { type: 'pbs', server: 'pve2.lan' } } } });
  await harness.record({ type: 'guests.probed', turn: 'pve2', guests: [], served: { storages: [{ name: 'nightly', node: 'pve1' }] } });
  harness.world.node('pve1').missingStorages.add('nightly');
  harness.stop();
  assert.deepEqual(await listUnhealthyAfterCancellation(harness), ['pve2: storage nightly is not active on pve1']);
});

for (const [run, list] of [
  ['finished', listUnhealthy],
  ['cancelled', listUnhealthyAfterCancellation],
] as const)
  test(`a ${run} run reports a guest that resolves no names, even if a stopped name server may be the cause`, async () => {
    const harness = await EngineHarness.create({
      world: { ...threeNodeWorld, guests: { 120: { name: 'shop', on: 'pve2', config: { agent: '1' }, inside: {} } } },
      config: { guests: { patch: { 120: 'shop' } } },
      nodes: { readFinalGuestState: () => Promise.resolve(allWell) },
    });
    const shop: GuestHealthBaseline = { vmid: 120, kind: 'qemu', title, probes: ['its shell'], system: { resolvedName: 'deb.debian.org' } };
    await harness.record({ type: 'guests.probed', turn: 'pve2', guests: [shop] }, stopped(153, 'vm 153 (dns)'));
    damageByKind.resolver.set(harness.world.guest(120), harness.world, true);
    harness.stop();
    assert.equal((await list(harness)).at(-1), `${title}: it no longer resolves names such as deb.debian.org`);
  });

for (const [when, check] of [
  ['at the end of a run', checkFinalHealth],
  ['after a cancellation', checkHealthAfterCancellation],
] as const)
  test(`warns ${when} of a service that was started by hand and has not come back`, async () => {
    const harness = await createRun();
    const system = { mounts: [], workloads: [serializeWorkload(buildWorkload({ name: 'bot', startMode: 'manual' }))] };
    await harness.record({ type: 'guests.probed', turn: 'pve2', guests: [{ vmid: 120, kind: 'qemu', title, probes: [], system }] });
    harness.context.perRun.lastWorkloadReadings = new Map([[title, buildReading()]]);
    await harness.drive<unknown>(check(harness.context));
    assert.deepEqual(
      harness.listEvents('warned').map(({ subject, headline }) => [subject, headline]),
      [[title, 'not everything came back after its restart: service bot is not running']],
    );
  });

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { HostRegistry } from '../../../src/engine/context/host-registry.ts';
import { createRunContext, getLocalShell, getStepElapsedMs, type RunContext } from '../../../src/engine/context/run-context.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import { SimHttp } from '../../../sim/runtime/http.ts';
import { createSimNet } from '../../../sim/runtime/net.ts';
import { createSimShell } from '../../../sim/runtime/shell.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { createTestWorld } from '../../sim/test-world.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import { buildNodeStep, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const arrived: RunEvent = { type: 'guest.arrived', vmid: 101, title: 'vm 101', on: 'pve1', tookMs: 1 };
const leaving: RunEvent = {
  type: 'guest.leaving',
  vmid: 101,
  kind: 'qemu',
  title: 'vm 101',
  from: 'pve1',
  to: 'pve2',
  how: 'live-migration',
};

/** Prefetches the cluster state, calls `act`, refreshes the state, and returns how many discoveries that took. */
async function countDiscoveriesAfter(act: (context: RunContext, sleep: (ms: number) => Promise<void>) => Promise<void>): Promise<number> {
  const { world, clock } = createTestWorld(threeNodeWorld);
  const store = new SimDisk(clock).open();
  const ports = {
    shell: createSimShell(world, { ownNode: 'pve1' }),
    http: new SimHttp(clock),
    net: createSimNet(world),
    clock,
    random: world.random,
    store,
  };
  const runtime = { ports, config: configSchema.parse({}), version: 'test', stages: patchRunStages };
  let discoveries = 0;
  const discover = () => (discoveries++, patchRunStages.nodes.discover(runtime));
  const run = async (): Promise<void> => {
    const first = await discover();
    const began = {
      type: 'run.began',
      run: '20260301-0400-0a84',
      node: 'pve1',
      bootId: 'b1',
      version: 'test',
      cluster: 'prod',
      only: [],
    } as const;
    const journal = await Journal.begin(store, clock, began);
    const context = createRunContext(runtime, journal, new HostRegistry('pve1'), new AbortController().signal, first, discover);
    context.prefetchClusterState();
    await act(context, (ms) => clock.sleep(ms));
    assert.equal(await context.refreshClusterState(), context.getClusterState());
  };
  await clock.drive(run());
  return discoveries - 1;
}

test('uses a prefetched cluster state, even after a guest has arrived', async () => {
  assert.equal(await countDiscoveriesAfter(() => Promise.resolve()), 1);
  assert.equal(await countDiscoveriesAfter((context) => context.record(arrived)), 1);
});

test('discards a prefetched cluster state when the run starts something or too much time passes', async () => {
  assert.equal(await countDiscoveriesAfter((context) => context.record(leaving)), 2);
  assert.equal(await countDiscoveriesAfter((_context, sleep) => sleep(5000)), 2);
});

test('uses a prefetched cluster state only once', async () =>
  assert.equal(await countDiscoveriesAfter((context) => context.refreshClusterState().then(() => undefined)), 2));

const confirmations: readonly RunEvent[] = [
  { type: 'guests.probed', turn: 'pve1', guests: [] },
  { type: 'ha.moved', vmid: 101, kind: 'qemu', title: 'vm 101', turn: 'pve1', from: 'pve1', to: 'pve2' },
  { type: 'change.reverted', change: { kind: 'noout', node: 'pve1' } },
  { type: 'node.done', machine: 'pve1', packages: 1, rebooted: false, left: [] },
  { type: 'ceph.done', node: 'pve1', restarted: 1, left: [] },
];

test('keeps a prefetched cluster state while the run only journals what has happened', async () => {
  const count = await countDiscoveriesAfter(async (context) => {
    for (const event of confirmations) await context.record(event);
  });
  assert.equal(count, 1);
});

test("keeps the plan's choice to shut a guest down after a refresh and a resume, although it could migrate by now", async () => {
  const harness = await EngineHarness.create({ config: { guests: { policy: { 102: 'migrate-or-shutdown' } } } });
  assert.deepEqual(harness.context.getClusterState().shutdownFallbacks, {});
  const guests = [
    { vmid: 102, title: 'vm 102', method: 'shutdown', policy: 'migrate-or-shutdown', cannotMove: 'it has no target' },
  ] as const;
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ nodePlans: [buildTestNodePlan({ guests })] }) });
  const listShutdowns = (): readonly string[] => Object.keys(harness.context.getClusterState().shutdownFallbacks ?? {});
  await harness.drive(harness.context.refreshClusterState());
  assert.deepEqual(listShutdowns(), ['102']);
  await harness.resume();
  assert.deepEqual(listShutdowns(), ['102']);
});

test('counts the age of the cluster state from when reading began', async () => {
  const harness = await EngineHarness.create();
  const { context, clock } = harness;
  await harness.advance(60_000);
  assert.equal(context.getClusterStateAgeMs(), clock.now() - context.getClusterState().takenAtMs);
  const beganMs = clock.elapsed();
  const { guests } = await harness.drive(context.refreshClusterState());
  assert.equal(context.getClusterStateAgeMs(), clock.elapsed() - beganMs);
  assert.deepEqual(
    valueOrDefault(guests, []).map(({ vmid }) => vmid),
    [101, 102, 103],
  );
});

const drain = buildNodeStep('drain', { id: 'pve2/drain', machine: 'pve2', why: '' });
const upgrade = buildNodeStep('upgrade', { id: 'pve2/upgrade', machine: 'pve2', why: '' });
const actions: readonly (readonly [when: string, act: (harness: EngineHarness) => Promise<void>, isOutdated: boolean])[] = [
  ['a guest leaves', (harness) => harness.record(leaving), true],
  ['a guest has arrived', (harness) => harness.record(arrived), true],
  ['a drain has ended', (harness) => harness.finishStep(drain), true],
  ['a drain has only started', (harness) => harness.startStep(drain), false],
  ['an upgrade has ended', (harness) => harness.finishStep(upgrade), false],
];
for (const [when, act, isOutdated] of actions)
  test(`the cluster state is ${isOutdated ? 'outdated' : 'still usable'} when ${when}`, async () => {
    const harness = await EngineHarness.create();
    await act(harness);
    assert.equal(harness.context.getClusterStateAgeMs() === Infinity, isOutdated);
  });

test('an active run reads a cancellation as a request to stop', async () => {
  const harness = await EngineHarness.create();
  await harness.drive(harness.request('pause'));
  assert.equal(await harness.context.readControlRequest(), 'pause');
  await harness.drive(harness.request('cancel'));
  assert.equal(await harness.context.readControlRequest(), 'stop');
});

test('reaches each node at the address in the latest cluster state', async () => {
  const harness = await EngineHarness.create();
  const { context, world } = harness;
  assert.deepEqual([getLocalShell(context).host.own, context.hosts.get('pve2').address], [true, world.node('pve2').address]);
  Object.assign(world.node('pve2'), { address: '192.0.2.77' });
  await harness.drive(context.refreshClusterState());
  assert.equal(context.hosts.get('pve2').address, '192.0.2.77');
});

test('measures the time of a step only while it runs', async () => {
  const harness = await EngineHarness.create();
  assert.equal(getStepElapsedMs(drain, harness.context), 0);
  await harness.finishStep(drain);
  await harness.startStep(upgrade);
  await harness.advance(60_000);
  assert.deepEqual(
    [drain, upgrade].map((step) => Math.round(getStepElapsedMs(step, harness.context) / 1000)),
    [0, 60],
  );
});

test('knows the HA errors with which the run was admitted', async () => {
  const harness = await EngineHarness.create();
  assert.equal(harness.context.getClusterState().earlierHaErrors, undefined);
  const general = { check: 'ha', severity: 'warning', subject: 'cluster', headline: '', evidence: '', advice: '' } as const;
  const ofGuest = { ...general, guests: ['vm 101'] };
  const findings = [general, { ...ofGuest, check: 'memory' }, { ...ofGuest, severity: 'info' }, { ...ofGuest, subject: 'vm:101' }] as const;
  await harness.record({ type: 'plan.made', plan: buildTestPlan(), findings });
  assert.deepEqual((await harness.drive(harness.context.refreshClusterState())).earlierHaErrors, ['vm:101']);
});

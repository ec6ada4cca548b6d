import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { HostRegistry } from '../../src/engine/host-registry.ts';
import { createRunContext, type RunContext } from '../../src/engine/run-context.ts';
import { Journal } from '../../src/engine/journal/journal.ts';
import { SimHttp } from '../../sim/runtime/http.ts';
import { createSimNet } from '../../sim/runtime/net.ts';
import { createSimShell } from '../../sim/runtime/shell.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { createTestWorld } from '../sim/test-world.ts';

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
  assert.equal(await countDiscoveriesAfter((_context, sleep) => sleep(6000)), 2);
});

test('uses a prefetched cluster state only once', async () =>
  assert.equal(await countDiscoveriesAfter((context) => context.refreshClusterState().then(() => undefined)), 2));

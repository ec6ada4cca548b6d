import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimHttp } from '../../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../../sim/runtime/net.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { createSimShell } from '../../sim/runtime/shell.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { World } from '../../sim/world/world.ts';
import { configSchema } from '../../src/config/schema.ts';
import { readInventory } from '../../src/engine/inventory/inventory-file.ts';
import type { RunExecutionResult } from '../../src/engine/run-execution/execute-run.ts';
import { createInventoryListener } from '../../src/inventory/run-listener.ts';
import { DiskFullError, type StateStore } from '../../src/ports/store.ts';
import { patchRunStages } from '../../src/stages/index.ts';

async function endRun(kind: RunExecutionResult['kind'], isUrgent: boolean, overrides: Partial<StateStore> = {}) {
  const clock = new VirtualClock({});
  const world = new World(threeNodeWorld, clock, new SeededRandom(1));
  const shell = createSimShell(world, { ownNode: 'pve1' });
  const store = new SimDisk(clock).open();
  const http = new SimHttp(world.timers, {}, createSimHttpRouter(world, 'pve1'));
  const ports = { shell, http, net: createSimNet(world), store: Object.assign(store, overrides), clock, random: world.random };
  const errors: unknown[] = [];
  const runtime = { ports, config: configSchema.parse({}), stages: patchRunStages, version: '1.2.3' };
  const listener = createInventoryListener(runtime, (error) => errors.push(error));
  listener.onEnd({ kind, state: { phase: kind } } as RunExecutionResult);
  await clock.drive(listener.flush(isUrgent), 3_600_000);
  const stored = await clock.drive(readInventory(store), 3_600_000);
  const isDeferred = (await clock.drive(store.read('inventory-due'), 3_600_000)) !== undefined;
  return { rows: stored.known ? stored.value.rows.length : 'none', errors: errors.map(String), isContacted: shell.calls > 0, isDeferred };
}

test('stores the inventory after a run has finished', async () => {
  assert.deepEqual(await endRun('finished', false), { rows: 6, errors: [], isContacted: true, isDeferred: false });
});

test('leaves the inventory to its own unit after a pause or a cancellation', async () => {
  for (const kind of ['paused', 'abandoned'] as const)
    assert.deepEqual(await endRun(kind, false), { rows: 'none', errors: [], isContacted: false, isDeferred: true });
});

test('runs no command if no run took place, or if the node is about to go down', async () => {
  const untouched = { rows: 'none', errors: [], isContacted: false, isDeferred: false };
  assert.deepEqual(await endRun('blocked', false), untouched);
  assert.deepEqual(await endRun('leaving', false), untouched);
  assert.deepEqual(await endRun('paused', true), untouched);
});

test('reports a full disk instead of failing', async () => {
  const { errors } = await endRun('finished', false, { write: () => Promise.reject(new DiskFullError('no space')) });
  assert.deepEqual(errors, ['DiskFullError: no space']);
});

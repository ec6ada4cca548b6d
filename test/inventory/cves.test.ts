import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyPackageInstall } from '../../sim/packages/apt.ts';
import { SimHttp } from '../../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../../sim/runtime/net.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { createSimShell } from '../../sim/runtime/shell.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import type { NodeSpec, PackageSpec } from '../../sim/world/spec.ts';
import { World } from '../../sim/world/world.ts';
import { configSchema } from '../../src/config/schema.ts';
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { collectInventory } from '../../src/inventory/refresh.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { discoverCluster } from '../../src/stages/pve/discovery/discover.ts';

const expat: PackageSpec = { name: 'libexpat1', from: '1', to: '2', source: 'expat', changelog: ['CVE-2026-1000'] };

function createCluster(pve2: NodeSpec) {
  const clock = new VirtualClock({});
  const world = new World({ ...threeNodeWorld, nodes: { pve1: {}, pve2, pve3: {} } }, clock, new SeededRandom(1));
  const store = new SimDisk(clock).open();
  const http = new SimHttp(world.timers, {}, createSimHttpRouter(world, 'pve1'));
  const ports = { shell: createSimShell(world, { ownNode: 'pve1' }), http, net: createSimNet(world), store, clock, random: world.random };
  const runtime = { ports, config: configSchema.parse({}), stages: patchRunStages, version: '1.2.3' };
  const refresh = async (fetchLists: boolean) => {
    const { inventory } = await collectInventory(runtime, await discoverCluster(runtime), { fetchLists });
    await writeInventory(store, inventory);
    const row = inventory.rows.find(({ name }) => name === 'pve2');
    assert.ok(row !== undefined);
    return {
      status: assessInventoryRow(row, clock.now()).status,
      updates: row.reading?.updates.map(
        ({ name, cves }) => `${name}: ${cves === undefined ? 'not read' : cves.known ? cves.value.join() : cves.why}`,
      ),
      fixes: row.cveFixes.map((fix) => `${fix.package} ${fix.state}`),
    };
  };
  const node = world.findNode('pve2');
  assert.ok(node !== undefined);
  return { world, node, refresh: (fetchLists: boolean) => clock.drive(refresh(fetchLists), 3_600_000) };
}

test('follows a fix from pending to installed to running', async () => {
  const { world, node, refresh } = createCluster({ pending: [expat] });
  assert.deepEqual(await refresh(true), { status: 'security-updates', updates: ['libexpat1: CVE-2026-1000'], fixes: ['expat pending'] });
  for (const pending of node.apt.pending) applyPackageInstall(world, node, pending);
  assert.deepEqual(await refresh(false), { status: 'restart-needed', updates: [], fixes: ['expat installed'] });
  node.apt.installedAtMs.clear();
  assert.deepEqual(await refresh(false), { status: 'up-to-date', updates: [], fixes: ['expat running'] });
});

test('downloads no changelog in a refresh that may not use the network', async () =>
  assert.deepEqual((await createCluster({ pending: [expat] }).refresh(false)).updates, ['libexpat1: not read']));

test('lists the fix of a package that is on hold', async () =>
  assert.deepEqual((await createCluster({ pending: [expat], held: ['libexpat1'] }).refresh(true)).fixes, ['expat pending']));

test('shows a huge changelog as unknown, and still reads the others', async () =>
  assert.deepEqual(
    (await createCluster({ pending: [{ name: 'jq', from: '1', to: '2', changelog: 'huge' }, expat] }).refresh(true)).updates,
    ['jq: the new changelog entries are too large to read (over 3 MiB)', 'libexpat1: CVE-2026-1000'],
  ));

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyPackageInstall } from '../../sim/packages/apt.ts';
import { readInventory, writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { collectInventory } from '../../src/inventory/refresh.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { formatMachineUpdates } from '../../src/report/updates/details.ts';
import { dayMs, KernelCluster } from '../stages/pve/kernel-cluster.ts';

const oldPin = { pinnedKernel: '6.14.11-4-pve', kernels: ['7.0.14-30-pve'] };

function assessPve2(cluster: KernelCluster) {
  return cluster.drive(async () => {
    const { runtime } = cluster;
    const { inventory } = await collectInventory(runtime, await runtime.stages.nodes.discover(runtime), { fetchLists: true });
    await writeInventory(runtime.ports.store, inventory);
    const stored = await readInventory(runtime.ports.store);
    const row = stored.known ? stored.value.rows.find(({ name }) => name === 'pve2') : undefined;
    assert.ok(row !== undefined);
    return assessInventoryRow(row, cluster.clock.now());
  });
}

test('a node that is pinned to an old kernel has its own status', async () => {
  assert.equal((await assessPve2(new KernelCluster({ pve2: oldPin }))).status, 'kernel-pinned');
});

test('a node that is pinned to its newest kernel is up to date', async () => {
  assert.equal((await assessPve2(new KernelCluster({ pve2: { pinnedKernel: '6.14.11-4-pve' } }))).status, 'up-to-date');
});

test('a pinned node is not told to restart for kernel fixes that it would not boot', async () => {
  const changelog = ['CVE-2026-1001'];
  const pending = [
    { name: 'proxmox-kernel-6.14', from: '6.14.11-4', to: '6.14.11-5', changelog },
    { name: 'proxmox-kernel-6.14.11-5-pve-signed', to: '6.14.11-5', changelog },
  ];
  const cluster = new KernelCluster({ pve2: { pinnedKernel: '6.14.11-4-pve', pending } });
  assert.equal((await assessPve2(cluster)).status, 'security-updates');
  const node = cluster.world.node('pve2');
  for (const update of [...node.apt.pending]) applyPackageInstall(cluster.world, node, update);
  const { status, needsRestart, row } = await assessPve2(cluster);
  assert.deepEqual([status, needsRestart, row.cveFixes.map(({ state }) => state)], ['kernel-pinned', false, ['installed']]);
});

test('the details, the plan and the check give the age of the pin', async () => {
  const cluster = new KernelCluster({ pve2: oldPin });
  const pin = 'pinned to kernel 6.14.11-4-pve for 41 days, so it does not boot 7.0.14-30-pve';
  assert.ok(formatMachineUpdates(await assessPve2(cluster), 0, { width: 300, colour: false }).includes(pin));
  const { plan, findings } = await cluster.plan();
  assert.equal(plan.skippedMachines.find(({ subject }) => subject === 'pve2')?.why, pin);
  assert.equal(findings.find(({ check }) => check === 'kernel-pin')?.headline, `pve2 is ${pin}`);
});

test('the age of a choice in GRUB counts from when it was first seen', async () => {
  const cluster = new KernelCluster({ pve2: { loader: 'grub', grubDefault: '6.14.11-4-pve', kernels: ['7.0.14-30-pve'] } });
  const readHeadline = async () => (await cluster.plan()).findings.find(({ check }) => check === 'kernel-pin')?.headline;
  assert.match((await readHeadline()) ?? '', /for an unknown time/);
  await cluster.wait(3.5 * dayMs);
  assert.match((await readHeadline()) ?? '', /for at least 3 days/);
});

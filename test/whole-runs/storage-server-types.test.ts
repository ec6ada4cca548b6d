/** Whole runs in which a server has the disks of guests on a storage that is neither NFS nor iSCSI. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

const untouched = '{ run: blocked, nodes: { each: { reboots: 0 } }, guests: { each: { running: true, interruptions: 0 } } }';
const patched = '{ run: finished, nodes: { pve2: { reboots: 1 } }, guests: { each: { running: true } } }';

async function runWithNasVm(type: string, config: string, expect: string): Promise<string> {
  const { log } = await runInlineScenario(`
intent: A VM must not stop under the guests whose disks it serves
world: three-nodes
due: [pve2]
storages: { tank: { type: ${type}, shared: true, served-by: 110, server: 10.98.0.110 } }
guests:
  110: { name: nas, on: pve2, memory: 4GiB, storage: local }
  101: { storage: tank }
config: { ${config} }
expect: ${expect}
`);
  return log.join('\n');
}

for (const type of ['nvmeof', 'truenasplugin'])
  test(`does not stop the server of a ${type} storage under a running guest`, async () => {
    const log = await runWithNasVm(type, 'guests: { policy: { 110: shutdown } }', untouched);
    assert.match(log, /vm 110 \(nas\) serves storage tank/);
  });

test('does not stop a guest that may serve a storage of an unknown type', async () => {
  const log = await runWithNasVm('custom', 'guests: { policy: { 110: shutdown, 101: shutdown } }', untouched);
  assert.match(log, /cannot tell which machine serves storage tank/);
  assert.match(log, /storage_servers: \{ tank: ADDRESS \}/);
});

test('stops the guests before the server that storage_servers names', async () => {
  const log = await runWithNasVm(
    'custom',
    'storage_servers: { tank: 10.98.0.110 }, guests: { policy: { 110: shutdown, 101: shutdown } }',
    patched,
  );
  assert.match(log, /vm 101 \(web\): shutting down[^]*vm 110 \(nas\): shutting down/);
});

test('none does not remove a server that storage.cfg names', async () => {
  await runWithNasVm('nvmeof', 'storage_servers: { tank: none }, guests: { policy: { 110: shutdown } }', untouched);
});

test('reboots no node that may serve a storage of an unknown type, even if all guests migrate live', async () => {
  const log = await runWithNasVm('custom', 'guests: { policy: { 110: migrate-with-disks } }', untouched);
  assert.match(log, /the run interrupts pve2, which may serve storage tank/);
});

test('reboots that node once storage_servers says that the storage survives', async () => {
  await runWithNasVm('custom', 'storage_servers: { tank: none }, guests: { policy: { 110: migrate-with-disks } }', patched);
});

test('asks again before the shutdown, because a guest may have started on the storage since the checks', async () => {
  const { log } = await runInlineScenario(`
intent: A guest that may serve a storage must keep running once another guest uses that storage
world: three-nodes
due: [pve2]
storages: { tank: { type: custom, shared: true, served-by: 110 } }
guests:
  110: { name: nas, on: pve2, memory: 4GiB, storage: local }
  101: { storage: tank, status: stopped }
config: { guests: { policy: { 110: shutdown } } }
do: [{ when: guest 102 starts moving, person: starts-guest, guest: 101 }]
expect: { run: paused, guests: { 110: { running: true, interruptions: 0 } } }
`);
  assert.match(log.join('\n'), /interrupts vm 110 \(nas\), which may serve storage tank of the unknown type custom/);
});

async function runWithMachine(config: string, pending: number): Promise<string> {
  const { log, world } = await runInlineScenario(`
intent: A machine that may serve the disks of a running guest must not be patched
world: three-nodes
due: []
storages: { tank: { type: custom, shared: true, server: 192.0.2.9 } }
guests: { 104: { name: shop, on: pve2, storage: tank } }
machines: { 192.0.2.5: { name: files, pending: [{ name: libc6, to: 2.41-13 }] } }
config: { machines: { files: { kind: linux, host: 192.0.2.5 } }, ${config} }
expect: { run: finished }
`);
  assert.equal(world.machines.all[0]?.apt.upgradable.length, pending);
  return log.join('\n');
}

test('skips a machine that may serve a storage of an unknown type', async () => {
  assert.match(await runWithMachine('', 1), /this machine may serve storage tank of the unknown type custom/);
});

for (const answer of ['none', '[192.0.2.9, 192.0.2.10]'])
  test(`patches that machine once storage_servers says ${answer}`, async () => {
    assert.doesNotMatch(await runWithMachine(`storage_servers: { tank: ${answer} }`, 0), /unknown type/);
  });

test('does not reboot a planned machine after a guest has started on a storage that it may serve', async () => {
  const { log } = await runInlineScenario(`
intent: A machine that may serve the disks of a guest that has just started must not be rebooted
world: three-nodes
due: []
storages: { tank: { type: custom, shared: true, server: 192.0.2.9 } }
guests: { 104: { name: shop, on: pve2, storage: tank, status: stopped } }
machines: { 192.0.2.5: { name: files, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] } }
config: { machines: { files: { kind: linux, host: 192.0.2.5 } } }
do: [{ when: machines/files/look started, person: starts-guest, guest: 104 }]
expect: { run: finished }
`);
  assert.match(log.join('\n'), /it may serve storage tank of the unknown type custom, which has the disks of vm 104/);
  assert.doesNotMatch(log.join('\n'), /files +went down/);
});

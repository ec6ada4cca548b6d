/** node_exporter is installed, and shows everything in its folder to the whole network. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, securityFix } from '../engine/records/nightly-site.ts';
import { SimulatedProgram } from './simulated-program.ts';

function createSite(settings = ''): Promise<SimulatedProgram> {
  const storages = { zfs: { type: 'zfspool', content: 'images,rootdir' } } as const;
  const world = { nodes: { pve1: {} }, storages, guests: { 110: buildContainer('vault', { pending: [securityFix] }) } };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: `guests.patch: { vault: true }\n${settings}` });
}

async function isPublishedByRefresh(program: SimulatedProgram): Promise<boolean> {
  const before = program.figures.length;
  await program.calls(['updates', '--refresh']);
  return program.figures.slice(before).some(({ text }) => text.includes('vault'));
}

test('neither a refresh nor a run publishes metrics unasked', async () => {
  const program = await createSite();
  await program.calls(['updates', '--refresh']);
  assert.equal(await program.runs(), 0);
  assert.deepEqual(program.figures, []);
});

test('naming the folder asks for metrics, even if it is the usual one', async () => {
  assert.equal(await isPublishedByRefresh(await createSite('metrics.textfile_folder: /var/lib/prometheus/node-exporter')), true);
});

test('the file of an earlier release or of the metrics timer is kept current until the owner deletes it', async () => {
  const program = await createSite();
  await program.calls(['metrics', '--textfile']);
  assert.equal(await isPublishedByRefresh(program), true);
  program.figures.length = 0;
  assert.equal(await isPublishedByRefresh(program), false);
});

/** Tests that the cluster's hold file keeps the timer from starting a run, whoever wrote it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { readClusterHold } from '../../../src/engine/turn-permission/cluster-hold.ts';
import type { Shell } from '../../../src/ports/shell.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const path = '/etc/proxroll/maintenance';
const toSingleLine = (text: string) => text.replaceAll(/\s+/g, ' ');

async function cluster(): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config: '{}' });
  service.startedByTimer = true;
  return service;
}
const isPatched = ({ world }: SimulatedProgram) => world.node('pve2').apt.pending.length === 0;

test('honours a manually written hold and shows its reason, expiry and how to release it', async () => {
  const service = await cluster();
  service.world.node('pve1').files.set(path, 'new switches\nuntil: 2099-01-01\n');
  assert.equal(await service.runs(['run', '--service']), Exit.ok);
  assert.equal(isPatched(service), false);
  for (const command of ['check', 'plan', 'status']) {
    const { exit, out } = await service.calls([command]);
    assert.match(toSingleLine(out), /the cluster is on hold.*new switches, until: 2099-01-01.*proxroll unhold --cluster/, command);
    // No machine has been checked for updates.
    assert.equal(exit, command === 'status' ? Exit.incomplete : Exit.ok, command);
  }
});

test('hold --cluster has the same effect until unhold --cluster', async () => {
  const service = await cluster();
  assert.equal((await service.calls(['hold', '--cluster', '--reason', 'new switches'])).exit, Exit.ok);
  await service.runs(['run', '--service']);
  assert.equal(isPatched(service), false);
  assert.equal((await service.calls(['unhold', '--cluster'])).exit, Exit.ok);
  await service.runs(['run', '--service']);
  assert.equal(isPatched(service), true);
});

test('still allows a manual run', async () => {
  const service = await cluster();
  service.world.node('pve1').files.set(path, '');
  service.startedByTimer = false;
  await service.runs(['run', '--service']);
  assert.equal(isPatched(service), true);
});

test('treats an unreadable file as a hold', async () => {
  const { clock } = await cluster();
  const stderr = `head: error reading '${path}': Is a directory\n`;
  const shell: Shell = {
    run: () => Promise.resolve({ exitCode: 1, stdout: `==> ${path} <==\n`, stderr, tookMs: 1 }),
    runAll: () => Promise.reject(new Error('not asked')),
    disconnect: () => Promise.resolve(),
  };
  const hold = await readClusterHold({ shell, host: { name: 'pve1', own: true } }, clock);
  assert.match(hold?.text ?? '', /^it cannot be read: .*Is a directory/);
});

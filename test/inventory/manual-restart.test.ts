/** Tests that the inventory says when a restart is left to the administrator, and names its command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { readInventory } from '../../src/engine/inventory/inventory-file.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { renderMachineFacts } from '../web/machine-page.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

const pending = [{ name: 'libssl3t64', from: '3.5.1-1', to: '3.5.1-2', origin: 'Debian-Security:13/stable-security' }];
const container = { kind: 'lxc', on: 'pve2', inside: { pending } };

function createProgram(keys: object, config: object): Promise<SimulatedProgram> {
  const scenario = { intent: 'It must run', world: 'three-nodes', ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: JSON.stringify(config) });
}

async function showUpdates(program: SimulatedProgram, name: string): Promise<string> {
  return (await program.calls(['updates', name])).out;
}

test('a guest that no run restarts is shown with the command that does', async () => {
  const program = await createProgram(
    { due: [], guests: { 120: { ...container, name: 'wiki' }, 121: { ...container, name: 'shop', ha: {} } } },
    { guests: { patch: { 120: { name: 'wiki', reboot: 'never' }, 121: 'shop' } } },
  );
  await program.runs();
  assert.match(
    await showUpdates(program, 'wiki'),
    /next run +includes it, but does not restart it for this; next: on pve2:\n +pct reboot 120\n/,
  );
  assert.doesNotMatch(await showUpdates(program, 'shop'), /restart needed|pct reboot/);
  assert.match((await program.calls(['updates', 'wiki', '--json'])).out, /"manualRestartAdvice": "on pve2: pct reboot 120"/);

  const inventory = await readInventory(program.disk.open());
  const row = inventory.known ? inventory.value.rows.find(({ name }) => name === 'wiki') : undefined;
  assert.ok(row);
  const nowMs = program.clock.now();
  assert.match(renderMachineFacts(assessInventoryRow(row, nowMs), false, nowMs), /not restarted for this.*pct reboot 120/);

  program.config = JSON.stringify({ guests: { patch: { 120: 'wiki' } } });
  await program.calls(['updates', '--refresh']);
  assert.match(await showUpdates(program, 'wiki'), /restart needed[^]*next run +includes it\n/);
});

test('a node is shown with its reboot command if only a security fix is unused', async () => {
  const program = await createProgram({ due: ['pve2'], nodes: { pve2: { pending, 'new-kernel': '6.14.11-4-pve' } } }, {});
  await program.runs();
  assert.match(await showUpdates(program, 'pve2'), /\n +proxroll run --reboot-only --node pve2\n/);
  assert.match(await showUpdates(program, 'pve3'), /next run +includes it\n/);
});

test('a node with a new kernel is shown with its reboot command only with reboot: never', async () => {
  const program = await createProgram({ due: ['pve2'] }, { reboot: 'never' });
  await program.runs();
  assert.match(await showUpdates(program, 'pve2'), /\n +proxroll run --reboot-only --node pve2\n/);

  program.config = '{}';
  await program.calls(['updates', '--refresh']);
  assert.match(await showUpdates(program, 'pve2'), /restart needed[^]*next run +includes it\n/);
});

/** An operator who names a plan gets that plan or none. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const createCluster = () => SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config: '{}' });

test('pauses a run that finds another plan, and repeats its options in the command for the new plan', async () => {
  const service = await createCluster();
  assert.equal(await service.runs(['run', '--service', '--node', 'pve2', '--stage', 'nodes', '--plan', '0123456789ab']), 4);
  assert.match(service.log, /\[plan\.moved\].*new plan: proxroll run --node pve2 --stage nodes$/m);
  assert.notEqual(service.world.node('pve2').apt.pending.length, 0);
});

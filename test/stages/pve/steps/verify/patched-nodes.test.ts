/** Tests which patched nodes hold up the disruption of another. `test/stages/pve/worsened-nodes.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPatchedNodes, type PatchedNodesVerdict } from '../../../../../src/stages/pve/steps/verify/patched-nodes.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

/** proxroll runs on pve1, has patched pve3, and is about to disrupt pve2. */
async function checkWhileCutOff(node: string): Promise<PatchedNodesVerdict> {
  const harness = await EngineHarness.fromScenario('guests: {}');
  const before = { bootId: 'b0', failedUnits: [], activeServices: [], storages: [] };
  await harness.finishStep({ id: 'pve/pve3/rejoin', kind: 'rejoin', machine: 'pve3', why: '', before });
  harness.world.cut(node, true);
  await harness.advance(30_000);
  return harness.drive(checkPatchedNodes('disruption', 'pve2', harness.context));
}

test('a patched node that looks offline holds up a disruption if the local node has no quorum', async () => {
  const { pause } = await checkWhileCutOff('pve1');
  assert.deepEqual([pause?.code, pause?.reason.headline], ['check.blocked', 'cannot tell whether pve3 is still healthy after its update']);
});

test('a patched node that a quorate cluster has lost is left to the check of the members', async () => {
  assert.deepEqual(await checkWhileCutOff('pve3'), { pause: undefined, isPartial: true });
});

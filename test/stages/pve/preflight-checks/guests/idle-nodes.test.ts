/** The guests of a node with nothing to do are judged by the cluster as the run will leave it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

async function listMoveWarnings(pending: string): Promise<readonly string[]> {
  const { history } = await runInlineScenario(`
intent: Only the old nodes must be patched
world: three-nodes
due: []
nodes:
  pve1: { pending: ${pending} }
  pve2: { pending: ${pending} }
  pve3: { installed: { pve-qemu-kvm: 10.1.2-4 }, pending: [] }
expect: { run: finished }`);
  return history.printed.split('\n').filter((line) => line.includes('[guest-moves]'));
}

test('does not warn of versions that the run itself will make equal', async () => {
  assert.deepEqual(await listMoveWarnings('[{ name: pve-qemu-kvm, to: 10.1.2-4 }]'), []);
});

test('warns of versions that will still differ after the run', async () => {
  assert.match((await listMoveWarnings('[{ name: nano, from: 8.4-1, to: 8.4-2 }]')).join('\n'), /vm 103 .*cannot be migrated off pve3/);
});

import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

test('a run that resumes after a power cut patches a guest that its node has yet to start', async () => {
  await runInlineScenario(`intent: A guest that is about to start must not be planned as stopped
world: three-nodes
due: []
guests:
  201: { kind: lxc, name: app, on: pve1 }
  202: { kind: lxc, name: shop, on: pve1 }
  203: { kind: lxc, name: wiki, on: pve1, inside: { pending: [{ name: curl, from: '1', to: '2' }] } }
config: { guests: { patch: { 203: wiki } } }
do: [{ when: pve/pve2/refresh started, node: pve1, does: power-cycles }]
expect: { run: finished, guests: { 203: { running: true, packages-pending: 0 } } }`);
});

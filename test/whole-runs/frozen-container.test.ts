import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

test('thaws a container that a killed vzdump has left frozen', async () => {
  const { log, world } = await runInlineScenario(`
intent: A container must not stay frozen after its backup
world: lone-node
due: []
storages: { plain: { type: dir, content: rootdir }, nas: { type: nfs, content: backup } }
guests:
  121: { kind: lxc, name: media, on: pve1, storage: plain, without-snapshots: true, backup: none, inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-3 }] } }
config: { guests: { patch: { 121: { name: media, snapshot: false, backup: nas } } } }
do: [{ when: start, guest: 121, next-backup: is-killed }]
expect: { run: finished, guests: { 121: { lock: none, running: true } } }
`);
  assert.match(log.join('\n'), /ct 121 +is frozen for its backup/);
  assert.equal(world.guest(121).isFrozen, false);
});

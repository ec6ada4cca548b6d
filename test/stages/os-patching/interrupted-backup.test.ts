import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';
import { withPlainText } from '../../support/plain-text.ts';

test('names the reboot of its node as the reason why the only attempt at a backup has failed', async () => {
  const { events } = await runInlineScenario(`
intent: A guest whose backup is cut short by a power failure must not be patched
world: three-nodes
due: []
storages: { nas: { type: nfs, content: backup } }
guests:
  120:
    kind: lxc
    name: media
    on: pve2
    config: { mp0: '/tank/media,mp=/media' }
    backup: { storage: nas, age: 72h }
    inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config:
  attempts: { other: 1 }
  guests: { policy: { 120: shutdown }, patch: { 120: { name: media, snapshot: if-possible, backup: nas } } }
do:
  - { when: +10s after backup of guest 120 begins, node: pve2, does: power-cycles }
expect: { run: finished, guests: { 120: { lock: none } } }
`);
  assert.deepEqual(withPlainText(events.flatMap((event) => (event.type === 'node.done' ? event.left : []))), [
    'the backup of ct 120 (media) could not be made, so the guest was not patched (pve2 has rebooted, and storage nas lists no new backup of the guest (one attempt)); next: fix the cause, then: proxroll run 120',
  ]);
});

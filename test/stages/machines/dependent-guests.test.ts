import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';

test('a shutdown that a cut link has swallowed is repeated, although the cluster has lost the name of the guest', async () => {
  const { log } = await runInlineScenario(`
intent: A lost shutdown of a consumer must not cost the NAS its update
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  104: { name: shop, on: pve3, storage: tank }
  110:
    name: nas
    on: pve2
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service, nginx.service] }
config: { guests: { policy: { 104: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas, snapshot: true } } }
do:
  - { when: machines/vm 110 (nas)/shut-guests started, link: cut, node: pve1 }
  - { when: +60s after machines/vm 110 (nas)/shut-guests started, link: mended, node: pve1 }
expect: { run: finished, guests: { 104: { running: true, interruptions: 1 }, 110: { interruptions: 1 } } }
`);
  assert.match(log.join('\n'), /shut-guests: trying again/);
});

test('no client of a NAS is shut down while another has a stale lock', async () => {
  const { log } = await runInlineScenario(`
intent: A NAS must be skipped if one of its clients cannot be shut down
world: three-nodes
due: []
storages: { tank: { type: cifs, served-by: 110 } }
guests:
  102: { storage: tank }
  103: { storage: tank, lock: backup }
  110:
    name: nas
    on: pve2
    config: { agent: '1' }
    inside: { product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }], services: [smbd.service] }
config: { guests: { policy: { all: shutdown } }, machines: { nas: { kind: omv, vmid: 110, name: nas } } }
expect: { run: finished, guests: { each: { running: true, interruptions: 0 } } }
`);
  assert.match(log.join('\n'), /vm 103 \(\w+\), which is locked \(backup\) although no running task holds the lock/);
});

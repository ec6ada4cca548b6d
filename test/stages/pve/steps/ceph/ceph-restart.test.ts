import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

test('does not trust the first clean report after a restart', async () => {
  // The simulated Ceph is clean about 34 s after the restart.
  const { events } = await runInlineScenario(`
    intent: An OSD that crashes seconds after Ceph has become clean must fail its own restart
    world: three-nodes
    due: []
    nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
    ceph: { outdated: [osd.2] }
    do:
      - { when: +39s after osd.2 is restarted, ceph: breaks, daemon: osd.2 }
      - { when: +39s after osd.2 is restarted, ceph: crashes, daemon: osd.2 }
    expect: { run: paused, pause: ceph.restart }`);
  assert.deepEqual(
    events.flatMap((event) => (event.type === 'step.done' && event.step.includes('restart') ? [event.step] : [])),
    [],
  );
});

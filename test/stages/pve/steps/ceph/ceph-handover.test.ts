/** Ceph agrees at every earlier check, and refuses only once the last step has begun. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

for (const [step, start, intent] of [
  ['reboot', 'due: [pve2]', 'A node must not reboot'],
  ['manual', 'drain: pve2', 'A drained node must not be handed over'],
] as const)
  for (const type of ['osd', 'mon'])
    test(`${intent} if "ceph ${type} ok-to-stop" refuses at the last moment`, async () => {
      const { events } = await runInlineScenario(`
        intent: ${intent}
        world: three-nodes
        ${start}
        nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3] }, pve3: { osds: [4, 5] } }
        do:
          - { when: pve/pve2/${step} started, call: lies, command: ${type} ok-to-stop, says: '', exit: 16, times: 100000 }
        expect:
          run: paused
          pause: reboot.unsafe
          nodes: { pve2: { reboots: 0, stopped-ceph-daemons: 0 } }`);
      const hasStoppedOsds = events.some((event) => event.type === 'change.made' && event.change.kind === 'osds-stopped');
      assert.equal(hasStoppedOsds, step === 'reboot' && type === 'mon');
    });

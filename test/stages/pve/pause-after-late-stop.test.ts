/** A pause can last for days, so it starts a guest that has obeyed its shutdown only after its node's turn. */
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';

for (const [title, lateStop, interruptions] of [
  ['starts a VM that has stopped late on its way home', '- { when: pve/pve2/upgrade started, person: kills-guest, guest: 104 }', 2],
  ['leaves a VM alone that still ignores its shutdown', '', 1],
] as const)
  test(`a pause in a later turn ${title}`, async () => {
    await runInlineScenario(`
intent: A guest that the run has asked to shut down must run while the run is paused
world: three-nodes
due: [pve2, pve3]
guests: { 104: { kind: qemu, name: dns, on: pve3, memory: 1GiB } }
config: { guests: { policy: { 104: restart } }, nodes: { pve2: { receive_guests: false } } }
do:
  - { when: pve3 comes up, guest: 104, does: ignores-shutdown }
  - { when: pve/pve2/upgrade started, node: pve3, fails-service: pveproxy }
  ${lateStop}
expect: { run: paused, pause: check.blocked, guests: { 104: { running: true, interruptions: ${interruptions} } } }
`);
  });

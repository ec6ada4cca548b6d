import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

const cases = [
  ['a patched node loses a service', 'fails-service: pveproxy', /pve3 got worse after its update: pveproxy/],
  ['another node goes down', 'does: down', /pve3 is offline/],
] as const;

for (const [what, damage, headline] of cases)
  test(`a drain that waits for a backup leaves its first guest alone if ${what}`, async () => {
    const { events } = await runInlineScenario(`
intent: The turn of pve2 must not begin
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve/pve2/drain started, person: starts-backup, guest: 102, takes: 8m }
  - { when: +2m after pve/pve2/drain started, node: pve3, ${damage} }
expect: { run: paused, pause: check.blocked, nodes: { pve2: { reboots: 0 }, pve3: { reboots: 1 } } }
`);
    assert.ok(!events.some((event) => event.type === 'guest.leaving' && event.vmid === 102));
    assert.match(events.find((event) => event.type === 'run.paused')?.headline ?? '', headline);
  });

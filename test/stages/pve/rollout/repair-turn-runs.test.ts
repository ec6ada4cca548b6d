/** Whole rollbacks of a node that cannot reboot safely. Each must reject and pin, leave the node up, and end as paused. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../engine/harness.ts';

const onBadKernel = 'kernel: 6.17.4-2-pve, kernels: [6.14.11-4-pve], esps: [AAAA-1111]';
const withCeph = `due: []
nodes: { pve1: { osds: [0, 1] }, pve2: { osds: [2, 3], ${onBadKernel} }, pve3: { osds: [4, 5] } }
ceph: { managers: [pve1, pve3] }`;
const rollback = '{ when: start, person: rolls-back, node: pve2 }';
const breakOsds = (...ids: readonly number[]): string =>
  ids.flatMap((id) => ['breaks', 'crashes'].map((fault) => `{ when: start, ceph: ${fault}, daemon: osd.${id} }`)).join(', ');

async function runUntilPause(keys: string, reboots = 0, maintenance = false): Promise<string> {
  const { events, world } = await runInlineScenario(`intent: The rollback must pin, but not reboot
world: three-nodes
${keys}
expect:
  run: paused
  nodes: { pve2: { reboots: ${reboots}, kernel: 6.17.4-2-pve, default-kernel: 6.14.11-4-pve, maintenance: ${maintenance} } }
  guests: { each: { interruptions: 0 } }`);
  assert.match(world.pmxcfsFiles().get('proxroll-rejections.json') ?? '', /"6\.17\.4-2"/);
  return events.flatMap((event) => (event.type === 'run.paused' ? [event.headline] : [])).at(-1) ?? '';
}

const done = 'kernel 6.17.4-2-pve is rejected and 6.14.11-4-pve is pinned, but pve2 cannot reboot safely';

test('does not stop running OSDs while an OSD of another node is down', async () => {
  assert.equal(
    await runUntilPause(`${withCeph}\ndo: [${breakOsds(2, 4)}, ${rollback}]`),
    `${done}: 1 OSD of Ceph is down; Ceph is not clean`,
  );
});

test('reboots a node whose OSDs are all down, and does not wait for an OSD of another node that stays down', async () => {
  const { events } = await runInlineScenario(`intent: The rollback must reboot
world: three-nodes
${withCeph}
do: [${breakOsds(2, 3, 4)}, ${rollback}, ${[2, 3].map((id) => `{ when: pve2 goes down, ceph: is-repaired, daemon: osd.${id} }`).join(', ')}]
expect: { run: finished, nodes: { pve2: { reboots: 1, kernel: 6.14.11-4-pve } } }`);
  assert.ok(events.every(({ type }) => type !== 'run.paused'));
});

test('keeps the HA maintenance that it took over while a missing node forbids the reboot', async () => {
  const keys = `only: [pve2]
guests: { 102: { ha: { state: started } } }
do:
  - { when: start, regression: logs-error, kernel: 6.17.4-2-pve, after: 1s, says: 'e1000e: Detected Hardware Unit Hang' }
  - { when: +5m after run paused, node: pve3, link: cut }
  - { when: +10m after run paused, person: rolls-back, node: pve2 }`;
  assert.equal(await runUntilPause(keys, 1, true), `${done}: pve3 is offline`);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { runInlineScenario } from '../harness.ts';

/** Each guest has the same update, so the first one tests it with a restart of its own before the nodes. */
function patchWithNode(actions = '[]') {
  const update = '{ services: [nginx.service], pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] }';
  const vmids = [120, 121, 122, 123, 124, 125, 126, 127];
  return runInlineScenario(`
intent: The guests must be patched
world: three-nodes
due: [pve2]
guests: { ${vmids.map((vmid) => `${vmid}: { on: pve2, kind: lxc, name: app${vmid}, memory: 1GiB, inside: ${update} }`).join(', ')} }
config: { guests: { policy: { all: shutdown }, patch: { ${vmids.map((vmid) => `${vmid}: { name: app${vmid}, snapshot: false }`).join(', ')} } } }
do: ${actions}
expect: { run: finished, guests: { each: { running: true } } }`);
}

/** Counts the guests between the start of their restart step and the end of their turn. */
function countMostAtOnce(events: readonly RunEvent[]): number {
  let [open, most] = [0, 0];
  for (const event of events) {
    if (event.type === 'step.started' && event.step.endsWith('/restart')) most = Math.max(most, ++open);
    if (event.type === 'step.done' && event.step.endsWith('/prove')) open--;
  }
  return most;
}

test('verifies containers that their node has restarted four at a time', async () => {
  const { events } = await patchWithNode();
  assert.equal(countMostAtOnce(events), 4);
});

test('still restarts and verifies one web server at a time if their node has not restarted them', async () => {
  const { events } = await patchWithNode('[{ when: guests/ct 127 (app127)/precheck done, person: holds, node: pve2, because: repair }]');
  assert.ok(!events.some((event) => event.type === 'step.started' && event.step === 'pve/pve2/reboot'));
  assert.equal(events.filter((event) => event.type === 'step.started' && event.step.endsWith('/restart')).length, 8);
  assert.equal(countMostAtOnce(events), 1);
});

/** Follows the verdict on the lead node's health through whole runs, and through the file that release 0.5.0 has stored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../engine/harness.ts';
import { dayMs, KernelCluster } from './kernel-cluster.ts';

const [old, kernel] = ['6.14.11-4-pve', '6.14.11-5-pve'];
const hang = 'e1000e: Detected Hardware Unit Hang';

for (const [title, fault, kernelErrors, expected] of [
  ['get all but the kernel if the lead node loses a link', 'regression: loses-link, link: eno1, after: 3d', 'pause', old],
  ['get the kernel despite a boot error that was only a warning', `regression: logs-error, says: '${hang}', after: 1s`, 'warn', kernel],
  ['stay behind after a later error, even if errors only warn', `regression: logs-error, says: '${hang}', after: 3d`, 'warn', old],
] as const)
  test(`the other nodes ${title}`, async () => {
    const { log } = await runInlineScenario(`
intent: Damage on the lead node must withhold its kernel, and nothing else
world: three-nodes
due: []
trigger: timer
weeks: 2
config: { lead_node: pve2, kernel_errors: ${kernelErrors} }
nodes: { pve2: { new-kernel: ${kernel} }, pve3: { new-kernel: ${kernel} } }
do:
  - { when: start, kernel: ${kernel}, ${fault} }
  - { when: +4d after start, apt: repository-moves, on: [pve3], packages: [{ name: libc6, to: 2.41-13 }] }
expect: { run: finished, nodes: { pve2: { kernel: ${kernel} }, pve3: { kernel: ${expected} } } }
`);
    assert.match(log.find((line) => line.includes('pve3/upgrade: done')) ?? 'pve3 was not upgraded', /^T\+168:/);
  });

for (const [title, actions, expected] of [
  ['follow after a reboot by a person', ['+4d after start, person: reboots-node'], kernel],
  ['follow after several reboots', ['+2d after start, person: reboots-node', '+6d after start, person: reboots-node'], kernel],
  ['wait after a crash', ['+4d after start, does: power-cycles'], old],
  ['wait after a crash that a reboot follows', ['+3d after start, does: power-cycles', '+4d after start, person: reboots-node'], old],
  ['wait after a reboot that the journal does not show', ['start, journal: is-volatile', '+4d after start, person: reboots-node'], old],
  ['do not count the days for which it was off', ['+1d after start, person: stops-node', '+4d after start, does: switched-on'], old],
] as const)
  test(`with a lead node, the other nodes ${title}`, async () => {
    await runInlineScenario(`
intent: Only a crash of the lead node must restart its trial
world: three-nodes
due: []
trigger: timer
weeks: 2
config: { lead_node: pve2 }
nodes: { pve2: { new-kernel: ${kernel} }, pve3: { new-kernel: ${kernel} } }
do: [${actions.map((action) => `{ when: ${action}, node: pve2 }`).join(', ')}]
expect: { run: finished, nodes: { pve2: { kernel: ${kernel} }, pve3: { kernel: ${expected} } } }
`);
  });

for (const [title, knownErrors, newErrors, kernelErrors, state] of [
  ['a known error stays known', [hang], [], [hang], 'passed'],
  ['any other error is new', [], [], [hang], 'failed'],
  ['a failure outlasts the log', [], [hang], [], 'failed'],
] as const)
  test(`in a record of 0.5.0, ${title}`, async () => {
    const pve2 = { kernel, bootId: '11111111-1111-4111-8111-111111111111', upForMs: 6 * dayMs, kernelErrors };
    const cluster = new KernelCluster({ pve2, pve3: { newKernel: kernel } }, { lead_node: 'pve2' });
    const stored = { kernel, bootId: pve2.bootId, startUptimeMs: 0, hasRebooted: false, knownErrors, newErrors, cleanRuns: [] };
    await cluster.drive(() => cluster.runtime.ports.store.write('lead-nodes/pve2.json', JSON.stringify(stored)));
    const states = [(await cluster.plan()).cluster.leadNodeTrial?.state, (await cluster.plan()).cluster.leadNodeTrial?.state];
    assert.deepEqual(states, [state, state]);
  });

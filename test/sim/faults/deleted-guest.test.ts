import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../scenario-agent.ts';

const laterFaults = {
  'a second deletion': 'guest: 150, does: is-deleted',
  'a new package': "apt: repository-moves, on: ['ct 150 (wiki)'], packages: [{ name: tzdata, to: 2099a-1 }]",
};

for (const [what, fault] of Object.entries(laterFaults))
  test(`${what} does nothing to a guest that another fault has deleted`, async () => {
    const text = `intent: The run must finish
world: lone-node
due: []
guests: { 150: { kind: lxc, name: wiki, on: pve1, memory: 1GiB, inside: {} } }
do:
  - { when: start, guest: 150, does: is-deleted }
  - { when: start, ${fault} }
expect: { run: finished }`;
    const { problems } = await runScenario(parseScenario(text, what), runProxrollAgent);
    assert.deepEqual(problems, []);
  });

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../../../sim/scenario-agent.ts';

const stubborn = (limits: string, expect: string) =>
  parseScenario(
    `intent: A node that cannot be emptied must be given up only when that is allowed
world: three-nodes
config: { limits: ${limits} }
do:
  - { when: start, guest: 102, does: refuses-migration }
expect: ${expect}`,
    'give-up.yaml',
  );

test('pauses at a node that cannot be drained when limits.failed_nodes is 0', async () => {
  const { problems } = await runScenario(
    stubborn('{ failed_nodes: 0 }', '{ run: paused, pause: drain.refused, nodes: { pve2: { reboots: 0 } } }'),
    runProxrollAgent,
  );
  assert.deepEqual(problems, []);
});

test('leaves a node that cannot be drained unchanged and patches the others when limits.failed_nodes is 1', async () => {
  const expect = `{ run: finished, nodes: { pve1: { reboots: 1 }, pve2: { reboots: 0, packages-pending: 11 }, pve3: { reboots: 1 } }, guests: { each: { running: true, interruptions: 0 } } }`;
  const { problems, log } = await runScenario(stubborn('{ failed_nodes: 1 }', expect), runProxrollAgent);
  assert.deepEqual(problems, []);
  const message = log.find((line) => /giving up on pve2 for this run/.test(line)) ?? '';
  // The run continues, so there is nothing to resume.
  assert.match(message, /; then: proxroll run --node pve2 \(this run continues without it\)$/);
  assert.doesNotMatch(message, /proxroll resume/);
});

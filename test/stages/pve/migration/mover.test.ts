import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../../../sim/scenario-agent.ts';

test('starts a stopped guest as soon as its node has quorum again', async () => {
  const { log } = await runScenario(
    parseScenario(
      `intent: A guest that is down where there is no quorum must be started as soon as there is
world: three-nodes
due: [pve1]
config: { deadlines: { drain: 15 }, guests: { policy: { '101': restart } } }
do:
  - { when: +4s after pve/pve1/drain started, node: pve1, link: cut }
  - { when: +90m after guest 101 stops, node: pve1, link: mended }
expect: { run: paused }`,
      'no-quorum.yaml',
    ),
    runProxrollAgent,
  );
  const message = log.filter((line) => /no progress for/.test(line));
  assert.match(
    message[0] ?? '',
    /pve1 has no quorum; next: investigate the error; the run will pause if the error persists for another 9 min \d+ s$/,
  );
  assert.match(message[1] ?? '', /pve1 has no quorum; next: investigate the error; the run will wait until the error clears$/);
  assert.match(log.at(-1) ?? '', /run paused at pve\/pve1\/drain/);
  assert.ok(log.some((line) => /vm 101 \(web\): runs on pve1/.test(line)));
});

test('reports each pause reason once while another guest is still moving', async () => {
  const { log } = await runScenario(
    parseScenario(
      `intent: Two guests that stand still must both be named once, though a large one is still under way
world: three-nodes
due: [pve2]
nodes: { pve2: { memory: 128GiB }, pve3: { memory: 128GiB } }
guests:
  102: { memory: 64GiB }
  105: { on: pve2, memory: 1GiB }
  106: { on: pve2, memory: 8GiB }
config: { limits: { moves_at_once: 3, moves_per_target: 3 } }
do:
  - { when: start, guest: 105, does: stands-still-after-moving }
  - { when: start, guest: 106, does: stands-still-after-moving }
expect: { run: paused, pause: guest.lost }`,
      'two-reasons.yaml',
    ),
    runProxrollAgent,
  );
  const message = log.find((line) => /paused/.test(line) && /is no longer running after/.test(line)) ?? log.join('\n');
  const named = message.split('; seen: ')[0]?.match(/vm 10\d/g);
  assert.deepEqual(named, ['vm 105', 'vm 106'], message);
});

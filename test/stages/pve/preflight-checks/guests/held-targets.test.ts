/** Whole runs in which the advice depends on a node's hold. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

const run = (yaml: string) => runInlineScenario(`intent: Advice must fit the cause\nworld: three-nodes\ndue: [pve2]\n${yaml}`);

for (const [title, world, check, node] of [
  ['all other nodes are on hold', 'nodes: { pve1: { hold: disk }, pve3: { hold: disk } }', 'guest-moves', 'pve1'],
  ['only the second held node has room', 'nodes: { pve1: { hold: disk, memory: 8GiB }, pve3: { hold: disk } }', 'guest-moves', 'pve3'],
  ['the only node with room is on hold', 'nodes: { pve1: { memory: 8GiB }, pve3: { hold: disk } }', 'memory', 'pve3'],
  ['the HA manager would choose a held node', 'guests: { 102: { ha: {} } }\nnodes: { pve1: { hold: disk } }', 'memory', 'pve1'],
  ['the held node has no room either', 'nodes: { pve1: { memory: 8GiB }, pve3: { hold: disk, memory: 8GiB } }', 'memory', undefined],
] as const)
  test(`a blocker names ${node === undefined ? 'no hold' : `the hold of ${node}`} if ${title}`, async () => {
    const { history } = await run(`${world}\nexpect: { run: blocked }`);
    const [line = ''] = history.printed.split('\n').filter((text) => text.includes('blocker: '));
    assert.ok(line.includes(`[${check}]`), line);
    assert.equal(/proxroll unhold (\w+)/.exec(line)?.[1], node, line);
  });

test('a drain names the hold that has taken its last target away', async () => {
  const { events } = await run(`nodes: { pve3: { hold: disk } }
do: [{ when: pve/pve2/drain started, person: holds, node: pve1, because: fans }, { when: pve/pve2/drain started, kill: agent, restart-after: 60s }]
guests: { 105: { on: pve2, memory: 1GiB }, 106: { on: pve2, memory: 1GiB } }
config: { limits: { moves_at_once: 1 } }
expect: { run: paused, pause: drain.no-target }`);
  const [pause] = events.flatMap((event) => (event.type === 'run.paused' ? [event] : []));
  assert.match(String(pause?.advice ?? ''), /^to release the hold: proxroll unhold pve1, or /);
});

test('the first advice for a guest whose targets are on hold is to release one', async () => {
  const { history } = await run('nodes: { pve1: { hold: disk }, pve3: { hold: disk } }\nexpect: { run: blocked }');
  assert.match(history.printed, /\[guest-moves\].*; next: to release the hold: proxroll unhold pve1\b.*shut it down/);
});

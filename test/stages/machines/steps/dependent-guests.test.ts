import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../../../sim/scenario-agent.ts';

const scenario = `intent: A guest that has failed to start after the turn of its NAS must not be waited for
world: three-nodes
due: []
storages: { nas: { type: nfs, server: 192.0.2.5 } }
guests:
  104: { name: shop, on: pve2, storage: nas, config: { agent: '1' }, inside: {} }
  105: { name: db, on: pve3, storage: nas, config: { agent: '1' }, inside: { answers-after: 3m } }
machines:
  192.0.2.5: { name: nas, product: omv, pending: [{ name: linux-image-6.12.57+deb13-amd64, to: 6.12.57-1 }] }
config:
  guests: { policy: { 104: shutdown, 105: shutdown } }
  machines: { nas: { kind: omv, host: 192.0.2.5 } }
do: [{ when: machines/nas/restart started, guest: 104, does: fails-to-start }]
expect: { run: finished }
`;

test('waits for the guests of a server that have started, but not for one that has failed to start', async () => {
  const { problems, history } = await runScenario(parseScenario(scenario, 'consumers'), runProxrollAgent);
  assert.deepEqual(problems, []);
  const { journal } = history;
  const started = journal.findIndex(({ event }) => event.type === 'step.done' && event.step === 'put-back/pve3/return');
  const next = journal.slice(started).find(({ event }) => event.type === 'steps.planned');
  const waitedMs = (next?.atMs ?? Infinity) - (journal[started]?.atMs ?? 0);
  assert.ok(waitedMs > 120_000 && waitedMs < 300_000, `it waited for ${waitedMs} ms`);

  const done = journal.map(({ event }) => event).find((event) => event.type === 'node.done');
  assert.equal(done?.failed, true);
  assert.match(done.left.join('\n'), /^vm 104 \(shop\) has not recovered from the restart for nas /);
});

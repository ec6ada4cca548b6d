/** Whole runs in which an update breaks a guest that a group's entry would roll back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

for (const [workloads, server] of [
  ['services: [k3s.service]', 'Kubernetes server'],
  ['services: [rke2-server.service]', 'Kubernetes server'],
  ['services: [k3s-agent.service]', undefined],
  ['containers: [postgres]', 'database'],
  ['containers: [vault]', 'secret store'],
  ['services: [openbao.service]', 'secret store'],
] as const)
  test(`a broken guest with ${workloads} is ${server === undefined ? 'rolled back' : 'left to its owner'}`, async () => {
    const { log } = await runInlineScenario(`
intent: A server that holds the data of others must not go back unasked
world: empty
nodes: { pve1: {} }
due: []
storages: { thin: { type: lvmthin, content: 'images,rootdir' } }
guests:
  120:
    { name: app, on: pve1, kind: lxc, storage: thin,
      inside: { pending: [{ name: nginx, from: 1.26.3-3, to: 1.26.3-4 }], failing: [nginx], ${workloads} } }
config: { guests: { patch: { all: { snapshot: if-possible, unlock: automatic } } } }
expect: { run: finished, guests: { 120: { running: true } } }
`);
    const text = log.join('\n');
    assert.deepEqual(
      [/roll-back: done/.test(text), /left to you, because it runs a ([\w ]+)/.exec(text)?.[1]],
      [server === undefined, server],
    );
  });

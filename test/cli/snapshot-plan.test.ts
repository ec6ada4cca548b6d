import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from './simulated-program.ts';

test('the plan says which guests get a snapshot, and how each is rolled back', async () => {
  const container = { kind: 'lxc', on: 'pve1', inside: { pending: [{ name: 'curl', from: '1', to: '2' }] } } as const;
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {}, pve2: {}, pve3: {} },
      guests: {
        201: { ...container, name: 'app' },
        202: { ...container, name: 'wiki', pool: 'lab' },
        203: { ...container, name: 'db' },
        204: { ...container, name: 'web', ha: { state: 'started' } },
      },
    },
    ownNode: 'pve1',
    config:
      'keep_snapshot_days: 0\nguests: { patch: { type:ct: { snapshot: true }, db: { snapshot: keep }, pool:lab: { snapshot: false } } }',
  });
  const { out } = await program.calls(['plan', '--stage', 'guests']);
  const text = out.replaceAll(/\s+/g, ' ').replaceAll(' may restart (if old code of curl is still in use after the upgrade)', ' RESTART');
  assert.match(text, /ct 201 \(app\) 1 package RESTART snapshot first automatic rollback ct/);
  assert.match(text, /ct 202 \(wiki\) 1 package no rollback ct/);
  assert.match(text, /ct 203 \(db\) 1 package RESTART snapshot first rollback by hand ct/);
  assert.match(text, /ct 204 \(web\) 1 package RESTART snapshot first automatic rollback /);
});

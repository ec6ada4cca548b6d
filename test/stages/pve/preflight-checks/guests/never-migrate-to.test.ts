import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import { buildClusterPlan } from '../../../../../src/stages/pve/plan/plan.ts';
import { explainSkippedNodesAndGuests } from '../../../../../src/stages/pve/plan/why-not.ts';
import { clusterState, config, guest } from '../../../../builders/cluster.ts';
import { buildThreeNodes, testCheck } from '../check-table.ts';

const withGuests = (...guests: readonly ReturnType<typeof guest>[]) => clusterState({ nodes: buildThreeNodes(), guests });
const snapshot = withGuests(guest(102, { node: 'pve2' }));

testCheck('guest-moves', [
  ['passes if one target is left', { cluster: snapshot, config: config({ never_migrate_to: ['pve3'] }) }, 'nothing'],
  [
    'blocks if every target is in never_migrate_to',
    { cluster: snapshot, config: config({ never_migrate_to: ['pve1', 'pve3'] }) },
    ['blocker', /pve1: it has receive_guests: false/, /\| remove nodes.pve1.receive_guests, or let/],
  ],
]);

testCheck('config-names', [
  [
    'blocks for a mistyped node',
    { cluster: snapshot, config: config({ never_migrate_to: ['pev2'] }) },
    ['blocker', /^nodes.pev2 names node pev2/],
  ],
  [
    'warns about a removed node',
    { cluster: snapshot, config: config({ never_migrate_to: ['pve9'] }) },
    ['warning', /^nodes.pve9 names node pve9/],
  ],
]);

const large = (vmid: number) => guest(vmid, { node: 'pve2', memoryBytes: knownValue(30 * gib) });
testCheck('memory', [
  ['passes if two guests can be spread over two nodes', { cluster: withGuests(large(102), large(104)) }, 'nothing'],
  [
    'does not count the memory of a node in never_migrate_to',
    { cluster: withGuests(large(102), large(104)), config: config({ never_migrate_to: ['pve3'] }) },
    ['blocker', /^(?!.*pve3 can accept).*pve1 can accept/],
  ],
]);

for (const returnGuests of [true, false])
  test(`never plans a drain onto a node in never_migrate_to (return_guests: ${returnGuests})`, () => {
    const cluster = withGuests(guest(101, { node: 'pve1' }), guest(102, { node: 'pve2' }), guest(103, { node: 'pve3' }));
    const { nodePlans, moves } = buildClusterPlan(cluster, config({ never_migrate_to: ['pve2'], return_guests: returnGuests }), []);
    assert.equal(moves?.kind, 'planned');
    assert.deepEqual(
      nodePlans.flatMap(({ out = [] }) => out).filter(({ to }) => to === 'pve2'),
      [],
    );
    assert.deepEqual(
      nodePlans.flatMap(({ back = [] }) => back).flatMap(({ vmid, to }) => (to === 'pve2' ? [vmid] : [])),
      returnGuests ? [102] : [],
    );
  });

test('why-not names the setting', () => {
  const settings = config({ never_migrate_to: ['pve3'] });
  const reasons = explainSkippedNodesAndGuests(
    '102',
    { cluster: snapshot, findings: [], plan: buildClusterPlan(snapshot, settings, []) },
    settings,
  );
  assert.deepEqual(
    reasons?.map(({ why }) => why),
    ['cannot move to pve3: it has receive_guests: false'],
  );
});

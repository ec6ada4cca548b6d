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
  ['passes if one target is left', { cluster: snapshot, config: config({ nodes: { pve3: { receive_guests: false } } }) }, 'nothing'],
  [
    'blocks if every target has receive_guests: false',
    { cluster: snapshot, config: config({ nodes: { pve1: { receive_guests: false }, pve3: { receive_guests: false } } }) },
    ['blocker', /pve1: it has receive_guests: false/, /\| remove nodes.pve1.receive_guests, or let/],
  ],
]);

testCheck('config-names', [
  [
    'blocks for a mistyped node',
    { cluster: snapshot, config: config({ nodes: { pev2: { receive_guests: false } } }) },
    ['blocker', /^nodes.pev2 names node pev2/],
  ],
  [
    'warns about a removed node',
    { cluster: snapshot, config: config({ nodes: { pve9: { receive_guests: false } } }) },
    ['warning', /^nodes.pve9 names node pve9/],
  ],
]);

const large = (vmid: number) => guest(vmid, { node: 'pve2', memoryBytes: knownValue(30 * gib) });
testCheck('memory', [
  ['passes if two guests can be spread over two nodes', { cluster: withGuests(large(102), large(104)) }, 'nothing'],
  [
    'does not count the memory of a node with receive_guests: false',
    { cluster: withGuests(large(102), large(104)), config: config({ nodes: { pve3: { receive_guests: false } } }) },
    ['blocker', /^(?!.*pve3 can accept).*pve1 can accept/],
  ],
]);

for (const returnGuests of [true, false])
  test(`never plans a drain onto a node with receive_guests: false (return_guests: ${returnGuests})`, () => {
    const cluster = withGuests(guest(101, { node: 'pve1' }), guest(102, { node: 'pve2' }), guest(103, { node: 'pve3' }));
    const { nodePlans, moves } = buildClusterPlan(
      cluster,
      config({ nodes: { pve2: { receive_guests: false } }, return_guests: returnGuests }),
      [],
    );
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
  const settings = config({ nodes: { pve3: { receive_guests: false } } });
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

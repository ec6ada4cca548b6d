import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasHaFailback, getHaNodePriorities, listHaServicesOnNode } from '../../../src/model/migration/ha-rules.ts';
import type { HaRule, HaServiceFacts, ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { guest, ha, service, clusterState } from '../../builders/cluster.ts';

const who = guest(101, { ha: { requested: 'started', crmState: 'started' } });
const here = (differs: Partial<HaServiceFacts> = {}) => service('vm:101', 'pve1', differs);

function buildCluster(rules: readonly HaRule[], services: readonly HaServiceFacts[] = [here()], state = 'online'): ClusterState {
  return clusterState({ ha: knownValue({ ...ha(services, { pve1: {}, pve2: {}, pve3: { state } }), rules: knownValue(rules) }) });
}

const rule = (more: Partial<Extract<HaRule, { kind: 'node-affinity' }>>): HaRule => ({
  kind: 'node-affinity',
  id: 'one',
  services: ['vm:101'],
  nodes: ['pve2'],
  strict: false,
  ...more,
});

const priorityCases: readonly (readonly [string, readonly HaRule[], Readonly<Record<string, number>>])[] = [
  ['without a rule every node is as good', [], { pve1: 0, pve2: 0, pve3: 0 }],
  ['what a rule names comes first, the others after it', [rule({})], { pve1: -1, pve2: 0, pve3: -1 }],
  ['a strict rule leaves no other', [rule({ strict: true })], { pve2: 0 }],
  ['priorities tell them apart', [rule({ nodes: ['pve2', 'pve3'], priorities: { pve2: 1, pve3: 2 } })], { pve1: -1, pve2: 1, pve3: 2 }],
  ['the rule of another service is none of its business', [rule({ services: ['vm:102'] })], { pve1: 0, pve2: 0, pve3: 0 }],
];
for (const [obligation, rules, priorities] of priorityCases)
  test(`HA node priorities: ${obligation}`, () => assert.deepEqual(getHaNodePriorities(who, buildCluster(rules)), priorities));

test('HA node priorities: excludes a node that is not online', () =>
  assert.deepEqual(getHaNodePriorities(who, buildCluster([], [here()], 'maintenance')), { pve1: 0, pve2: 0 }));

test('counts the services that run on a node or are migrating to it', () => {
  const services = [
    here(),
    here({ sid: 'vm:102', node: 'pve2', target: 'pve1', state: 'migrate' }),
    here({ sid: 'vm:103', state: 'stopped', requested: 'stopped' }),
    here({ sid: 'vm:104', node: 'pve3' }),
  ];
  assert.deepEqual(listHaServicesOnNode('pve1', buildCluster([], services)), ['vm:101', 'vm:102']);
});

test('assumes failback unless it is disabled', () =>
  assert.deepEqual(
    [hasHaFailback(who, buildCluster([])), hasHaFailback(who, buildCluster([], [here({ failback: false })]))],
    [true, false],
  ));

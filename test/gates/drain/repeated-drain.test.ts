import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findReasonNotInService, findReasonNotStillDrained } from '../../../src/gates/drain/repeated-drain.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { clusterState, guest, node } from '../../builders/cluster.ts';

const unknown = { known: false, why: 'timeout' } as const;
const withOffline = (...offline: readonly string[]) => ({
  nodes: ['pve1', 'pve2', 'pve3'].map((name) => node(name, { online: !offline.includes(name) })),
});
const withGuest = (facts: Partial<GuestFacts>) => ({ guests: knownValue([guest(101, { name: 'db', node: 'pve2', ...facts })]) });
const build = (changes: Partial<ClusterState>): ClusterState => ({
  ...clusterState(),
  ...withOffline(),
  guests: knownValue([]),
  ...changes,
});

test('confirms a drained node only while it is empty and the other nodes are up', () => {
  const judge = (changes: Partial<ClusterState>, temporary: readonly TemporaryChange[] = [], excluded = '') =>
    findReasonNotStillDrained('pve2', build(changes), temporary, (name) => name === excluded);
  const change = (kind: string, vmid: number) => [{ kind, vmid } as TemporaryChange];
  assert.equal(judge(withGuest({ node: 'pve1' })), undefined);
  assert.equal(judge(withGuest({ status: knownValue({ kind: 'stopped' }) })), undefined);
  assert.equal(judge(withGuest({}), change('guest-left', 101)), undefined);
  assert.equal(judge({ ...withOffline('pve2'), ...withGuest({ status: unknown }) }), undefined);
  assert.equal(judge(withOffline('pve3'), [], 'pve3'), undefined);
  for (const temporary of [[], change('guest-left', 102), change('guest-stopped', 101)])
    assert.equal(judge(withGuest({}), temporary), 'not stopped on it: vm 101 (db)');
  assert.equal(judge(withGuest({ status: unknown })), 'not stopped on it: vm 101 (db)');
  assert.equal(judge({ guests: unknown }), 'the guests cannot be listed: timeout');
  assert.equal(judge(withOffline('pve3')), 'pve3 is offline');
  assert.equal(judge(withOffline('pve1', 'pve3')), 'pve1 and pve3 are offline');
  assert.equal(judge({ membership: { kind: 'cluster', name: 'prod', quorum: unknown } }), 'the quorum cannot be read: timeout');
});

test('counts a node as in service only if it is online and nobody has drained it', () => {
  const judge = (changes: Partial<ClusterState>, name = 'pve2') => findReasonNotInService(name, build(changes));
  const drainOf = (manualNode: string) => ({ lock: knownValue({ node: 'pve3', run: 'run', bootId: 'boot', sinceMs: 0, manualNode }) });
  assert.equal(judge({}), undefined);
  assert.equal(judge(drainOf('pve1')), undefined);
  assert.equal(judge(drainOf('pve2')), 'proxroll on pve3 has drained it');
  assert.equal(judge({ lock: unknown }), 'the cluster lock, which names a drained node, cannot be read: timeout');
  assert.equal(judge(withOffline('pve2')), 'it is offline');
  assert.equal(judge({}, 'pve9'), 'the cluster has no node of that name');
});

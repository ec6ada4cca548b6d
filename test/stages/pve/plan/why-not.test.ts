import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gib } from '../../../../src/model/text/format.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { runPreflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { explainSkippedNodesAndGuests, type SkippedNodeOrGuestExplanation } from '../../../../src/stages/pve/plan/why-not.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { config, guest, node, packageSet, clusterState } from '../../../builders/cluster.ts';
import { buildThreeNodes } from '../preflight-checks/check-table.ts';

function asked(on: string | undefined, seen: ClusterState, keys: unknown = {}): readonly SkippedNodeOrGuestExplanation[] | undefined {
  const policy = config(keys);
  return explainSkippedNodesAndGuests(
    on,
    { cluster: seen, findings: runPreflightChecks(seen, policy, { when: 'start' }), plan: buildClusterPlan(seen, policy, []) },
    policy,
  );
}

const crowded = clusterState({
  nodes: buildThreeNodes(),
  guests: [guest(101, { memoryBytes: knownValue(48 * gib) }), guest(102, { node: 'pve2', memoryBytes: knownValue(4 * gib) })],
});

test('suggests the smallest fix for missing memory: how much on which node, or which guest', () => {
  const [reason, ...more] = asked('pve1', crowded) ?? [];
  assert.deepEqual(more, []);
  assert.equal(reason?.subject, 'pve1');
  assert.match(String(reason.why), /guests of pve1 do not fit/);
  assert.equal(reason.remedy, 'free 3 GiB on pve2, or allow vm 101 to be stopped (guests.policy.101: shutdown)');
  assert.deepEqual(asked('101', crowded), [reason]);
});

test('suggests a change that is really sufficient', () => {
  assert.equal(buildClusterPlan(crowded, config({ guests: { policy: { 101: 'shutdown' } } }), []).moves?.kind, 'planned');
});

test('explains why a guest is tied to its node, and what would free it', () => {
  const tied = clusterState({ nodes: buildThreeNodes(), guests: [guest(101, { configFacts: { pinnedBy: ['hostpci0'] } })] });
  const [reason] = asked('101', tied) ?? [];
  assert.match(String(reason?.why), /vm 101 cannot be migrated off pve1 \(.*hostpci0/);
  assert.match(String(reason?.remedy ?? ''), /guests\.policy\.all: migrate-or-shutdown/);
});

test('explains that a guest stays because of its policy', () => {
  const [reason] = asked('101', clusterState({ nodes: buildThreeNodes() }), { guests: { policy: { 101: 'shutdown' } } }) ?? [];
  assert.deepEqual(reason, { subject: 'vm 101', why: 'its policy is shutdown', remedy: 'guests.policy.101: migrate' });
});

test('explains why a node is excluded, and suggests nothing for a node that is up to date', () => {
  const some = clusterState({ nodes: [node('pve1', { facts: { pending: knownValue(packageSet('libc6')) } }), node('pve2'), node('pve3')] });
  assert.deepEqual(asked('pve1', some, { nodes: { pve1: { patch: false } } }), [
    {
      subject: 'pve1',
      why: 'excluded by patch: false',
      remedy: 'remove nodes.pve1.patch. To patch a node only by hand, give each schedule that covers it targets that exclude it',
    },
  ]);
  assert.deepEqual(asked('pve2', some), [{ subject: 'pve2', why: 'nothing pending, no reboot due', remedy: '' }]);
  assert.deepEqual(asked('102', some), [
    { subject: 'vm 102', why: 'the guest is not migrated, because pve2 is skipped: nothing pending, no reboot due', remedy: '' },
  ]);
});

test('returns nothing for a guest or node that does not exist', () => {
  assert.equal(asked('pve9', crowded), undefined);
  assert.equal(asked('999', crowded), undefined);
});

/** Tests that the advice about a lost quorum counts the votes that the cluster would have after following it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QdeviceFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import { cluster, clusterState, node, quorum } from '../../../../builders/cluster.ts';
import { kernelPending, runCheck } from '../check-table.ts';

const oneVote = 'give pve1 one vote (set quorum_votes: 1 and raise config_version in /etc/pve/corosync.conf)';
const holdBack = 'reboot pve1 yourself when it suits you (nodes.pve1.reboot: never)';
const device = (votes: number, trusted = true): QdeviceFacts => ({ kind: 'configured', votes, trusted, evidence: 'as seen' });

function findBlocker(votes: readonly number[], qdevice?: QdeviceFacts) {
  const nodes = votes.map((count, index) => node(`pve${index + 1}`, { votes: count, facts: { pending: kernelPending } }));
  const findings = runCheck('quorum', { cluster: clusterState({ nodes, guests: [], membership: cluster(quorum(nodes, qdevice)) }) });
  return findings.find(({ severity }) => severity === 'blocker') ?? assert.fail('nothing blocks');
}

test('a pair with unequal votes needs equal votes before a quorum device helps', () => {
  const { evidence, advice } = findBlocker([2, 1]);
  assert.match(evidence, /^1 of 3 votes would be left, 2 are needed; pve1 has 2 votes;/);
  assert.equal(
    String(advice),
    `${oneVote}, then add a quorum device (pvecm qdevice setup ADDRESS), or accept it (accept_quorum_loss: true), or ${holdBack}`,
  );
});

test('a pair that has a quorum device needs only equal votes', () => {
  assert.equal(findBlocker([2, 1], device(1)).advice, `${oneVote}, or ${holdBack}`);
});

test('names the votes of a node that holds the majority of a larger cluster', () => {
  assert.equal(findBlocker([3, 1, 1]).advice, `${oneVote}, or ${holdBack}`);
  assert.equal(findBlocker([4, 1, 1, 1]).advice, `${oneVote}, or ${holdBack}`);
});

test('suggests removing a disconnected quorum device only where the nodes can do without it', () => {
  assert.match(String(findBlocker([1, 1, 1, 1], device(1, false)).advice), /pvecm qdevice remove$/);
  assert.doesNotMatch(String(findBlocker([1, 1], device(1, false)).advice), /remove/);
});

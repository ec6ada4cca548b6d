import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessQuorumWithoutNode } from '../../../../../src/stages/pve/preflight-checks/quorum/quorum-votes.ts';
import type { QdeviceFacts, QuorumFacts } from '../../../../../src/model/cluster/cluster-state.ts';
import { node, quorum } from '../../../../builders/cluster.ts';

const device = (votes: number, trusted = true): QdeviceFacts => ({
  kind: 'configured',
  votes,
  trusted,
  evidence: 'flags A,V on every node',
});
const nodes = (count: number) => Array.from({ length: count }, (_, index) => node(`pve${index + 1}`));

/** Each row gives the expected votes, the threshold, and the result when one node goes down. */
const table: readonly [
  cluster: string,
  count: number,
  qdevice: QdeviceFacts,
  differs: Partial<QuorumFacts>,
  expectedVotes: number,
  threshold: number,
  answer: 'yes' | 'yes, and one more' | 'no',
][] = [
  ['two nodes', 2, { kind: 'none' }, {}, 2, 2, 'no'],
  ['two nodes with two_node', 2, { kind: 'none' }, { threshold: 1, flags: ['2Node', 'Quorate', 'WaitForAll'] }, 2, 1, 'yes'],
  ['two nodes with a quorum device', 2, device(1), {}, 3, 2, 'yes'],
  ['three nodes', 3, { kind: 'none' }, {}, 3, 2, 'yes'],
  ['three nodes with a quorum device of two votes', 3, device(2), {}, 5, 3, 'yes'],
  ['four nodes', 4, { kind: 'none' }, {}, 4, 3, 'yes'],
  ['four nodes with a quorum device', 4, device(1), {}, 5, 3, 'yes, and one more'],
  ['five nodes', 5, { kind: 'none' }, {}, 5, 3, 'yes, and one more'],
];

for (const [cluster, count, qdevice, differs, expectedVotes, threshold, answer] of table)
  test(`${cluster}: ${expectedVotes} votes, ${threshold} needed; may one node go down: ${answer}`, () => {
    const facts = quorum(nodes(count), qdevice, differs);
    assert.equal(facts.expectedVotes, expectedVotes);
    assert.equal(facts.threshold, threshold);
    const verdict = assessQuorumWithoutNode(facts, nodes(count), 'pve1');
    const summary = verdict.kind === 'yes' ? (verdict.survivesOneMore ? 'yes, and one more' : 'yes') : 'no';
    assert.equal(summary, answer);
  });

test('refuses to take down a second of three nodes', () => {
  const [first, second, third] = [node('pve1'), node('pve2'), node('pve3', { online: false })];
  assert.equal(assessQuorumWithoutNode(quorum([first, second, third]), [first, second, third], 'pve1').kind, 'loses-quorum');
});

test('refuses to take down any of three nodes if the quorum device has lost its votes', () => {
  const facts = quorum(nodes(3), device(0), { expectedVotes: 5, threshold: 3 });
  assert.deepEqual(assessQuorumWithoutNode(facts, nodes(3), 'pve1'), { kind: 'loses-quorum', votesLeft: 2, threshold: 3, pair: false });
});

test('blocks every node if the quorum device is not trusted, regardless of the votes', () => {
  const facts = quorum(nodes(5), device(1, false));
  assert.deepEqual(assessQuorumWithoutNode(facts, nodes(5), 'pve1'), { kind: 'qdevice-untrusted', evidence: 'flags A,V on every node' });
});

test('refuses to take down any node without quorum', () => {
  assert.equal(assessQuorumWithoutNode(quorum(nodes(3), { kind: 'none' }, { quorate: false }), nodes(3), 'pve1').kind, 'not-quorate');
});

test('distinguishes two nodes without a tiebreaker from larger clusters that lack votes', () => {
  const verdict = assessQuorumWithoutNode(quorum(nodes(2)), nodes(2), 'pve2');
  assert.deepEqual(verdict, { kind: 'loses-quorum', votesLeft: 1, threshold: 2, pair: true });
});

test('counts all votes of a node that has more than the others', () => {
  const heavy = [node('pve1', { votes: 2 }), node('pve2'), node('pve3')];
  assert.equal(assessQuorumWithoutNode(quorum(heavy), heavy, 'pve1').kind, 'loses-quorum');
  assert.equal(assessQuorumWithoutNode(quorum(heavy), heavy, 'pve2').kind, 'yes');
});

test('subtracts no votes for a node that is already offline', () => {
  const five = [...nodes(4), node('pve5', { online: false })];
  assert.deepEqual(assessQuorumWithoutNode(quorum(five), five, 'pve5'), {
    kind: 'yes',
    votesLeft: 4,
    threshold: 3,
    spareVotes: 1,
    survivesOneMore: true,
  });
});

test('uses the smaller number if corosync counts more votes than the visible nodes have', () => {
  const seen = [node('pve1'), node('pve2'), node('pve3', { online: false })];
  assert.equal(assessQuorumWithoutNode(quorum(seen, { kind: 'none' }, { totalVotes: 3 }), seen, 'pve1').kind, 'loses-quorum');
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeOfflineNode, type OfflineNodeFacts, type OfflineNodeVerdict } from '../../../src/gates/admission/offline-nodes.ts';

const spare: OfflineNodeFacts = {
  isExcluded: true,
  isReachable: false,
  hostsMovedGuests: false,
  configuredNodeVotes: 4,
  quorum: { expectedVotes: 4, qdevice: { kind: 'none' } },
};
const qdevice = { kind: 'configured', votes: 1, trusted: true, evidence: '' } as const;

const cases: readonly (readonly [title: string, differs: Partial<OfflineNodeFacts>, verdict: OfflineNodeVerdict])[] = [
  ['tolerates an excluded node that is off', {}, 'tolerated'],
  ['refuses a node that is not excluded', { isExcluded: false }, 'not-excluded'],
  ['refuses a node that runs outside the cluster', { isReachable: true }, 'isolated'],
  ['refuses a node that went down with moved guests', { hostsMovedGuests: true }, 'hosts-guests'],
  ['refuses while the votes are unknown', { quorum: undefined }, 'votes-unknown'],
  ['refuses after the expected votes were lowered', { quorum: { expectedVotes: 3, qdevice: { kind: 'none' } } }, 'votes-overridden'],
  ['tolerates a node in a cluster with a quorum device', { quorum: { expectedVotes: 5, qdevice } }, 'tolerated'],
  ['counts the quorum device among the configured votes', { quorum: { expectedVotes: 4, qdevice } }, 'votes-overridden'],
];

for (const [title, differs, verdict] of cases) test(title, () => assert.equal(judgeOfflineNode({ ...spare, ...differs }), verdict));

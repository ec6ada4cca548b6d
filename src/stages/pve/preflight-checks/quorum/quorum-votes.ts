/** Counts the votes that a cluster keeps while one of its nodes is down. */
import type { QuorumFacts } from '../../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';

export type VotingNode = Pick<NodeFacts, 'name' | 'votes' | 'online'>;

/** Says whether the other nodes keep quorum when one node goes down. */
export type QuorumVerdict =
  /**
   * Quorum is kept. `spareVotes` is the number of votes above the quorum threshold. `survivesOneMore` is true if quorum would also survive
   * the failure of the remaining member with the most votes.
   */
  | {
      readonly kind: 'yes';
      readonly votesLeft: number;
      readonly threshold: number;
      readonly spareVotes: number;
      readonly survivesOneMore: boolean;
    }
  /** The cluster has no quorum now, so no node may go down. */
  | { readonly kind: 'not-quorate' }
  /** A quorum device is configured, but its vote is unreliable. */
  | { readonly kind: 'qdevice-untrusted'; readonly evidence: string }
  /**
   * Quorum would be lost. `pair` is true for a two-node cluster without a tie-breaker, which is the only case in which the administrator
   * may accept that loss.
   */
  | { readonly kind: 'loses-quorum'; readonly votesLeft: number; readonly threshold: number; readonly pair: boolean };

/**
 * Determines whether the cluster keeps quorum while one node is down, using corosync's rule that quorum needs more than half of the
 * expected votes (`man votequorum`). Call this again just before a reboot, not only during planning.
 *
 * @param nodes All nodes of the cluster, including the node that goes down.
 * @param leaving The node that goes down. If that node is already offline, no votes are lost.
 * @param device Pass `goes` if the machine that runs the quorum device goes down too.
 */
export function assessQuorumWithoutNode(
  quorum: QuorumFacts,
  nodes: readonly VotingNode[],
  leaving: string,
  device: 'stays' | 'goes' = 'stays',
): QuorumVerdict {
  if (!quorum.quorate) return { kind: 'not-quorate' };
  if (quorum.qdevice.kind === 'configured' && !quorum.qdevice.trusted)
    return { kind: 'qdevice-untrusted', evidence: quorum.qdevice.evidence };
  const lostVotes =
    sumVotes(nodes.filter((node) => node.online && node.name === leaving)) + (device === 'goes' ? countQdeviceVotes(quorum) : 0);
  const votesLeft = countCurrentVotes(quorum, nodes) - lostVotes;
  const { threshold } = quorum;
  if (votesLeft < threshold)
    return { kind: 'loses-quorum', votesLeft, threshold, pair: nodes.length === 2 && quorum.qdevice.kind === 'none' };
  const staying = nodes.filter((node) => node.online && node.name !== leaving).map((node) => node.votes);
  const largest = Math.max(0, ...staying, device === 'goes' ? 0 : countQdeviceVotes(quorum));
  return { kind: 'yes', votesLeft, threshold, spareVotes: votesLeft - threshold, survivesOneMore: votesLeft - largest >= threshold };
}

/**
 * Counts the votes present now. Corosync's total should equal the sum over the online nodes and the quorum device; if the two differ, the
 * smaller number is the safe one.
 */
function countCurrentVotes(quorum: QuorumFacts, nodes: readonly VotingNode[]): number {
  return Math.min(quorum.totalVotes, sumVotes(nodes.filter((node) => node.online)) + countQdeviceVotes(quorum));
}

function countQdeviceVotes(quorum: QuorumFacts): number {
  return quorum.qdevice.kind === 'configured' ? quorum.qdevice.votes : 0;
}

export function sumVotes(nodes: readonly VotingNode[]): number {
  return nodes.reduce((votes, node) => votes + node.votes, 0);
}

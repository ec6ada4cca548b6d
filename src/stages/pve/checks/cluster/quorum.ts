/** Quorum now, and whether it holds while each node is away. */
import { isSetInConfigFile } from '../../../../config/source.ts';
import { formatList } from '../../../../model/text/format.ts';
import { formatFixes } from '../../../../model/run/finding.ts';
import { formatGuestTitle, isKnownToBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { QuorumFacts } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, type EvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import {
  unknownFinding,
  getEvacuationSeverity,
  type PreflightCheck,
  type CheckContext,
  type FindingDraft,
  type CheckResult,
} from '../check-context.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';

export const checkQuorum: PreflightCheck = (context) => {
  const { membership } = context.snapshot;
  if (membership.kind === 'lone') return [];
  if (membership.unheard !== undefined) return describeIsolatedNode(context.snapshot.ownNode, membership.unheard);
  if (!membership.quorum.known) return unknownFinding('cluster', 'it is unknown whether the cluster has quorum', membership.quorum.why);
  const quorum = membership.quorum.value;
  if (!quorum.quorate)
    return {
      severity: 'blocker',
      subject: 'cluster',
      what: 'the cluster has no quorum',
      seen: `${quorum.totalVotes} of ${quorum.expectedVotes} votes are present, ${quorum.threshold} are needed`,
      next: 'bring the missing nodes or the quorum device back; pvecm status lists the members',
    };
  if (quorum.qdevice.kind === 'configured' && !quorum.qdevice.trusted) return describeUnreliableQdevice(quorum.qdevice.seen);
  // A cluster of one node has no other node that could lose quorum.
  if (context.snapshot.nodes.length === 1) return [];
  const losses = context.checkedNodes.flatMap((node) => checkQuorumWithoutNode(node.name, quorum, context));
  return [losses, checkQuorumMargin(quorum, context)].flat();
};

function describeIsolatedNode(ownNode: string, seen: string): FindingDraft {
  // What a node keeps that was taken out of its cluster by hand.
  const leftOver = seen.startsWith('/etc/corosync/') ? '; when it was taken out of it for good: rm /etc/corosync/corosync.conf' : '';
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `${ownNode} belongs to a cluster, but has not joined it`,
    seen,
    next: `on ${ownNode}: journalctl -b -u corosync -u pve-cluster; bring it back into the cluster first${leftOver}`,
  };
}

function describeUnreliableQdevice(seen: string): FindingDraft {
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: 'the vote of the quorum device cannot be relied on',
    seen,
    next: 'get corosync-qdevice to connect and vote on every node (pvecm status shows A,V for each), or remove the device with: pvecm qdevice remove',
  };
}

/** The guest behind the quorum device, where it goes down with its node. */
function findAffectedQdeviceGuest(node: string, { qdevice }: QuorumFacts, { config, snapshot }: CheckContext): GuestFacts | undefined {
  if (qdevice.kind === 'none' || qdevice.guest === undefined || !snapshot.guests.known) return undefined;
  const guest = snapshot.guests.value.find(({ vmid }) => vmid === qdevice.guest);
  if (guest?.node !== node || !isKnownToBeRunning(guest)) return undefined;
  return stoppingMethods.includes(chooseEvacuationMethod(guest, snapshot, config)) ? guest : undefined;
}

const stoppingMethods: readonly EvacuationMethod[] = ['leave', 'shutdown', 'ha-stop'];

function checkQuorumWithoutNode(node: string, quorum: QuorumFacts, context: CheckContext): CheckResult {
  const { config, snapshot } = context;
  const voting = findAffectedQdeviceGuest(node, quorum, context);
  const verdict = assessQuorumWithoutNode(quorum, snapshot.nodes, node, voting === undefined ? 'stays' : 'goes');
  if (verdict.kind !== 'loses-quorum') return [];
  if (voting !== undefined && assessQuorumWithoutNode(quorum, snapshot.nodes, node).kind === 'yes')
    return {
      severity: getEvacuationSeverity(node, context),
      subject: node,
      what: `the cluster would lose quorum while ${node} is away: the quorum device runs in ${formatGuestTitle(voting)}, which goes down with it`,
      seen: `${verdict.votesLeft} of ${quorum.expectedVotes} votes would be left, ${verdict.threshold} are needed`,
      next: `let it move (guests.by_vmid.${voting.vmid}: migrate), or run corosync-qnetd on a machine outside of the cluster`,
    };
  const seen = `${verdict.votesLeft} of ${quorum.expectedVotes} votes would be left, ${verdict.threshold} are needed`;
  const what = `the cluster would lose quorum while ${node} is away`;
  const severity = getEvacuationSeverity(node, context);
  if (!verdict.pair) return { severity, subject: node, what, seen, next: `bring all nodes and votes back before ${node} goes away` };
  const standsStill = 'meanwhile /etc/pve is read-only and no guest can be started or changed';
  if (!snapshot.ha.known) return unknownFinding(node, `${what}, and it is unknown whether HA is in use`, snapshot.ha.why);
  if (snapshot.ha.value.kind === 'used')
    return {
      severity,
      subject: node,
      what: `${what}, and the HA manager would fence the other node`,
      seen: `${seen}; HA is in use`,
      next: 'add a quorum device (pvecm qdevice setup); or take the HA resources out for the time and set accept_quorum_loss',
    };
  if (config.accept_quorum_loss)
    return {
      severity: 'warning',
      subject: node,
      what: `${what}, as accept_quorum_loss allows`,
      seen: `${seen}; ${standsStill}`,
      next: 'nothing; a quorum device would avoid it',
    };
  const accepting = 'accept_quorum_loss: true';
  const fixes = [
    { how: 'add a quorum device (pvecm qdevice setup)' },
    isSetInConfigFile(config, ['accept_quorum_loss']) ? { how: `accept it with ${accepting}` } : { how: 'accept it', lines: [accepting] },
  ];
  return { severity, subject: node, what, seen: `${seen}; ${standsStill}`, next: formatFixes(fixes), fixes };
}

/** A healthy cluster of three cannot lose a second node, so this is said and no more. */
function checkQuorumMargin(quorum: QuorumFacts, { snapshot, checkedNodes: inQuestion }: CheckContext): CheckResult {
  const tight = inQuestion.filter((node) => {
    const verdict = assessQuorumWithoutNode(quorum, snapshot.nodes, node.name);
    return node.online && verdict.kind === 'yes' && !verdict.survivesOneMore;
  });
  if (tight.length === 0) return [];
  return {
    severity: 'info',
    subject: 'cluster',
    what: `while ${tight.length === 1 ? '' : 'one of '}${formatList(tight.map((node) => node.name))} reboots, losing another node would cost quorum`,
    seen: `${quorum.totalVotes} of ${quorum.expectedVotes} votes are present, ${quorum.threshold} are needed`,
    next: '',
  };
}

/** What of a node counts here. */
export type VotingNode = Pick<NodeFacts, 'name' | 'votes' | 'online'>;

/**
 * The vote arithmetic of corosync: may this node go down without the others losing quorum? Pure. More than half
 * of the expected votes are needed (`man votequorum`). It has to be asked again right before a reboot, not only when the plan is made.
 */
export type QuorumVerdict =
  /** `spareVotes` are left above the threshold; `survivesOneMore` when the largest voter could fail on top of it. */
  | {
      readonly kind: 'yes';
      readonly votesLeft: number;
      readonly threshold: number;
      readonly spareVotes: number;
      readonly survivesOneMore: boolean;
    }
  /** There is no quorum now, so nothing may leave. */
  | { readonly kind: 'not-quorate' }
  /** A quorum device is configured, but its vote cannot be relied on. */
  | { readonly kind: 'qdevice-untrusted'; readonly seen: string }
  /** `pair` for two nodes with nothing to break the tie: the one case that an administrator may accept. */
  | { readonly kind: 'loses-quorum'; readonly votesLeft: number; readonly threshold: number; readonly pair: boolean };

/**
 * @param nodes all nodes of the cluster, the leaving one included
 * @param leaving the name of the node that is to go down; one that is offline already takes no votes with it
 * @param device `goes`: the machine behind the quorum device goes down, too
 */
export function assessQuorumWithoutNode(
  quorum: QuorumFacts,
  nodes: readonly VotingNode[],
  leaving: string,
  device: 'stays' | 'goes' = 'stays',
): QuorumVerdict {
  if (!quorum.quorate) return { kind: 'not-quorate' };
  if (quorum.qdevice.kind === 'configured' && !quorum.qdevice.trusted) return { kind: 'qdevice-untrusted', seen: quorum.qdevice.seen };
  const going =
    sumVotes(nodes.filter((node) => node.online && node.name === leaving)) + (device === 'goes' ? countQdeviceVotes(quorum) : 0);
  const votesLeft = countCurrentVotes(quorum, nodes) - going;
  const { threshold } = quorum;
  if (votesLeft < threshold)
    return { kind: 'loses-quorum', votesLeft, threshold, pair: nodes.length === 2 && quorum.qdevice.kind === 'none' };
  const staying = nodes.filter((node) => node.online && node.name !== leaving).map((node) => node.votes);
  const largest = Math.max(0, ...staying, device === 'goes' ? 0 : countQdeviceVotes(quorum));
  return { kind: 'yes', votesLeft, threshold, spareVotes: votesLeft - threshold, survivesOneMore: votesLeft - largest >= threshold };
}

/** Corosync's total and the votes of the nodes that are seen online should be the same; while they differ, the smaller is the careful one. */
function countCurrentVotes(quorum: QuorumFacts, nodes: readonly VotingNode[]): number {
  return Math.min(quorum.totalVotes, sumVotes(nodes.filter((node) => node.online)) + countQdeviceVotes(quorum));
}

function countQdeviceVotes(quorum: QuorumFacts): number {
  return quorum.qdevice.kind === 'configured' ? quorum.qdevice.votes : 0;
}

function sumVotes(nodes: readonly VotingNode[]): number {
  return nodes.reduce((votes, node) => votes + node.votes, 0);
}

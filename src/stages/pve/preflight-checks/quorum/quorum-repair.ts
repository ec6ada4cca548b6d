/** Finds the changes to a cluster that let every node reboot without losing quorum. The votes are counted again for each candidate. */
import type { QuorumFacts } from '../../../../model/cluster/cluster-state.ts';
import { formatList } from '../../../../model/text/format.ts';
import { assessQuorumWithoutNode, sumVotes, type VotingNode } from './quorum-votes.ts';
import { cmd, joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

interface Voters {
  readonly nodes: readonly VotingNode[];
  readonly qdeviceVotes: number;
  /** The node whose reboot also stops the quorum device. */
  readonly qdeviceNode: string | undefined;
  /** With corosync's `two_node` option, one vote is a quorum. */
  readonly isTwoNode: boolean;
}

interface VoterChange {
  readonly how: RichText;
  readonly apply: (voters: Voters) => Voters;
}

export interface QuorumRepair {
  readonly how: RichText;
  /** The nodes that do not have exactly one vote, if that is a part of the problem. */
  readonly unequalNodes: readonly VotingNode[];
}

export const moveQdeviceAdvice = 'run corosync-qnetd on a machine outside the cluster';

const moveQdevice: VoterChange = { how: moveQdeviceAdvice, apply: (voters) => ({ ...voters, qdeviceNode: undefined }) };
const addQdevice: VoterChange = {
  how: rich`add a quorum device (${cmd`pvecm qdevice setup ADDRESS`})`,
  apply: (voters) => ({ ...voters, qdeviceVotes: 1, isTwoNode: false }),
};

export function findQuorumRepair(facts: { readonly quorum: QuorumFacts } & Pick<Voters, 'nodes' | 'qdeviceNode'>): QuorumRepair {
  const { quorum, nodes, qdeviceNode } = facts;
  const qdeviceVotes = quorum.qdevice.kind === 'configured' ? quorum.qdevice.votes : 0;
  const voters = { nodes, qdeviceVotes, qdeviceNode, isTwoNode: quorum.flags.includes('2Node') };
  const offline = nodes.filter(({ online }) => !online).map(({ name }) => name);
  const unequal = nodes.filter(({ votes }) => votes !== 1);
  const start: VoterChange = {
    how: `bring ${formatList(offline)} back online`,
    apply: editNodes({ online: true }),
  };
  const equalize: VoterChange = {
    how: `give ${formatList(unequal.map(({ name }) => name))} one vote (set quorum_votes: 1 and raise config_version in /etc/pve/corosync.conf)`,
    apply: editNodes({ votes: 1 }),
  };
  // `pvecm qdevice setup` refuses a cluster with an odd number of nodes.
  const mayAddQdevice = qdeviceVotes === 0 && nodes.length % 2 === 0;
  const candidates: readonly VoterChange[] = [
    ...(offline.length > 0 ? [start] : []),
    ...(unequal.length > 0 ? [equalize] : []),
    ...(qdeviceNode === undefined ? [] : [moveQdevice]),
    ...(mayAddQdevice ? [addQdevice] : []),
  ];
  const areEnough = (changes: readonly VoterChange[]): boolean =>
    survivesEveryReboot(changes.reduce((before, { apply }) => apply(before), voters));
  // Corosync then counts fewer votes, or expects more, than the configuration of the nodes explains.
  if (areEnough([]) || !areEnough(candidates))
    return { how: 'find out which votes are missing; pvecm status lists the members', unequalNodes: [] };
  const needed = candidates.reduceRight((kept, change) => {
    const others = kept.filter((other) => other !== change);
    return areEnough(others) ? others : kept;
  }, candidates);
  return {
    how: joinText(
      needed.map(({ how }) => how),
      ', then ',
    ),
    unequalNodes: needed.includes(equalize) ? unequal : [],
  };
}

export function keepsQuorumWithoutQdevice(nodes: readonly VotingNode[]): boolean {
  return survivesEveryReboot({ nodes, qdeviceVotes: 0, qdeviceNode: undefined, isTwoNode: false });
}

function editNodes(changes: Partial<VotingNode>): VoterChange['apply'] {
  return (voters) => ({ ...voters, nodes: voters.nodes.map((node) => ({ ...node, ...changes })) });
}

function survivesEveryReboot({ nodes, qdeviceVotes, qdeviceNode, isTwoNode }: Voters): boolean {
  const expectedVotes = sumVotes(nodes) + qdeviceVotes;
  const totalVotes = sumVotes(nodes.filter(({ online }) => online)) + qdeviceVotes;
  const threshold = isTwoNode ? 1 : Math.floor(expectedVotes / 2) + 1;
  const quorum: QuorumFacts = {
    quorate: totalVotes >= threshold,
    expectedVotes,
    totalVotes,
    threshold,
    flags: [],
    qdevice: qdeviceVotes === 0 ? { kind: 'none' } : { kind: 'configured', votes: qdeviceVotes, trusted: true, evidence: '' },
  };
  return nodes.every(({ name }) => assessQuorumWithoutNode(quorum, nodes, name, name === qdeviceNode ? 'goes' : 'stays').kind === 'yes');
}

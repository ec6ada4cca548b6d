/** Reads the quorum, and builds the list of cluster members with their votes. */
import { buildNodeConnectionTarget, type HostShell } from '../../../../clients/core/command.ts';
import { corosyncConfiguredVotesQuery, type CorosyncConfiguredVotes } from '../../../../clients/proxmox/cluster/corosync-config.ts';
import { readClusterMembers, type ClusterMemberList } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { arpTableQuery } from '../../clients/neighbours.ts';
import { qdeviceQuery } from '../../../../clients/proxmox/pvesh.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { buildQuorumFacts, quorumQuery } from '../../../../clients/proxmox/cluster/quorum.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { knownValue, mapQueryResult, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { ClusterMembership, QuorumFacts } from '../../../../model/cluster/cluster-state.ts';
import type { Host } from '../../../../ports/shell.ts';
import type { GuestAndHaState } from '../guests/observe-guests.ts';
import { tryQueries, tryRead } from '../try-read.ts';

export const noVotes: CorosyncConfiguredVotes = { nodes: [], device: false };

interface QuorumObservation {
  readonly quorum: QueryResult<QuorumFacts>;
  readonly configured: QueryResult<CorosyncConfiguredVotes>;
}

/** Reads the cluster's quorum. The QDevice is only queried if corosync's configuration or vote count shows that the cluster has one. */
export async function observeQuorum(local: HostShell): Promise<QuorumObservation> {
  const { quorum, configured } = await tryQueries(local, { quorum: quorumQuery, configured: corosyncConfiguredVotesQuery });
  if (!quorum.known) return { quorum, configured };
  const hasQdeviceVotes = quorum.value.qdeviceVotes !== undefined || quorum.value.flags.includes('Qdevice');
  const device =
    hasQdeviceVotes || !configured.known || configured.value.device
      ? await tryQuery(local, qdeviceQuery)
      : knownValue({ kind: 'none' } as const);
  return { quorum: mapQueryResult(device, (state) => buildQuorumFacts(quorum.value, state)), configured };
}

/** Detects whether the QDevice runs in a guest of this cluster, by comparing its MAC address with those of the guests. */
export async function addQdeviceGuest(
  quorum: QueryResult<QuorumFacts>,
  macs: ReadonlyMap<string, number>,
  local: HostShell,
): Promise<QueryResult<QuorumFacts>> {
  if (!quorum.known || quorum.value.qdevice.kind === 'none' || quorum.value.qdevice.host === undefined) return quorum;
  const { qdevice } = quorum.value;
  const neighbours = await tryQuery(local, arpTableQuery);
  const guest = neighbours.known ? macs.get(neighbours.value.get(quorum.value.qdevice.host) ?? '') : undefined;
  return guest === undefined ? quorum : knownValue({ ...quorum.value, qdevice: { ...qdevice, guest } });
}

/** Describes the cluster's membership and quorum. The quorum is reported as unknown if the votes of any node are unknown. */
export function buildMembership(
  members: ClusterMemberList,
  quorum: QueryResult<QuorumFacts>,
  configured: QueryResult<CorosyncConfiguredVotes>,
): ClusterMembership {
  if (members.kind === 'lone') return { kind: 'lone' };
  const { name, noContactReason } = members;
  if (noContactReason !== undefined) return { kind: 'cluster', name, quorum: unknownValue(noContactReason), noContactReason };
  const uncounted = configured.known ? members.nodes.filter(({ name }) => !configured.value.nodes.some((node) => node.name === name)) : [];
  if (!configured.known) return { kind: 'cluster', name: members.name, quorum: configured };
  if (uncounted.length > 0)
    return {
      kind: 'cluster',
      name: members.name,
      quorum: unknownValue(`corosync's node list lacks ${uncounted.map((node) => node.name).join(', ')}`),
    };
  return { kind: 'cluster', name: members.name, quorum };
}

export function listMemberHosts(members: ClusterMemberList): readonly Host[] {
  if (members.kind === 'lone') return [{ name: members.ownNode, own: true }];
  return members.nodes.map((node) => buildNodeConnectionTarget(node, members.ownNode));
}

/** Reads the member list again if a member did not answer, because it may have left the cluster while its query timed out. */
export async function markDepartedMembers(
  members: ClusterMemberList,
  hosts: readonly NodeFacts['host'][],
  local: HostShell,
): Promise<ClusterMemberList> {
  if (members.kind === 'lone' || members.nodes.every(({ online }, index) => !online || hosts[index]?.answered === true)) return members;
  const read = await tryRead(() => readClusterMembers(local));
  const latest = read.known && read.value.kind === 'cluster' ? read.value : undefined;
  // Without a new list, only the nodes that answered are known to be there.
  const isOnline = (name: string, index: number): boolean =>
    latest?.nodes.some((node) => node.name === name && node.online) ?? hosts[index]?.answered === true;
  const nodes = members.nodes.map((node, index) => ({ ...node, online: node.online && isOnline(node.name, index) }));
  return { ...members, quorate: members.quorate && latest?.quorate !== false, nodes };
}

export function buildNodeFacts(
  members: ClusterMemberList,
  configured: QueryResult<CorosyncConfiguredVotes>,
  hosts: readonly NodeFacts['host'][],
  rows: GuestAndHaState['nodes'],
): readonly NodeFacts[] {
  const getProcessors = (name: string): Pick<NodeFacts, 'processors'> => {
    const processors = rows.known ? rows.value.find((row) => row.name === name)?.processors : undefined;
    return processors === undefined ? {} : { processors };
  };
  if (members.kind === 'lone') {
    const name = members.ownNode;
    return [{ name, nodeId: 0, votes: 0, online: true, host: hosts[0] ?? notQueriedHost(name), ...getProcessors(name) }];
  }
  return members.nodes.map(({ name, nodeId, online, address }, index) => {
    // Defaulting to 0 votes is safe: if the votes are unknown, `buildMembership` reports the quorum as unknown, and no node is rebooted.
    const votes = configured.known ? (configured.value.nodes.find((node) => node.name === name)?.votes ?? 0) : 0;
    return {
      name,
      nodeId,
      votes,
      online,
      host: hosts[index] ?? notQueriedHost(name),
      ...(address === undefined ? {} : { address }),
      ...getProcessors(name),
    };
  });
}

function notQueriedHost(name: string): NodeFacts['host'] {
  return { answered: false, code: 'no-answer', why: `${name} was not queried` };
}

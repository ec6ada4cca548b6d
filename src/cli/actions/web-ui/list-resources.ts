/** Lists all nodes and guests, so that the web UI can check a user's privileges on each of them. Only root can read the complete list. */
import type { HostShell } from '../../../clients/core/command.ts';
import { readClusterMembers, guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../../clients/core/query.ts';
import type { ClusterResources } from '../../../model/cluster/cluster-resources.ts';

export async function listClusterResources(ownNode: HostShell): Promise<ClusterResources> {
  const [members, guests] = await Promise.all([readClusterMembers(ownNode), runQuery(ownNode, guestLocationsQuery)]);
  return {
    nodes: members.kind === 'lone' ? [members.ownNode] : members.nodes.map(({ name }) => name),
    guests: guests.map(({ vmid, node }) => ({ vmid, node })),
  };
}

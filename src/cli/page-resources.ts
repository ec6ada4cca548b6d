/** Lists the nodes and guests on which the page checks an account's privileges. Only root can read the complete list. */
import type { At } from '../clients/at.ts';
import { askMembers, vmlistQuery } from '../clients/pmxcfs.ts';
import { ask } from '../clients/query.ts';
import type { ClusterResources } from '../model/cluster-resources.ts';

export async function listResources(ownNode: At): Promise<ClusterResources> {
  const [members, guests] = await Promise.all([askMembers(ownNode), ask(ownNode, vmlistQuery)]);
  return {
    nodes: members.kind === 'lone' ? [members.ownNode] : members.nodes.map(({ name }) => name),
    guests: guests.map(({ vmid, node }) => ({ vmid, node })),
  };
}

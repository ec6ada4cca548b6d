import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import { getMachineSshTarget } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Host } from '../../ports/shell.ts';

/** Returns the host for running commands inside a guest. It is reached through its node unless the configuration specifies SSH. */
export function getGuestCommandTarget(
  guest: GuestFacts,
  { nodes, ownNode }: Pick<ClusterState, 'nodes' | 'ownNode'>,
  config: Pick<Config, 'guests' | 'machines'>,
): Host {
  const { vmid, kind, node: home } = guest;
  const name = formatGuestTitle(guest);
  const node = buildNodeConnectionTarget(nodes.find((node) => node.name === home) ?? { name: home }, ownNode);
  return { name, own: false, ...getMachineSshTarget(config, { machine: name, guest }), through: { node, kind, vmid } };
}

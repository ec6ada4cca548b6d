/** Reads which guests run on a node that is rolled back from outside the cluster. The cluster's own status of them is unknown or outdated. */
import { buildNodeConnectionTarget, type HostShell } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { vmProcessesQuery } from '../../../../clients/linux/processes.ts';
import { runningContainersQuery } from '../../../../clients/proxmox/guests/qm-pct.ts';
import type { Runtime } from '../../../../engine/context/runtime.ts';
import { isRepairedOutsideCluster } from '../../../../gates/rollback/node-rollback.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { knownValue, mapQueryResult } from '../../../../model/query-result.ts';
import { guestStateQuery } from '../../clients/guest-state.ts';
import { tryQueries } from '../try-read.ts';
import { findNodeRollback } from '../../../../model/run/run-spec.ts';

export async function addStatusOfIsolatedGuests(
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<ClusterState> {
  const node = cluster.nodes.find(({ name }) => isRepairedOutsideCluster(cluster, name, findNodeRollback(config)));
  if (node === undefined || !cluster.guests.known) return cluster;
  const shell: HostShell = { shell: ports.shell, host: buildNodeConnectionTarget(node, cluster.ownNode) };
  const { processes, containers } = await tryQueries(shell, { processes: vmProcessesQuery, containers: runningContainersQuery });
  const readStatus = async (guest: GuestFacts): Promise<GuestFacts['status']> => {
    const isListed =
      guest.kind === 'lxc'
        ? mapQueryResult(containers, (running) => running.includes(guest.vmid))
        : mapQueryResult(processes, (pids) => Object.hasOwn(pids, guest.vmid));
    if (!isListed.known) return isListed;
    if (!isListed.value) return knownValue({ kind: 'stopped' });
    // A killed VM leaves its PID file behind.
    const state = await tryQuery(shell, guestStateQuery(guest));
    if (!state.known) return state;
    return state.value.kind === 'here' ? knownValue(state.value.status) : guest.status;
  };
  const guests: GuestFacts[] = [];
  for (const guest of cluster.guests.value) guests.push(guest.node === node.name ? { ...guest, status: await readStatus(guest) } : guest);
  return { ...cluster, guests: knownValue(guests) };
}

/**
 * Reads the running tasks of Proxmox Backup Servers that run inside guests. A guest is only queried if draining its node would restart it,
 * because a live migration does not interrupt its tasks.
 */
import { backupServerTasksQuery } from '../../../clients/proxmox/backup-server.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { knownValue } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { evacuationRestartsGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { getGuestCommandTarget } from '../../../engine/machines/guest-host.ts';
import type { Runtime } from '../../../engine/runtime.ts';

type QueryRuntime = Pick<Runtime, 'ports' | 'config'>;

export async function addBackupServerTasksToGuests(cluster: ClusterState, runtime: QueryRuntime): Promise<ClusterState> {
  const { guests } = cluster;
  if (!guests.known || !guests.value.some((guest) => isInterruptedBackupServer(guest, cluster, runtime))) return cluster;
  const all = guests.value.map(async (guest) => ({ ...guest, ...(await readBackupServerTasks(guest, cluster, runtime)) }));
  return { ...cluster, guests: knownValue(await Promise.all(all)) };
}

export async function readBackupServerTasks(
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: QueryRuntime,
): Promise<Pick<GuestFacts, 'serverTasks'>> {
  if (!isInterruptedBackupServer(guest, cluster, runtime)) return {};
  const host = getGuestCommandTarget(guest, cluster, runtime.config);
  return { serverTasks: await tryQuery({ shell: runtime.ports.shell, host }, backupServerTasksQuery) };
}

function isInterruptedBackupServer(guest: GuestFacts, cluster: ClusterState, { config }: QueryRuntime): boolean {
  const machine = findMachineConfigByVmid(config, guest.vmid)?.[1];
  // If the guest's name differs from the configured name, the VMID now belongs to a different guest. An empty name is accepted, because
  // guest names are briefly unknown after a node boots.
  const isServer = machine?.kind === 'pbs' && (guest.name === '' || machine.name === guest.name);
  return isServer && mayGuestBeRunning(guest) && evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind);
}

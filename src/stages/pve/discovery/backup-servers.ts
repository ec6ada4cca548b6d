/** What backup servers in guests work on. Asked only of those that are restarted when their node is emptied: a live migration interrupts nobody. */
import { backupServerTasksQuery } from '../../../clients/proxmox/backup-server.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import { needsEvacuation, type GuestFacts } from '../../../model/guests/guest.ts';
import { knownValue } from '../../../model/query-result.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { methodRestartsGuest, chooseEvacuationMethod } from '../../../model/guests/evacuation-method.ts';
import { getGuestHost } from '../../../engine/machines/guest-host.ts';
import type { Runtime } from '../../../engine/runtime.ts';

type QueryRuntime = Pick<Runtime, 'ports' | 'config'>;

export async function addBackupServerTasks(seen: ClusterState, site: QueryRuntime): Promise<ClusterState> {
  const { guests } = seen;
  if (!guests.known || !guests.value.some((guest) => isInterruptedBackupServer(guest, seen, site))) return seen;
  const all = guests.value.map(async (guest) => ({ ...guest, ...(await readBackupServerTasks(guest, seen, site)) }));
  return { ...seen, guests: knownValue(await Promise.all(all)) };
}

export async function readBackupServerTasks(
  guest: GuestFacts,
  seen: ClusterState,
  site: QueryRuntime,
): Promise<Pick<GuestFacts, 'serverTasks'>> {
  if (!isInterruptedBackupServer(guest, seen, site)) return {};
  const host = getGuestHost(guest, seen, site.config);
  return { serverTasks: await tryQuery({ shell: site.ports.shell, host }, backupServerTasksQuery) };
}

function isInterruptedBackupServer(guest: GuestFacts, seen: ClusterState, { config }: QueryRuntime): boolean {
  const machine = findMachineConfigByVmid(config, guest.vmid)?.[1];
  // A guest with another name is another guest. For a while after a boot of its node the name is unknown.
  const isServer = machine?.kind === 'pbs' && (guest.name === '' || machine.name === guest.name);
  return isServer && needsEvacuation(guest) && methodRestartsGuest(chooseEvacuationMethod(guest, seen, config), guest.kind);
}

/** What backup servers in guests work on. Asked only of those that are restarted when their node is emptied: a live migration interrupts nobody. */
import { serverTasksQuery } from '../../../clients/backup-server.ts';
import { attempt } from '../../../clients/query.ts';
import { machineByVmid } from '../../../config/patched-machines.ts';
import { needsPlace, type GuestFacts } from '../../../model/guest.ts';
import { known } from '../../../model/reading.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { startsAnew, wayFor } from '../../../model/way.ts';
import { guestHost } from '../../../run/guest-host.ts';
import type { Site } from '../../../run/site.ts';

type Asking = Pick<Site, 'ports' | 'config'>;

export async function withBackupServers(seen: Snapshot, site: Asking): Promise<Snapshot> {
  const { guests } = seen;
  if (!guests.known || !guests.value.some((guest) => mayCutOff(guest, seen, site))) return seen;
  const all = guests.value.map(async (guest) => ({ ...guest, ...(await serverTasksIn(guest, seen, site)) }));
  return { ...seen, guests: known(await Promise.all(all)) };
}

export async function serverTasksIn(guest: GuestFacts, seen: Snapshot, site: Asking): Promise<Pick<GuestFacts, 'serverTasks'>> {
  if (!mayCutOff(guest, seen, site)) return {};
  const host = guestHost(guest, seen, site.config);
  return { serverTasks: await attempt({ shell: site.ports.shell, host }, serverTasksQuery) };
}

function mayCutOff(guest: GuestFacts, seen: Snapshot, { config }: Asking): boolean {
  const machine = machineByVmid(config, guest.vmid)?.[1];
  // A guest with another name is another guest. For a while after a boot of its node the name is unknown.
  const isServer = machine?.kind === 'pbs' && (guest.name === '' || machine.name === guest.name);
  return isServer && needsPlace(guest) && startsAnew(wayFor(guest, seen, config), guest.kind);
}

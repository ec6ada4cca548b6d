/** Finds out which guests are the name servers of the local node. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { isDnsServerResponding } from '../../../../clients/linux/service-check.ts';
import type { ClusterState, NameServerLocation } from '../../../../model/cluster/cluster-state.ts';
import { getHaServiceId, isKnownToBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { Ports } from '../../../../ports/ports.ts';
import { arpTableQuery, ipv6NeighboursQuery } from '../../clients/neighbours.ts';
import { listHaServices } from '../guests/ha-settled.ts';
import type { GuestAndHaState } from '../guests/observe-guests.ts';
import { tryRead } from '../try-read.ts';
import { findGuestByStaticAddress } from './static-addresses.ts';

/** The query only has to make the kernel resolve the server's MAC address. A short timeout keeps a dead entry from slowing discovery. */
const contactTimeoutMs = 500;

/**
 * Looks up each name server's MAC address in the local neighbour table, so that no guest has to be entered. Nothing is queried unless there
 * are at least two name servers, because a single one cannot be kept in service.
 *
 * @param previous The result of an earlier discovery. It identifies a server that is down now.
 */
export async function locateNameServers(
  addresses: QueryResult<readonly string[]>,
  view: Pick<GuestAndHaState, 'guests' | 'macs' | 'configs' | 'ha'>,
  local: HostShell,
  ports: Pick<Ports, 'net' | 'clock'>,
  previous: ClusterState['nameServers'],
): Promise<Pick<ClusterState, 'nameServers'>> {
  const unique = [...new Set(valueOrDefault(addresses, []))];
  if (addresses.known && unique.length < 2) return {};
  const before = previous?.known === true ? previous.value : undefined;
  const locate = async (guests: readonly GuestFacts[]): Promise<readonly NameServerLocation[]> => {
    const neighbours = await readNeighbours(unique, local, ports);
    return unique.map((address): NameServerLocation => {
      const earlier = before?.find((server) => server.address === address);
      const mac = neighbours.get(address);
      const configured = mac === undefined ? findGuestByStaticAddress(address, guests, view.configs) : undefined;
      const vmid = view.macs.get(mac ?? '') ?? earlier?.vmid ?? configured;
      if (vmid !== undefined) return { address, vmid };
      const stopped = guests.filter((guest) => mayBeDown(guest) || wasRestartedForHaMaintenance(guest, view.ha)).map((guest) => guest.vmid);
      const stoppedVmids = stopped.filter((one) => earlier?.stoppedVmids?.includes(one) ?? true);
      return { address, stoppedVmids, missingSinceMs: earlier?.missingSinceMs ?? ports.clock.now() };
    });
  };
  const { guests } = view;
  const current = !addresses.known ? addresses : !guests.known ? guests : await tryRead(() => locate(guests.value));
  return { nameServers: current.known || previous?.known !== true ? current : previous };
}

/** The reported status is up to ten seconds old, so a guest that is being moved may be down although it is reported as running. */
function mayBeDown(guest: GuestFacts): boolean {
  return !guest.template && (!isKnownToBeRunning(guest) || guest.lock === 'migrate' || (guest.ha?.crmState ?? 'started') !== 'started');
}

/** The HA manager reports such a container as started before it runs on its new node. */
function wasRestartedForHaMaintenance(guest: GuestFacts, ha: ClusterState['ha']): boolean {
  return (
    guest.kind === 'lxc' &&
    listHaServices({ ha }).some(({ sid, maintenanceNode }) => sid === getHaServiceId(guest) && maintenanceNode !== undefined)
  );
}

async function readNeighbours(addresses: readonly string[], local: HostShell, ports: Pick<Ports, 'net'>): Promise<Map<string, string>> {
  await Promise.all(addresses.map((address) => isDnsServerResponding(address, 'udp', ports, contactTimeoutMs)));
  const queries = addresses.some((address) => address.includes(':')) ? [arpTableQuery, ipv6NeighboursQuery] : [arpTableQuery];
  const tables = await Promise.all(queries.map((query) => runQuery(local, query)));
  return new Map(tables.flatMap((table) => [...table]));
}

/** Identifies a guest behind a router, where no neighbour table shows it, by the address in its configuration. */
import type { GuestConfigFile } from '../../../../clients/proxmox/guests/guest-config.ts';
import { isKnownToBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { QueryResult } from '../../../../model/query-result.ts';

/** A clone keeps the address of its original, so only a guest that is the only running one with the address counts. */
export function findGuestByStaticAddress(
  address: string,
  guests: readonly GuestFacts[],
  configs: QueryResult<ReadonlyMap<number, GuestConfigFile>>,
): number | undefined {
  if (!configs.known) return undefined;
  const owners = guests.filter(
    (guest) => isKnownToBeRunning(guest) && configs.value.get(guest.vmid)?.staticAddresses.includes(address.toLowerCase()) === true,
  );
  return owners.length === 1 ? owners[0]?.vmid : undefined;
}

/** Says what a machine does for the guests that need it for their storage: it either stores their disks, or only routes to them. */
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatShortList } from '../../model/text/format.ts';
import {
  listStoragesServedByMachine,
  listStoragesUsedByGuest,
  type MachineIdentity,
  type StorageTopology,
} from '../disruption/dependencies.ts';

/**
 * Returns a phrase such as `stores the disks of vm 101 (web)`.
 *
 * @param consumers Some of the guests that `listGuestsUsingMachineStorage` returns for the machine.
 */
export function describeStorageRole(machine: MachineIdentity, consumers: readonly GuestFacts[], cluster: StorageTopology): string {
  const served = listStoragesServedByMachine(machine, cluster);
  const isServed = (guest: GuestFacts): boolean =>
    served.some((storage) => !guest.config.known || listStoragesUsedByGuest(guest, cluster).includes(storage));
  const describe = (role: string, guests: readonly GuestFacts[]): readonly string[] =>
    guests.length === 0 ? [] : [`${role} ${formatShortList(guests.map(formatGuestTitle))}`];
  return [
    ...describe('stores the disks of', consumers.filter(isServed)),
    ...describe(
      'is the router to the storage of',
      consumers.filter((guest) => !isServed(guest)),
    ),
  ].join(' and ');
}

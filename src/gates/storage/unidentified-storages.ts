/**
 * Finds the shared storages whose server is unknown, because their type is. Any machine may be that server, except for a guest that has its
 * own disks there.
 */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, type GuestPolicyConfig } from '../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { formatShortList } from '../../model/text/format.ts';
import { listRequiredStorages, type MachineIdentity } from '../disruption/dependencies.ts';

export interface UnidentifiedStorage {
  readonly storage: string;
  readonly type: string;
  /** The guests that would hang without the storage. Those whose policy `leave` accepts that are left out. */
  readonly consumers: readonly GuestFacts[];
}

/** Lists the unidentified storages that running guests need. */
export function listUnidentifiedStorages(cluster: ClusterState, config: GuestPolicyConfig): readonly UnidentifiedStorage[] {
  const { unknownStorageTypes = {}, storages, guests } = cluster;
  return Object.entries(unknownStorageTypes).flatMap(([storage, type]) => {
    // A plugin can be shared without saying so in storage.cfg, so the status of the storage decides.
    if (storages.known && !storages.value.some((row) => row.storage === storage && row.shared)) return [];
    const consumers = valueOrDefault(guests, []).filter(
      (guest) =>
        mayGuestBeRunning(guest) &&
        (!guest.config.known || listRequiredStorages(guest).includes(storage)) &&
        chooseEvacuationMethod(guest, cluster, config) !== 'leave',
    );
    return consumers.length === 0 ? [] : [{ storage, type, consumers }];
  });
}

/**
 * Whether a guest or another machine may be the server. A node never counts here, because the check `storage-servers` judges it before
 * its reboot.
 */
export function mayServeUnidentifiedStorage(
  { node, vmid }: Pick<MachineIdentity, 'node' | 'vmid'>,
  { storage, consumers }: UnidentifiedStorage,
): boolean {
  if (node !== undefined) return false;
  const own = consumers.find((guest) => guest.vmid === vmid);
  return own === undefined || (!listRequiredStorages(own).includes(storage) && consumers.length > 1);
}

/** Lists the unidentified storages that one of these machines may serve. */
export function listStoragesPossiblyServed(
  machines: readonly Pick<MachineIdentity, 'node' | 'vmid'>[],
  cluster: ClusterState,
  config: GuestPolicyConfig,
): readonly UnidentifiedStorage[] {
  return listUnidentifiedStorages(cluster, config).filter((one) => machines.some((machine) => mayServeUnidentifiedStorage(machine, one)));
}

/** Returns a phrase that completes `it may serve`. */
export function describeUnidentifiedStorage({ storage, type, consumers }: UnidentifiedStorage): string {
  return `storage ${storage} of the unknown type ${type}, which has the disks of ${formatShortList(consumers.map(formatGuestTitle))}`;
}

export function suggestNamingStorageServer({ storage }: Pick<UnidentifiedStorage, 'storage'>): string {
  return `name its server with storage_servers: { ${storage}: ADDRESS }, or write none as the address if it survives the restart of any one machine`;
}

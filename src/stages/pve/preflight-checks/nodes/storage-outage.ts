/** Advises on a shared storage that no node can reach. Its cause is on none of the nodes that report it. */
import { guestToMachineIdentity, listStoragesProvidedByMachine } from '../../../../gates/disruption/dependencies.ts';
import { listServersOfStorage, type ClusterState, type StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestStartCommands, formatGuestTitle, type GuestHaState, type GuestKind } from '../../../../model/guests/guest.ts';
import { joinText, rich, type RichText } from '../../../../model/text/rich-text.ts';

interface GuestStatus {
  readonly kind: GuestKind;
  readonly vmid: number;
  readonly name: string;
  readonly node: string;
  readonly ha?: Pick<GuestHaState, 'crmState'>;
}

export interface StorageOutage {
  readonly advice: RichText;
  /** The stopped guests that serve the storage or route to it. A router that was down before this process began is not recognised. */
  readonly stoppedProviders: readonly GuestStatus[];
}

/** Returns `undefined` if the outage may be a problem of one node. */
export function explainStorageOutage(
  storage: string,
  rows: readonly StorageFacts[],
  stoppedGuests: readonly GuestStatus[],
  cluster: ClusterState,
): StorageOutage | undefined {
  const own = rows.filter((row) => row.storage === storage);
  if (own.some(({ shared, available }) => available || !shared)) return undefined;
  const stoppedProviders = stoppedGuests.filter((guest) =>
    listStoragesProvidedByMachine(guestToMachineIdentity(guest), cluster).includes(storage),
  );
  const starts = stoppedProviders.map(
    (guest) =>
      rich`storage ${storage} needs ${formatGuestTitle(guest)}, which is stopped: run ${formatGuestStartCommands(guest)} on ${guest.node}`,
  );
  if (starts.length > 0) return { advice: joinText(starts, '; '), stoppedProviders };
  const server = listServersOfStorage(storage, cluster).join(', ');
  if (server === '' || own.length < 2) return undefined;
  return {
    advice: `make storage ${storage} available again, because no node reaches it; check its server ${server} and the route to it`,
    stoppedProviders,
  };
}

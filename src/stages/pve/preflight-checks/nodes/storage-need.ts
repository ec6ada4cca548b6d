/** Decides whether the run needs a storage on a node. Only then does its outage block the run. */
import type { StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { getStorageIdFromPath, listRequiredHostPaths } from '../../../../model/migration/host-paths.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import type { PreflightContext } from '../check-context.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, type RichText } from '../../../../model/text/rich-text.ts';

/**
 * - `in-use`: a running guest on the node may have a volume on it. Stopping a guest that cannot write to its disk loses data.
 * - `needed`: a guest needs it to start on the node. It runs there and uses a path on it, or the run will bring it back.
 * - `none`: no such guest exists. The checks `guest-moves` and `memory` judge the node as a target, also of the HA manager.
 */
export type StorageNeed = 'in-use' | 'needed' | 'none';

export function assessStorageNeed({ node, storage }: StorageFacts, { cluster, scope }: PreflightContext): StorageNeed {
  const active = listActiveGuests(cluster, node);
  if (!cluster.guests.known || active.some((guest) => mayHaveVolumeOn(storage, guest))) return 'in-use';
  const returning = (scope.temporaryChanges ?? []).flatMap((change) => ('vmid' in change && change.home === node ? [change.vmid] : []));
  const isAffected = (guest: GuestFacts) => active.includes(guest) || returning.includes(guest.vmid);
  return cluster.guests.value.some((guest) => mayUseStorage(storage, guest) && isAffected(guest)) ? 'needed' : 'none';
}

/**
 * Returns the command that takes the storage off the nodes that lack it and have no guest for it. Proxmox VE cannot disable a storage on
 * one node; it has only the storage's list of nodes.
 *
 * @returns `undefined` if a guest on this node, even a stopped one, uses the storage.
 */
export function formatStorageRemovalCommand({ node, storage }: StorageFacts, { cluster }: PreflightContext): RichText | undefined {
  const users = valueOrDefault(cluster.guests, []).filter((guest) => mayUseStorage(storage, guest));
  // An offline node reports no storage, whether it has it or not.
  const isOffline = (name: string) => !cluster.nodes.some((other) => other.name === name && other.online);
  const kept = valueOrDefault(cluster.storages, [])
    .filter((row) => row.storage === storage && (row.available || isOffline(row.node) || users.some((guest) => guest.node === row.node)))
    .map((row) => row.node);
  if (kept.includes(node)) return undefined;
  return cmd`pvesm set ${posixQuote(storage)} ${kept.length === 0 ? '--disable 1' : `--nodes ${posixQuote(kept.join(','))}`}`;
}

function mayHaveVolumeOn(storage: string, { config }: GuestFacts): boolean {
  return !config.known || config.value.volumes.some((volume) => volume.storage === storage);
}

function mayUseStorage(storage: string, guest: GuestFacts): boolean {
  return mayHaveVolumeOn(storage, guest) || listRequiredHostPaths(guest).some(({ path }) => getStorageIdFromPath(path) === storage);
}

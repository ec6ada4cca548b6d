/** Finds out what Proxmox VE offers a guest for its release upgrade: a snapshot or backup, and a container's features. */
import { buildNodeConnectionTarget, type HostShell } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { globalIpAddressesQuery } from '../../../clients/linux/os-facts.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { chooseBackupStorage } from '../../../gates/backups/recent-backup.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { PlannedBackup } from '../../../model/plan/step.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { planBackup } from '../../os-patching/backup/plan-backup.ts';
import { fuseMountsQuery } from '../../os-patching/clients/container-mounts.ts';
import { guestToMachine } from '../../os-patching/machine/machine.ts';
import { findSnapshotSpaceShortage } from '../../os-patching/storage/snapshot-space.ts';
import { findSnapshotObstacle } from '../../os-patching/snapshots/snapshot-support.ts';
import { tryQueries } from '../../pve/discovery/try-read.ts';
import { containerFeaturesQuery } from '../clients/container-features.ts';

export type UpgradeCopy =
  | { readonly kind: 'snapshot' }
  | (PlannedBackup & { readonly kind: 'backup'; readonly mode: 'snapshot' | 'suspend' | 'stop' })
  | (SkipReason & { readonly kind: 'none' });

export interface GuestHostFacts {
  readonly copy: UpgradeCopy;
  readonly features: QueryResult<readonly string[]>;
}

export async function inspectGuestHost(
  guest: GuestFacts,
  inside: HostShell,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<GuestHostFacts> {
  const ownNode = { shell: inside.shell, host: buildNodeConnectionTarget({ name: cluster.ownNode }, cluster.ownNode) };
  return {
    copy: await chooseCopy(guest, inside, cluster, runtime),
    features: guest.kind === 'lxc' ? await tryQuery(ownNode, containerFeaturesQuery(guest.node, guest.vmid)) : knownValue([]),
  };
}

/** The guest gets a copy even if its settings ask for none before ordinary updates. */
async function chooseCopy(guest: GuestFacts, inside: HostShell, cluster: ClusterState, runtime: Runtime): Promise<UpgradeCopy> {
  const { settings, ...machine } = guestToMachine(guest, runtime.config);
  const { fuseMounts, addresses } = await tryQueries(inside, { fuseMounts: fuseMountsQuery, addresses: globalIpAddressesQuery });
  // Freezing a container with a FUSE mount can hang, so such a container is backed up while it is stopped.
  const canFreeze = guest.kind === 'qemu' || (fuseMounts.known && fuseMounts.value.length === 0);
  const obstacle =
    (await findSnapshotObstacle({ ...machine, settings: { ...settings, snapshot: true } }, cluster, runtime)) ??
    (await findSnapshotSpaceShortage(guest, cluster, runtime));
  if (canFreeze && obstacle === undefined) return { kind: 'snapshot' };
  const storage =
    typeof settings.backup === 'string'
      ? settings.backup
      : chooseBackupStorage(guest.node, valueOrDefault(cluster.storages, []), undefined);
  if (storage === undefined) return { kind: 'none', why: `${guest.node} has no storage for backups` };
  const identity = { name: guest.name, vmid: guest.vmid, addresses: valueOrDefault(addresses, []) };
  const backup = await planBackup(guest, identity, storage, cluster, runtime);
  if ('why' in backup) return { ...backup, kind: 'none' };
  if (!canFreeze) return { ...backup, kind: 'backup', mode: 'stop' };
  return { ...backup, kind: 'backup', mode: backup.freeze === 'copy' ? 'suspend' : 'snapshot' };
}

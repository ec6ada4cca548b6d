/** Chooses the snapshot and backup settings to suggest for a guest. */
import type { Config } from '../../config/schema.ts';
import { guestToMachineIdentity, listStoragesServedByMachine } from '../../gates/disruption/dependencies.ts';
import { findRootShortage, isOnRootFileSystem } from '../../gates/backups/root-file-system.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import type { BackupJob } from '../../model/guests/backup-job.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { mib } from '../../model/text/format.ts';
import type { GuestProfile } from './guest-profile.ts';
import { quoteName } from './yaml-text.ts';
import { listUnreportedNodes } from './unread-facts.ts';
import { machineSettingKeys } from '../../config/sections/machines.ts';
import type { BackupRestriction } from '../../stages/os-patching/copies/backup-consent.ts';

export interface SiteFacts {
  readonly cluster: ClusterState;
  readonly config: Config;
  readonly jobs: readonly BackupJob[];
  /** The guests, by VMID, for which only the owner may choose a backup storage. */
  readonly restrictions: ReadonlyMap<number, BackupRestriction>;
}

export interface SuggestedProtection {
  readonly snapshot: 'if-possible' | 'keep' | false;
  readonly backup: string | false | undefined;
  /** Why the guest needs other settings than its group. */
  readonly exception?: string;
}

/**
 * Lists the usable backup storages, best first. A storage of the owner's jobs is the best, because they have sent their guests there.
 * One on the node's root file system, such as `local`, comes last even then.
 */
function rankBackupStorages({ cluster, config, jobs }: SiteFacts): readonly StorageFacts[] {
  const rank = (row: StorageFacts): number =>
    isOnRootFileSystem(row, cluster) ? 4 : (jobs.some((job) => job.storage === row.storage) ? 0 : 2) + (row.shared ? 0 : 1);
  const unreported = listUnreportedNodes(cluster).filter((name) => cluster.nodes.some((node) => node.name === name && node.online));
  return valueOrDefault(cluster.storages, [])
    .filter(({ node, content, available }) => (available || unreported.includes(node)) && content.includes('backup'))
    .filter(({ storage }) => canBeConfigured(storage))
    .filter(({ capacity }) => capacity === undefined || capacity.freeBytes > config.limits.pool_free_mib * mib)
    .sort((a, b) => rank(a) - rank(b));
}

/** The configuration reads a name such as `no` or `auto` as a switch. */
function canBeConfigured(storage: string): boolean {
  return machineSettingKeys.backup.safeParse(storage).data === storage;
}

/** A group also covers guests that do not exist yet, so each run decides whether one of them fits on the root file system. */
export function chooseGroupProtection(site: SiteFacts): SuggestedProtection {
  const hasRoom = (row: StorageFacts): boolean =>
    !isOnRootFileSystem(row, site.cluster) || findRootShortage(row, 0, site.config) === undefined;
  return { snapshot: 'if-possible', backup: rankBackupStorages(site).find(hasRoom)?.storage };
}

/** @param unsuitable - The storages that are known not to take the guest's backup. */
export function chooseGuestStorage(guest: GuestFacts, unsuitable: readonly string[], site: SiteFacts): string | undefined {
  const excluded = [...unsuitable, ...listStoragesServedByMachine(guestToMachineIdentity(guest), site.cluster)];
  const isAllowed = (storage: string): boolean => site.restrictions.get(guest.vmid)?.allowedStorages.includes(storage) ?? true;
  return rankBackupStorages(site).find(({ node, storage }) => node === guest.node && !excluded.includes(storage) && isAllowed(storage))
    ?.storage;
}

export function chooseGuestProtection({ guest, inside }: GuestProfile, site: SiteFacts): SuggestedProtection {
  const common = chooseGroupProtection(site);
  if (inside === undefined) return common;
  const { canSnapshot, mayHangIfFrozen, dataServer, tightStorages } = inside;
  // An entry with the guest's VMID would accept that risk.
  if (mayHangIfFrozen) return { snapshot: false, backup: false, exception: 'unprotected: its FUSE mount can hang a snapshot or backup' };
  const backup = chooseGuestStorage(guest, tightStorages, site);
  if (!canSnapshot && backup === undefined) {
    const restriction = site.restrictions.get(guest.vmid)?.why;
    const why =
      restriction === undefined
        ? 'no backup storage suits it'
        : `${restriction}; for a backup, name a storage here, and replace this comment by the word confirmed`;
    return { snapshot: false, backup: false, exception: `unprotected: no snapshot is possible, and ${why}` };
  }
  if (dataServer !== undefined)
    return { snapshot: 'keep', backup, exception: dataServer === 'unknown' ? 'may have a database' : dataServer };
  return { ...common, backup, ...(canSnapshot || backup === common.backup ? {} : { exception: 'no snapshot is possible' }) };
}

export function formatProtection({ snapshot, backup }: SuggestedProtection): readonly string[] {
  return [`snapshot: ${snapshot}`, ...(backup === undefined ? [] : [`backup: ${backup && quoteName(backup)}`])];
}

/** Copies the backups of a real cluster's guests, so that the backup check finds the same in a rehearsal as in a run. */
import { createBackupChecker } from '../../../src/gates/backups/recent-backup.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestSpec } from '../../world/spec.ts';

/** Returns a function that looks up one guest's backup. The storages decide if they were queried, and otherwise vzdump's logs. */
export function createBackupSpecLookup(cluster: ClusterState): (guest: GuestFacts) => Pick<GuestSpec, 'backup'> {
  const { backupListings, takenAtMs } = cluster;
  // The rehearsal's own configuration checks the age, so only the validity of the backup matters here.
  const judge = createBackupChecker(cluster, { backups: { newest: '100y' } });
  if (backupListings === undefined) return (guest) => findLoggedBackup(guest, cluster);
  const oldestFirst = backupListings
    .flatMap(({ storage, node, backups }) => valueOrDefault(backups, []).map((backup) => ({ ...backup, storage, node })))
    .sort((a, b) => a.atMs - b.atMs);
  const newest = new Map(oldestFirst.map((backup) => [`${backup.kind}-${backup.vmid}`, backup]));
  return (guest) => {
    const backup = newest.get(`${guest.kind}-${guest.vmid}`);
    if (backup === undefined || judge(guest).kind !== 'ok') return { backup: 'none' };
    // A simulated guest is backed up on its own node, which cannot use another node's local storage.
    const isReachable = (backup.node ?? guest.node) === guest.node;
    return { backup: { ageMs: Math.max(0, takenAtMs - backup.atMs), ...(isReachable ? { storage: backup.storage } : {}) } };
  };
}

/** An attempt from before the guest was created belongs to an earlier guest with its VMID. */
function findLoggedBackup({ vmid, kind, config }: GuestFacts, { nodes, takenAtMs }: ClusterState): Pick<GuestSpec, 'backup'> {
  const hosts = nodes.flatMap(({ host }) => (host.answered ? [host.facts] : []));
  const createdAtMs = Math.max(
    (config.known ? config.value.createdAtMs : undefined) ?? 0,
    ...hosts.flatMap(({ vmidChanges = [] }) => vmidChanges.flatMap((change) => (change.vmid === vmid ? [change.atMs] : []))),
  );
  const [newest] = hosts
    .flatMap(({ backups }) => (backups?.known === true ? backups.value : []))
    .filter((attempt) => attempt.vmid === vmid && (attempt.kind ?? kind) === kind && attempt.atMs >= createdAtMs)
    .sort((a, b) => b.atMs - a.atMs);
  if (newest === undefined) return { backup: 'none' };
  return { backup: { ageMs: Math.max(0, takenAtMs - newest.atMs), ...(newest.made ? {} : { failed: true }) } };
}

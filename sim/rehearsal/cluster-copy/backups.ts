/** Copies the backups of a real cluster's guests, so that `backups.newest` has the same effect in a rehearsal as in a run. */
import { createBackupChecker } from '../../../src/gates/backups.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestSpec } from '../../world/spec.ts';

/** Returns a function that looks up one guest's backup. Its result is empty if the storages were not queried. */
export function createBackupSpecLookup(cluster: ClusterState): (guest: GuestFacts) => Pick<GuestSpec, 'backup'> {
  const { backupListings, takenAtMs } = cluster;
  if (backupListings === undefined) return () => ({});
  // The rehearsal's own configuration checks the age, so only the validity of the backup matters here.
  const judge = createBackupChecker(cluster, { backups: { newest: '100y' } });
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

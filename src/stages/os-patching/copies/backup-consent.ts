/**
 * Keeps a guest that is encrypted, or that the owner's backup jobs exclude, from being copied to a storage that the owner has not named for
 * it. Plans, steps and setup ask the same question, because guests and jobs change after setup.
 */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { readBackupExclusions } from '../../../engine/backup-jobs/backup-jobs.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { findMissingStorageEntry } from '../../../gates/backups/named-storage.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { encryptedVolumesQuery } from '../clients/encrypted-volumes.ts';

export interface BackupRestriction {
  readonly why: string;
  /** Where the owner's own jobs send the guest. */
  readonly allowedStorages: readonly string[];
}

export async function findBackupConsentObstacle(
  guest: GuestFacts,
  storage: string,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
): Promise<SkipReason | undefined> {
  const entry = findMissingStorageEntry(guest, storage, config);
  if (entry === undefined) return undefined;
  const restriction = await readBackupRestriction(guest, await readBackupExclusions(cluster, ports), cluster, ports);
  if (restriction === undefined || restriction.allowedStorages.includes(storage)) return undefined;
  return {
    blocker: 'backup-storage',
    why: `${restriction.why}, and you have not named storage ${storage} for its backups`,
    remedy: `to allow that, ${entry}. You can also name another storage there, or false to do without a backup`,
  };
}

/** What cannot be read restricts the guest too. */
export async function readBackupRestriction(
  guest: GuestFacts,
  exclusions: Awaited<ReturnType<typeof readBackupExclusions>>,
  cluster: ClusterState,
  ports: Runtime['ports'],
): Promise<BackupRestriction | undefined> {
  const encrypted = await readEncryptedVolumes(guest, cluster, ports);
  if (!encrypted.known) return { why: `it may be on encrypted storage (${encrypted.why})`, allowedStorages: [] };
  if (encrypted.value.length > 0) return { why: 'it is on encrypted storage', allowedStorages: [] };
  if (!exclusions.known) return { why: `your backup jobs may exclude it (${exclusions.why})`, allowedStorages: [] };
  const allowedStorages = exclusions.value.get(guest.vmid);
  return allowedStorages && { why: 'a backup job of yours excludes it', allowedStorages };
}

async function readEncryptedVolumes(
  { node, config }: GuestFacts,
  { nodes, ownNode }: ClusterState,
  { shell }: Runtime['ports'],
): Promise<QueryResult<readonly string[]>> {
  if (!config.known) return config;
  const disks = config.value.volumes.filter(
    ({ key, use, storage }) => use === 'disk' && storage !== undefined && !key.startsWith('unused'),
  );
  if (disks.length === 0) return knownValue([]);
  const host = buildNodeConnectionTarget(nodes.find(({ name }) => name === node) ?? { name: node }, ownNode);
  return tryQuery({ shell, host }, encryptedVolumesQuery(disks.map(({ volume }) => volume)));
}

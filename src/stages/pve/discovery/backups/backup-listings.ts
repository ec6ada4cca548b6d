/**
 * Lists the backups on the storages. Each listing starts a `pvesh` process and may spin up a disk, so as few storages as possible are
 * queried.
 */
import { buildNodeConnectionTarget } from '../../../../clients/core/command.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { getMaxBackupAgeMs } from '../../../../config/machine-settings.ts';
import { createBackupChecker } from '../../../../gates/backups/recent-backup.ts';
import { toSingleLine } from '../../../../model/text/untrusted-text.ts';
import type { BackupListing, StoredBackup } from '../../../../model/guests/backup.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../../model/query-result.ts';
import type { ClusterState, StorageFacts } from '../../../../model/cluster/cluster-state.ts';
import type { Runtime } from '../../../../engine/context/runtime.ts';
import { storedBackupsQuery } from '../../clients/stored-backups.ts';
import { omitOwnBackupFailures } from './own-backup-failures.ts';

/**
 * How far in the future a backup's timestamp may be. Backup names use the local time of the node that made them, which may be in another
 * time zone.
 */
const maxClockLeadMs = 86_400_000;

/**
 * Adds the backup listings if `backups.newest` is set. Shared storages are queried first, one at a time, and querying stops once every
 * guest has a recent backup.
 *
 * @param previous An earlier cluster state of the same run. Its listings are reused until a node logs a new backup.
 */
export async function addStoredBackupsToClusterState(
  observed: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
  previous?: ClusterState,
): Promise<ClusterState> {
  const maxAgeMs = getMaxBackupAgeMs(runtime.config);
  if (maxAgeMs === undefined) return observed;
  const cluster = await omitOwnBackupFailures(observed, maxAgeMs, runtime.ports.store);
  if (!cluster.storages.known) return { ...cluster, backupListings: [{ storage: '', backups: cluster.storages }] };
  const reusable = previous === undefined || hasNewBackupLogs(cluster, previous) ? [] : (previous.backupListings ?? []);
  const backupListings = reusable.filter(({ backups }) => backups.known);
  const pending = cluster.storages.value.filter(
    ({ content, storage, node }) =>
      content.includes('backup') && !backupListings.some((listing) => listing.storage === storage && (listing.node ?? node) === node),
  );
  const isComplete = (): boolean => {
    const judge = createBackupChecker({ ...cluster, backupListings }, runtime.config);
    return valueOrDefault(cluster.guests, []).every((guest) => judge(guest).kind === 'ok');
  };
  for (const storage of new Set(pending.filter(({ shared }) => shared).map((row) => row.storage))) {
    if (isComplete()) break;
    const rows = pending.filter((row) => row.storage === storage);
    backupListings.push({ storage, backups: await listBackups(storage, rows, cluster, runtime) });
  }
  const listLocalStorages = async (node: string): Promise<void> => {
    for (const row of pending.filter((one) => !one.shared && one.node === node)) {
      if (isComplete()) return;
      backupListings.push({ storage: row.storage, node, backups: await listBackups(row.storage, [row], cluster, runtime) });
    }
  };
  await Promise.all(cluster.nodes.map(({ name }) => listLocalStorages(name)));
  return { ...cluster, backupListings };
}

function hasNewBackupLogs(cluster: ClusterState, previous: ClusterState): boolean {
  const newestLogMs = ({ nodes }: ClusterState) =>
    nodes
      .flatMap(({ host }) => (host.answered && host.facts.backups !== undefined ? valueOrDefault(host.facts.backups, []) : []))
      .reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  return newestLogMs(cluster) > newestLogMs(previous);
}

/**
 * Lists the backups on one storage. The storage is not queried if its nodes report it as offline, because the request would hang until it
 * times out.
 *
 * @param rows The storage's status on each node that may use it.
 */
async function listBackups(
  storage: string,
  rows: readonly StorageFacts[],
  cluster: ClusterState,
  { ports: { shell } }: Pick<Runtime, 'ports'>,
): Promise<BackupListing['backups']> {
  const usable = cluster.nodes.filter(({ name, host }) => host.answered && rows.some((row) => row.node === name && row.available));
  const node = usable.find(({ name }) => name === cluster.ownNode) ?? usable[0];
  if (node === undefined) return unknownValue(`storage ${storage} is not available on ${rows.map((row) => row.node).join(', ')}`);
  const listed = await tryQuery({ shell, host: buildNodeConnectionTarget(node, cluster.ownNode) }, storedBackupsQuery(node.name, storage));
  if (!listed.known) return unknownValue(toSingleLine(`storage ${storage} cannot be read: ${listed.why}`));
  return knownValue(keepNewestPerGuest(listed.value.filter(({ atMs }) => atMs <= cluster.takenAtMs + maxClockLeadMs)));
}

function keepNewestPerGuest(backups: readonly StoredBackup[]): readonly StoredBackup[] {
  const oldestFirst = [...backups].sort((a, b) => a.atMs - b.atMs);
  return [...new Map(oldestFirst.map((backup) => [`${backup.kind}-${backup.vmid}`, backup])).values()];
}

/** Asks the storages which backups they hold. Each listing costs a `pvesh` process and may wake a disk, so as few as possible are made. */
import { buildNodeHost } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { getMaxBackupAgeMs } from '../../../config/machine-settings.ts';
import { createBackupChecker } from '../../../gates/backups.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { BackupListing, StoredBackup } from '../../../model/guests/backup.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../../model/query-result.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { Runtime } from '../../../engine/runtime.ts';
import { storedBackupsQuery } from '../clients/stored-backups.ts';

/** Archives are named in local time, so a node in another time zone can date them up to a day ahead. */
const maxClockLeadMs = 86_400_000;

/**
 * Adds the listings where `backups.newest` is set. Shared storages come first, one at a time, and no further storage is asked once every guest has a
 * recent backup.
 *
 * @param previous an earlier snapshot of the same run, whose listings are reused until a node logs another backup.
 */
export async function addBackupListings(
  state: ClusterState,
  site: Pick<Runtime, 'ports' | 'config'>,
  previous?: ClusterState,
): Promise<ClusterState> {
  if (getMaxBackupAgeMs(site.config) === undefined) return state;
  if (!state.storages.known) return { ...state, backupListings: [{ storage: '', backups: state.storages }] };
  const reusable = previous === undefined || hasNewBackupLogs(state, previous) ? [] : (previous.backupListings ?? []);
  const backupListings = reusable.filter(({ backups }) => backups.known);
  const pending = state.storages.value.filter(
    ({ content, storage, node }) =>
      content.includes('backup') && !backupListings.some((listing) => listing.storage === storage && (listing.node ?? node) === node),
  );
  const isComplete = (): boolean => {
    const judge = createBackupChecker({ ...state, backupListings }, site.config);
    return valueOrDefault(state.guests, []).every((guest) => judge(guest).kind === 'ok');
  };
  for (const storage of new Set(pending.filter(({ shared }) => shared).map((row) => row.storage))) {
    if (isComplete()) break;
    const rows = pending.filter((row) => row.storage === storage);
    backupListings.push({ storage, backups: await listBackups(storage, rows, state, site) });
  }
  const localOn = async (node: string): Promise<void> => {
    for (const row of pending.filter((one) => !one.shared && one.node === node)) {
      if (isComplete()) return;
      backupListings.push({ storage: row.storage, node, backups: await listBackups(row.storage, [row], state, site) });
    }
  };
  await Promise.all(state.nodes.map(({ name }) => localOn(name)));
  return { ...state, backupListings };
}

function hasNewBackupLogs(state: ClusterState, previous: ClusterState): boolean {
  const newestLogMs = ({ nodes }: ClusterState) =>
    nodes
      .flatMap(({ host }) => (host.answered && host.facts.backups !== undefined ? valueOrDefault(host.facts.backups, []) : []))
      .reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  return newestLogMs(state) > newestLogMs(previous);
}

/**
 * A storage that its nodes report as offline is not asked, because the request would hang until its timeout.
 *
 * @param rows the storage as each node that may use it reports it.
 */
async function listBackups(
  storage: string,
  rows: readonly StorageFacts[],
  state: ClusterState,
  { ports: { shell } }: Pick<Runtime, 'ports'>,
): Promise<BackupListing['backups']> {
  const usable = state.nodes.filter(({ name, host }) => host.answered && rows.some((row) => row.node === name && row.available));
  const node = usable.find(({ name }) => name === state.ownNode) ?? usable[0];
  if (node === undefined) return unknownValue(`storage ${storage} is not available on ${rows.map((row) => row.node).join(', ')}`);
  const listed = await tryQuery({ shell, host: buildNodeHost(node, state.ownNode) }, storedBackupsQuery(node.name, storage));
  if (!listed.known) return unknownValue(toSingleLine(`storage ${storage} cannot be read: ${listed.why}`));
  return knownValue(keepNewestPerGuest(listed.value.filter(({ atMs }) => atMs <= state.takenAtMs + maxClockLeadMs)));
}

function keepNewestPerGuest(backups: readonly StoredBackup[]): readonly StoredBackup[] {
  const oldestFirst = [...backups].sort((a, b) => a.atMs - b.atMs);
  return [...new Map(oldestFirst.map((backup) => [`${backup.kind}-${backup.vmid}`, backup])).values()];
}

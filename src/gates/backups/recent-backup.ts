/** Decides whether a guest has a recent backup. */
import { getMaxBackupAgeMs } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { formatBytes, formatDuration } from '../../model/text/format.ts';
import type { BackupAttempt, BackupListing, StoredBackup, GuestCreationOrRemoval } from '../../model/guests/backup.ts';
import { formatUnlockCommand, mayGuestBeRunning, type GuestFacts } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';

export type BackupVerdict =
  /** The guest has a recent backup, or needs none because it does not run. */
  | { readonly kind: 'ok' }
  /**
   * The guest has no recent backup (`missing`), its backup is still in progress (`running`), or its backups could not be read (`unknown`).
   */
  | { readonly kind: 'missing' | 'running' | 'unknown'; readonly why: string };

type BackupState = Pick<ClusterState, 'nodes' | 'takenAtMs' | 'backupListings'> & Partial<Pick<ClusterState, 'tasks'>>;

/** The maximum backup age if `backups.newest` sets none. Eight days cover a weekly backup job plus the night on which it runs. */
const defaultMaxAgeMs = 8 * 86_400_000;

export function getMaxBackupAgeOrDefaultMs(config: Pick<Config, 'backups'>): number {
  return getMaxBackupAgeMs(config) ?? defaultMaxAgeMs;
}

/**
 * Creates a function that checks one guest's backups in constant time.
 *
 * If `backups.newest` is set, a backup is mandatory and counts only if it is listed on a storage. Otherwise a missing backup is only a
 * warning, so the check relies on vzdump's logs and avoids waking up the backup storage.
 */
export function createBackupChecker(state: BackupState, config: Pick<Config, 'backups'>): (guest: GuestFacts) => BackupVerdict {
  const isRequired = getMaxBackupAgeMs(config) !== undefined;
  const maxAgeMs = getMaxBackupAgeOrDefaultMs(config);
  const hosts = state.nodes.flatMap(({ host }) => (host.answered ? [host.facts] : []));
  const attempts = hosts.flatMap(({ backups }) => (backups?.known === true ? backups.value : []));
  const existing: readonly (BackupAttempt | StoredBackup)[] = isRequired
    ? (state.backupListings ?? []).flatMap(({ backups }) => valueOrDefault(backups, []))
    : attempts.filter(({ made }) => made);
  const backups = groupByVmid(existing);
  const failures = groupByVmid(attempts.filter(({ made }) => !made));
  const getCreationMs = createGuestCreationLookup(state.nodes);
  const unreadable = isRequired ? findUnreadableStorage(state) : findUnreadableLog(state);

  return (guest) => {
    if (!mayGuestBeRunning(guest)) return { kind: 'ok' };
    const createdAtMs = getCreationMs(guest);
    const newestOwnMs = (entries: readonly (BackupAttempt | StoredBackup)[] = []) =>
      Math.max(...entries.filter(({ kind = guest.kind, atMs }) => kind === guest.kind && atMs >= createdAtMs).map(({ atMs }) => atMs));
    const backupAtMs = newestOwnMs(backups.get(guest.vmid));
    // A running backup must not count as failed, although its log, which has no final line yet, looks like the log of a failed backup.
    const isRunning = guest.lock === 'backup';
    const hasFailed = !isRunning && newestOwnMs(failures.get(guest.vmid)) > backupAtMs;
    const ageMs = state.takenAtMs - backupAtMs;
    if (ageMs <= maxAgeMs && !hasFailed) return { kind: 'ok' };
    if (isRunning)
      return {
        kind: 'running',
        why: mayBeBackingUp(guest, state.tasks) ? 'one is being made' : 'it is locked for one, but no backup task is running',
      };
    if (unreadable !== undefined) return { kind: 'unknown', why: unreadable };
    if (hasFailed) return { kind: 'missing', why: 'the last one failed' };
    return { kind: 'missing', why: Number.isFinite(ageMs) ? `the newest is ${formatDuration(ageMs)} old` : 'none was found' };
  };
}

/** An interrupted backup leaves its lock, so only a task shows that one is being made. */
export function mayBeBackingUp({ node }: GuestFacts, tasks: BackupState['tasks']): boolean {
  return tasks?.known !== true || tasks.value.some((task) => task.type === 'vzdump' && task.node === node);
}

/** Creates a function that returns when a guest got its VMID, or 0 if that is unknown. Older backups are those of another guest. */
export function createGuestCreationLookup(nodes: ClusterState['nodes']): (guest: GuestFacts) => number {
  const changes = groupByVmid<GuestCreationOrRemoval>(nodes.flatMap(({ host }) => (host.answered ? (host.facts.vmidChanges ?? []) : [])));
  return ({ vmid, config }) =>
    Math.max((config.known ? config.value.createdAtMs : undefined) ?? 0, ...(changes.get(vmid) ?? []).map(({ atMs }) => atMs));
}

/** Says how these guests get the backup that they lack. */
export function formatBackupAdvice(
  verdict: Exclude<BackupVerdict['kind'], 'ok'>,
  guests: readonly GuestFacts[],
  { storages, tasks, backupListings = [] }: Pick<ClusterState, 'storages' | 'tasks' | 'backupListings'>,
): RichText {
  if (verdict === 'running' && guests.some((guest) => mayBeBackingUp(guest, tasks))) return 'wait until the backup has finished';
  const repaired = verdict === 'unknown' ? backupListings.find(({ backups }) => !backups.known) : undefined;
  const commands = [...new Set(guests.map(({ node }) => node))].map((node) => {
    const storage = chooseBackupStorage(node, valueOrDefault(storages, []), repaired);
    const vmids = guests.filter((guest) => guest.node === node).map(({ vmid }) => vmid);
    const command = rich`on ${node}: ${cmd`vzdump ${vmids.join(' ')} --storage ${posixQuote(storage ?? 'STORAGE')}`}`;
    if (storage === 'local') return rich`${command}, if that fits beside the node's own files (${describeFreeSpace(node, storages)})`;
    return storage === undefined ? rich`${command}, after giving ${node} a storage for backups` : command;
  });
  if (verdict === 'missing') return joinText(commands, '; ');
  if (verdict === 'unknown')
    return rich`make that storage available; if there is still no recent backup, make one ${joinText(commands, '; ')}`;
  // An interrupted backup has left its lock, so waiting would never end.
  const unlock = guests.map((guest) => rich`on ${guest.node}: ${formatUnlockCommand(guest)}`);
  return rich`make sure that no backup is running, then ${joinText([...unlock, ...commands], '; ')}`;
}

function describeFreeSpace(node: string, storages: ClusterState['storages']): string {
  const capacity = valueOrDefault(storages, []).find((row) => row.node === node && row.storage === 'local')?.capacity;
  return capacity === undefined ? 'the free space is unknown' : `${formatBytes(capacity.freeBytes)} are free`;
}

/** This is the default size of a container's root disk. A storage with less room is advised only if there is no other. */
const nearlyFullBytes = 8 * 1024 ** 3;

/**
 * The storage `local` comes last, because it is on the node's root file system, which a backup can fill. It is vzdump's default.
 *
 * @param repaired The storage that the administrator is asked to make available first.
 */
export function chooseBackupStorage(
  node: string,
  storages: readonly StorageFacts[],
  repaired: BackupListing | undefined,
): string | undefined {
  const rows = storages.filter((row) => row.node === node && row.content.includes('backup'));
  const online = rows.filter(({ available }) => available);
  const roomy = online.filter(({ capacity }) => capacity === undefined || capacity.freeBytes >= nearlyFullBytes);
  const usable = roomy.length > 0 ? roomy : online;
  const awaited = rows.find(({ storage }) => storage === repaired?.storage && (repaired.node ?? node) === node);
  return (usable.find(({ shared }) => shared) ?? usable.find(({ storage }) => storage !== 'local') ?? awaited ?? usable[0])?.storage;
}

function findUnreadableStorage({ backupListings }: BackupState): string | undefined {
  if (backupListings === undefined) return 'the storages were not queried';
  return backupListings.flatMap(({ backups }) => (backups.known ? [] : [backups.why]))[0];
}

/**
 * Returns an error message if the backup logs of any node are unreadable. All nodes are checked, because a guest may have been backed up on
 * any of them.
 */
function findUnreadableLog({ nodes }: BackupState): string | undefined {
  return nodes.flatMap(({ name, host }) => {
    if (!host.answered) return [`${name} does not answer`];
    return host.facts.backups?.known === false ? [host.facts.backups.why] : [];
  })[0];
}

function groupByVmid<T extends { readonly vmid: number }>(entries: readonly T[]): ReadonlyMap<number, readonly T[]> {
  const groups = new Map<number, T[]>();
  for (const entry of entries) groups.set(entry.vmid, [...(groups.get(entry.vmid) ?? []), entry]);
  return groups;
}

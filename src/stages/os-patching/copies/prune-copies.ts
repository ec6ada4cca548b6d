/**
 * Deletes the snapshots and backups that `decideCopies` ends. All of a guest's copies are looked up first, so that none is deleted in
 * favour of one that no longer exists. A problem here never fails the guest.
 *
 * A copy is deleted only if both the machine record and Proxmox VE's list show it as proxroll's own. Deletions are journaled as
 * `copy.checked` events, not as steps.
 */
import { runQuery, tryQuery } from '../../../clients/core/query.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { isPauseOrCancelRequested } from '../../../engine/requests/control-requests.ts';
import { readMachineRecords, updateMachineRecords } from '../../../engine/records/record-store.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import { catchTransientError, unwrapQueryResultOrThrow } from '../../../engine/errors/transient-errors.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { isSkippedAsUpToDate } from '../../../model/plan/plan.ts';
import { findPlannedBackup } from '../../../model/plan/protection.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { isOwnCopy, isSameCopy, isRemainingBackup, outlivesGuest, type GuestCopy } from '../../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import type { HealthProblem } from '../../../model/health/health.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { findRunOfSnapshot } from '../clients/guest-snapshots.ts';
import { findOwningRun } from '../clients/vzdump.ts';
import { getNodeHoldSkipReason } from '../machine/node-hold.ts';
import { CopyTracker } from './copy-tracker.ts';
import { deleteOwnBackup, identifyBackups, protectOwnBackups, type ListedBackups } from './own-backups.ts';
import { deleteOwnSnapshot, identifySnapshots } from './own-snapshots.ts';

/** Covers the guests that the run has selected, also those that have failed, have nothing to install, or were skipped for a full storage. */
export async function pruneCopiesAfterRun(unhealthy: readonly HealthProblem[], context: RunContext): Promise<void> {
  const { machines = [], skippedMachines = [] } = context.state().plan ?? {};
  const skipped = skippedMachines.filter((reason) => reason.isExpected !== true || isSkippedAsUpToDate(reason));
  const titles = new Set([...machines.map(({ machine }) => machine), ...skipped.map(({ subject }) => subject)]);
  const cluster = context.getClusterState();
  for (const guest of valueOrDefault(cluster.guests, [])) {
    // A run that has resumed after the reboot of its own node has read the cluster before that node reported the names of its guests.
    const turn = guest.name === '' ? machines.find(({ steps }) => steps.some((step) => step.guest?.vmid === guest.vmid)) : undefined;
    const title = turn?.machine ?? formatGuestTitle(guest);
    if (!titles.has(title) || getNodeHoldSkipReason(guest, cluster) !== undefined) continue;
    const tracker = await CopyTracker.open(title, context, unhealthy);
    if (isPruningDue(tracker, guest)) await pruneCopies(tracker, guest, 'all');
  }
  await forgetBackupsOfDestroyedGuests(
    machines.flatMap((turn) => findPlannedBackup(turn)?.storage ?? []),
    context,
  );
}

/** A listing takes a second and may spin up a disk, so a guest whose copies are in order costs no query. */
function isPruningDue(tracker: CopyTracker, guest: GuestFacts): boolean {
  const [copies, { run }] = [tracker.list(), tracker.context.state()];
  const isOpen = (copy: GuestCopy): boolean =>
    copy.problem !== undefined || (copy.state === 'unchecked' && (copy.name !== undefined || copy.run !== run));
  const isUnknown = (name: string): boolean => copies.every((copy) => copy.name !== name);
  return copies.some(isOpen) || listEarlierSnapshots(guest, run).some(isUnknown) || tracker.listSurplus().length > 0;
}

function listEarlierSnapshots({ config }: GuestFacts, run: string): readonly string[] {
  return (config.known ? (config.value.snapshots ?? []) : []).filter((name) => (findRunOfSnapshot(name) ?? run) !== run);
}

/** @param scope - Which of the surplus copies to delete, or the very copies. */
export async function pruneCopies(tracker: CopyTracker, guest: GuestFacts, scope: 'all' | 'backups' | readonly GuestCopy[]): Promise<void> {
  const { context } = tracker;
  const error = await catchTransientError(async () => {
    const location = (await runQuery(getLocalShell(context), guestLocationsQuery)).find(({ vmid }) => vmid === guest.vmid);
    if (location === undefined) return;
    const target = { hostShell: getHostShell(context, location.node), guest };
    if (tracker.list().some(({ backup }) => backup === undefined) || listEarlierSnapshots(guest, context.state().run).length > 0)
      await identifySnapshots(tracker, target);
    const concernsBackups = typeof scope === 'string' || scope.some(({ backup }) => backup !== undefined);
    const lists = concernsBackups ? await lookUpBackups(tracker, { ...guest, node: location.node }) : [];
    const doomed =
      typeof scope === 'string'
        ? listCopiesToDelete(tracker, lists)
        : tracker.list().filter((copy) => isOwnCopy(copy) && scope.some((named) => isSameCopy(named, copy)));
    for (const copy of doomed) {
      if (context.stop.aborted || (await isPauseOrCancelRequested(context))) return;
      if (copy.backup !== undefined) for (const list of lists) await deleteOwnBackup(tracker, copy, list);
      else if (scope !== 'backups') await deleteOwnSnapshot(tracker, copy, target);
    }
    for (const list of lists) await protectOwnBackups(tracker, list);
  });
  // A timed copy is tried again within the hour.
  if (error !== undefined && typeof scope === 'string')
    await tracker.warn(`its earlier snapshots and backups were not cleaned up: ${error.message}`, 'the next run tries again');
}

function listCopiesToDelete(tracker: CopyTracker, lists: readonly ListedBackups[]): readonly GuestCopy[] {
  const corrupt = lists.flatMap(({ volumes }) => volumes).flatMap(({ volume, isCorrupt }) => (isCorrupt === true ? volume : []));
  return tracker.listSurplus(corrupt);
}

/** A guest may have moved away from a local storage, and its setting `backup` may have changed. */
async function lookUpBackups(tracker: CopyTracker, guest: GuestFacts): Promise<readonly ListedBackups[]> {
  const { context } = tracker;
  const rows = unwrapQueryResultOrThrow(context.getClusterState().storages);
  const findRow = ({ backup }: GuestCopy): (typeof rows)[number] | undefined => {
    const named = rows.filter(({ storage }) => storage === backup?.storage);
    return named.find(({ shared, node }) => shared && node === guest.node) ?? named.find(({ node }) => node === backup?.node);
  };
  const backups = tracker.list().filter(({ backup }) => backup !== undefined);
  const lists: ListedBackups[] = [];
  for (const row of new Set(backups.map(findRow))) {
    const expected = backups.filter((copy) => findRow(copy) === row);
    if (row === undefined) {
      // The storage or its node has been removed.
      for (const copy of expected) await tracker.record(copy, 'gone');
      continue;
    }
    const hostShell = getHostShell(context, row.node);
    const volumes = await tryQuery(hostShell, guestBackupsQuery(row.node, row.storage, guest.vmid));
    if (!volumes.known) {
      // An unchecked copy is neither deleted nor counted, so an old storage that stays offline does not let the others pile up.
      for (const copy of expected.filter(({ state }) => state === 'kept')) await tracker.record(copy, 'unchecked');
      await tracker.warn(`cannot look for its earlier backups on storage ${row.storage}: ${volumes.why}`, 'the next run tries again');
      continue;
    }
    const list = { hostShell, storage: row.storage, volumes: volumes.value };
    await identifyBackups(tracker, guest, list, expected);
    lists.push(list);
  }
  return lists;
}

/** Such a backup may be all that is left of its guest, so only the administrator deletes it. Its record ends then. */
async function forgetBackupsOfDestroyedGuests(storages: readonly string[], context: RunContext): Promise<void> {
  if (storages.length === 0) return;
  const [{ ports }, cluster] = [context.runtime, context.getClusterState()];
  const ended = new Set<string | undefined>();
  for (const { guest, copies = [] } of (await readMachineRecords(ports.store, cluster)).filter(({ isGone }) => isGone === true))
    for (const { name, backup } of copies.filter(isRemainingBackup)) {
      if (guest === undefined || backup === undefined || !storages.includes(backup.storage)) continue;
      const node = cluster.nodes.find((other) => other.name === backup.node)?.name ?? cluster.ownNode;
      const listed = await tryQuery(getHostShell(context, node), guestBackupsQuery(node, backup.storage, guest.vmid));
      if (listed.known && !listed.value.some((other) => other.volume === name && findOwningRun(other) !== undefined)) ended.add(name);
    }
  const forget = (record: MachineRecord): readonly MachineRecord[] => {
    if (record.isGone !== true) return [record];
    const copies = (record.copies ?? []).filter((copy) => outlivesGuest(copy) && !ended.has(copy.name));
    return copies.length === 0 ? [] : [{ ...record, copies }];
  };
  if (ended.size > 0) await updateMachineRecords(ports, (records) => records.flatMap(forget), cluster);
}

/** Combines a fresh inspection with the stored inventory, which remembers what a machine cannot report: since when an update is pending. */
import { omitUndefined } from '../omit-undefined.ts';
import { isSecurityUpdate, type PackageChange } from '../packages/package-set.ts';
import { knownValue, unknownValue, type QueryResult } from '../query-result.ts';
import {
  getInventoryRowId,
  maxInventoryHistoryDays,
  type DailySecurityCount,
  type Inventory,
  type InventoryRow,
  type PackageListRefreshAttempt,
  type PendingUpdate,
  type UpdateClass,
} from './inventory.ts';
import { assessInventory } from './status.ts';
import { isSameGuest } from '../records/guest-fingerprint.ts';
import { explainUnreadable } from './exposure.ts';
import { isLeftAlone } from './machine-summary.ts';
import { hasRunLately } from './part-time-guests.ts';

/**
 * Classifies an update as a security fix, another update, or unclassified. Debian and Ubuntu publish security fixes in a separate
 * repository, so their other updates are known not to be security fixes. Proxmox and other vendors use one repository for everything, so
 * their updates may remain unclassified.
 *
 * @param hasAdvisory - True if one of dnf's advisories describes the update.
 */
export function classifyUpdate(change: PackageChange, hasAdvisory = false): UpdateClass {
  if (isSecurityUpdate(change)) return 'security';
  return hasAdvisory || /^(Debian|Ubuntu):/.test(change.origin) ? 'other' : 'unclassified';
}

/**
 * Determines when a machine's package lists were last fetched. After a failed refresh the time is unknown, because some of the lists are
 * older than apt's last activity suggests.
 *
 * @param reported - The time that the machine reports. It is missing if the machine does not use apt.
 */
export function resolvePackageListTime(
  reported: QueryResult<number> | undefined,
  lastRefresh: PackageListRefreshAttempt | undefined,
): QueryResult<number> {
  if (lastRefresh?.error !== undefined) return unknownValue(`its package lists could not be refreshed: ${lastRefresh.error}`);
  return reported ?? (lastRefresh === undefined ? unknownValue('the age of its package lists is unknown') : knownValue(lastRefresh.atMs));
}

/**
 * Merges a machine's newly collected inventory row with its stored row. If the machine could not be inspected this time, the result keeps
 * the previously collected update data together with the error.
 */
export function mergeInventoryRow(fresh: InventoryRow, previous: InventoryRow | undefined): InventoryRow {
  if (previous === undefined) return fresh;
  const before = new Map(previous.reading?.updates.map((update) => [update.name, update]));
  const reading = fresh.reading && {
    ...fresh.reading,
    updates: fresh.reading.updates.map((update) => mergeUpdate(update, before.get(update.name))),
  };
  return {
    ...fresh,
    ...omitUndefined({
      release: fresh.release ?? previous.release,
      reading: reading ?? (wasPatchedWhileStopped(fresh, previous) ? undefined : previous.reading),
      applications: reading === undefined ? previous.applications : fresh.applications,
      lastListRefresh: fresh.lastListRefresh ?? previous.lastListRefresh,
      lastPatchedAtMs: selectLastPatchTime(fresh, previous),
      fingerprint: fresh.fingerprint && { ...previous.fingerprint, ...fresh.fingerprint },
      fixHistory: (reading && fresh.fixHistory) ?? previous.fixHistory ?? fresh.fixHistory,
      runningSinceMs: selectRunningTime(fresh, previous),
      lastRunningAtMs: fresh.isStopped && selectLastRunningTime(fresh, previous),
    }),
    cveFixes: reading === undefined ? previous.cveFixes : fresh.cveFixes,
  };
}

/**
 * Returns what a new row takes over from the stored one: nothing if the VMID now belongs to another guest. A guest that is no longer
 * enrolled keeps only the dates of its fixes, because a rename may have taken it out of the selection for a while.
 */
export function findContinuedRow(fresh: InventoryRow, stored: InventoryRow | undefined): InventoryRow | undefined {
  if (stored === undefined) return undefined;
  const isSame = fresh.fingerprint && stored.fingerprint ? isSameGuest(fresh.fingerprint, stored.fingerprint) : fresh.name === stored.name;
  if (!isSame) return undefined;
  return fresh.enrolled ? stored : { ...fresh, ...omitUndefined({ fixHistory: stored.fixHistory }) };
}

/** Records since when the machine's missing fixes have been unknown, if they are. */
export function addUnreadableTime(row: InventoryRow, previous: InventoryRow | undefined, nowMs: number): InventoryRow {
  const outlastsStop = row.isStopped === true && previous?.unreadableSinceMs !== undefined && hasRunLately(row, nowMs);
  if (!outlastsStop && explainUnreadable(row, nowMs) === undefined) return row;
  return { ...row, unreadableSinceMs: Math.min(previous?.unreadableSinceMs ?? nowMs, nowMs) };
}

/** Its last reading then lists updates that have been installed, and no refresh can read it again. */
function wasPatchedWhileStopped({ isStopped, lastPatchedAtMs = 0 }: InventoryRow, { reading }: InventoryRow): boolean {
  return isStopped === true && lastPatchedAtMs > (reading?.readAtMs ?? Infinity);
}

function selectLastRunningTime(fresh: InventoryRow, previous: InventoryRow): number | undefined {
  const atMs = previous.isStopped === true ? previous.lastRunningAtMs : previous.checkedAtMs;
  return atMs === undefined ? undefined : Math.min(atMs, fresh.checkedAtMs ?? atMs);
}

function selectRunningTime(fresh: InventoryRow, previous: InventoryRow): number | undefined {
  const sinceMs = previous.isStopped === true && fresh.isStopped !== true ? fresh.checkedAtMs : previous.runningSinceMs;
  return sinceMs === undefined ? undefined : Math.min(sinceMs, fresh.checkedAtMs ?? sinceMs);
}

/** A stored time in the future comes from a wrong clock, so it must not hide a later run. */
function selectLastPatchTime(fresh: InventoryRow, { lastPatchedAtMs: storedMs }: InventoryRow): number | undefined {
  const { lastPatchedAtMs: freshMs, checkedAtMs = Infinity } = fresh;
  if (freshMs === undefined || storedMs === undefined) return freshMs ?? storedMs;
  return storedMs > checkedAtMs ? freshMs : Math.max(freshMs, storedMs);
}

/**
 * Combines a refresh with an inventory that another refresh may have stored meanwhile. Each machine keeps the row that was checked later, and
 * the later listing decides which machines exist. A stored time in the future comes from a wrong clock, so it does not count as later.
 */
export function mergeInventories(refreshed: Inventory, stored: Inventory, nowMs: number): Inventory {
  const isLater = (storedMs = 0, refreshedMs = 0) => storedMs > refreshedMs && storedMs <= nowMs;
  const indexRows = ({ rows }: Inventory) => new Map(rows.map((row) => [getInventoryRowId(row), row]));
  const [refreshedRows, storedRows] = [indexRows(refreshed), indexRows(stored)];
  const listing = isLater(stored.listedAtMs, refreshed.listedAtMs) ? stored : refreshed;
  const rows = listing.rows.map((row) => {
    const id = getInventoryRowId(row);
    const [ours, theirs] = [refreshedRows.get(id), storedRows.get(id)];
    if (ours === undefined || theirs === undefined) return row;
    return isLater(theirs.checkedAtMs, ours.checkedAtMs) ? mergeOverlappingRows(theirs, ours) : mergeOverlappingRows(ours, theirs);
  });
  return { ...listing, refreshedAtMs: refreshed.refreshedAtMs, rows, history: addTodayToHistory(refreshed.history, rows, nowMs) };
}

/** Both rows may still carry a reading or a refresh of the package lists from before either check, so those are compared by their own times. */
function mergeOverlappingRows(later: InventoryRow, earlier: InventoryRow): InventoryRow {
  if (!later.enrolled || findContinuedRow(later, earlier) === undefined) return later;
  const { reading, lastListRefresh, ...rest } = later;
  const isSuperseded = (ownMs = 0, otherMs = 0) => ownMs < otherMs && ownMs < (later.checkedAtMs ?? 0);
  const current = {
    reading: later.readError !== undefined && isSuperseded(reading?.readAtMs, earlier.reading?.readAtMs) ? undefined : reading,
    lastListRefresh: isSuperseded(lastListRefresh?.atMs, earlier.lastListRefresh?.atMs) ? undefined : lastListRefresh,
  };
  return mergeInventoryRow({ ...rest, ...omitUndefined(current) }, earlier);
}

function mergeUpdate(update: PendingUpdate, before: PendingUpdate | undefined): PendingUpdate {
  // If the installed version has changed, the previously pending update was installed, so the current update counts as newly seen.
  if (before === undefined || before.from !== update.from) return update;
  const { firstSeenAtMs, cves } = before;
  // A newer version includes the fixes of the version that it replaces.
  const kept = { ...update, firstSeenAtMs, class: before.class === 'security' ? before.class : update.class };
  return before.to === update.to ? { ...omitUndefined({ cves }), ...kept } : kept;
}

/** Records today's number of security updates. A later refresh on the same day replaces the entry. */
export function addTodayToHistory(history: Inventory['history'], rows: Inventory['rows'], nowMs: number): readonly DailySecurityCount[] {
  const day = new Date(nowMs).toISOString().slice(0, 10);
  const { totals } = assessInventory({ rows: rows.filter((row) => !isLeftAlone(row)) }, nowMs);
  const today = { day, securityUpdates: totals.updates.security, unknownMachines: totals.unknown };
  return [...history.filter((entry) => entry.day < day), today].slice(-maxInventoryHistoryDays);
}

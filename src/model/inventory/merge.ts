/** Combines a fresh inspection with the stored inventory, which remembers what a machine cannot report: since when an update is pending. */
import { omitUndefined } from '../omit-undefined.ts';
import { isSecurityUpdate, type PackageChange } from '../packages/package-set.ts';
import { knownValue, unknownValue, type QueryResult } from '../query-result.ts';
import {
  maxInventoryHistoryDays,
  type DailySecurityCount,
  type Inventory,
  type InventoryRow,
  type PackageListRefreshAttempt,
  type PendingUpdate,
  type UpdateClass,
} from './inventory.ts';
import { assessInventory } from './status.ts';

/**
 * Classifies an update as a security fix, another update, or unclassified. Debian and Ubuntu publish security fixes in a separate
 * repository, so their other updates are known not to be security fixes. Proxmox and other vendors use one repository for everything, so
 * their updates may remain unclassified.
 *
 * @param marksSecurityUpdates - True if the package manager identifies the security updates of all repositories, as dnf does.
 */
export function classifyUpdate(change: PackageChange, marksSecurityUpdates = false): UpdateClass {
  if (isSecurityUpdate(change)) return 'security';
  return marksSecurityUpdates || /^(Debian|Ubuntu):/.test(change.origin) ? 'other' : 'unclassified';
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
  const patchTimesMs = [fresh.lastPatchedAtMs, previous.lastPatchedAtMs].filter((atMs) => atMs !== undefined);
  return {
    ...fresh,
    ...omitUndefined({
      release: fresh.release ?? previous.release,
      reading: reading ?? previous.reading,
      lastListRefresh: fresh.lastListRefresh ?? previous.lastListRefresh,
      lastPatchedAtMs: patchTimesMs.length === 0 ? undefined : Math.max(...patchTimesMs),
    }),
    cveFixes: reading === undefined ? previous.cveFixes : fresh.cveFixes,
  };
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
  const { totals } = assessInventory({ rows }, nowMs);
  const today = { day, securityUpdates: totals.updates.security, unknownMachines: totals.unknown };
  return [...history.filter((entry) => entry.day < day), today].slice(-maxInventoryHistoryDays);
}

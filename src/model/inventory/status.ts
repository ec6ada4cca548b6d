/** Decides the status of each machine and of the whole inventory. No other code may conclude that something is up to date. */
import { compareNamesNaturally } from '../text/compare-names.ts';
import type { FixHistory, Inventory, InventoryRow, UpdateReading } from './inventory.ts';
import type { OutdatedKernelPin } from '../kernels/kernel-pin.ts';
import { measureAge } from '../time/age.ts';
import type { MachineProblem } from '../records/open-problems.ts';
import type { RichText } from '../text/rich-text.ts';
import { stripArchitecture } from '../packages/package-set.ts';

/** The statuses, worst first. Only `up-to-date` may be shown as healthy. */
export const updateStatuses = [
  'got-worse',
  'needs-repair',
  'out-of-support',
  'security-updates',
  'unknown',
  'stale',
  'rejected-version',
  'restart-needed',
  'kernel-pinned',
  'updates',
  'drained',
  'skipped',
  'open-problem',
  'up-to-date',
  'not-enrolled',
] as const;
export type UpdateStatus = (typeof updateStatuses)[number];

export const updateStatusLabels: Readonly<Record<UpdateStatus, string>> = {
  'needs-repair': 'needs repair',
  'got-worse': 'got worse',
  'out-of-support': 'out of support',
  'security-updates': 'security updates',
  unknown: 'unknown',
  stale: 'stale',
  'rejected-version': 'rejected version',
  'restart-needed': 'restart needed',
  'kernel-pinned': 'kernel pinned',
  updates: 'updates',
  drained: 'drained',
  skipped: 'skipped',
  'open-problem': 'open problem',
  'up-to-date': 'up to date',
  'not-enrolled': 'not enrolled',
};

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
/** Inventory data older than this is stale. The inventory is refreshed daily, so the limit tolerates one missed refresh. */
export const maxInventoryAgeMs = 2 * dayMs;
/** A timestamp that lies further in the future than this limit comes from a wrong clock, so it cannot show how old the data is. */
const maxClockSkewMs = hourMs;

export interface UpdateCounts {
  /** All available updates, including those that apt keeps back. */
  readonly pending: number;
  readonly security: number;
  /** The updates whose vendor does not say whether they fix vulnerabilities. Show this number wherever `security` is shown. */
  readonly unclassified: number;
  /** When the oldest pending security update was first seen. */
  readonly securitySinceMs?: number;
}

export interface AssessedRow {
  readonly row: InventoryRow;
  readonly status: UpdateStatus;
  /** The numbers of pending updates, present only if the machine's data is current. Display missing counts as unknown, never as 0. */
  readonly counts?: UpdateCounts;
  /** The numbers of pending updates at the last successful inspection of the machine, even if that data is stale. */
  readonly lastKnownCounts?: UpdateCounts;
  /** Why `counts` is missing, or why it is unknown whether a restart is needed. */
  readonly whyUnknown?: string;
  /** True if the machine answers, and its updates are unknown only because it has `upgrade: command`. */
  readonly isCommandOnly?: true;
  /** When the machine was last inspected or when it last fetched its package lists, whichever is earlier. */
  readonly dataAsOfMs?: number;
  /** Whether the machine needs a restart. The field is missing if that is unknown. */
  readonly needsRestart?: boolean;
  readonly isOutOfSupport: boolean;
  /** The pin that kept the node on an old kernel when it was last inspected, with its age now. */
  readonly kernelPin?: OutdatedKernelPin;
  /** Its open problems, with the most serious first. The field is missing if it has none. */
  readonly problems?: readonly MachineProblem[];
}

export interface InventoryAssessment {
  /**
   * The worst status among the machines that are selected for patching. The status is `unknown` if no machine is selected, or if the
   * inventory may lack some machines.
   */
  readonly status: UpdateStatus;
  /** One row per machine, with open problems first, then by status. Other guests that are not selected for patching come last. */
  readonly rows: readonly AssessedRow[];
  readonly totals: InventoryTotals;
  /** All open problems, including those of what has no row, such as a certificate. */
  readonly problems: readonly MachineProblem[];
}

/** Totals over the enrolled machines, which are the machines selected for patching. Only `notEnrolled` counts the other machines. */
export interface InventoryTotals {
  readonly enrolled: number;
  readonly notEnrolled: number;
  /** The sum of each machine's last known pending updates. If `unknown` is above 0, the real numbers may be higher. */
  readonly updates: UpdateCounts;
  /** The machines whose data is missing, incomplete or stale. */
  readonly unknown: number;
  readonly outOfSupport: number;
  readonly needRestart: number;
  readonly skipped: number;
}

/**
 * Computes the update status of each machine and the overall totals. To cover only the machines that a user may see, filter the rows before
 * calling this function.
 */
export function assessInventory(
  inventory: Pick<Inventory, 'rows' | 'guestListError'>,
  nowMs: number,
  problems: readonly MachineProblem[] = [],
): InventoryAssessment {
  const rows = inventory.rows.map((row) => addProblems(assessInventoryRow(row, nowMs), problems)).sort(compareWorstFirst);
  const enrolled = rows.filter(({ row }) => row.enrolled);
  const worst = applyProblems(
    [...enrolled].sort((a, b) => getRowRank(a) - getRowRank(b))[0]?.status ?? 'unknown',
    problems.filter(isWatched),
  );
  const mayLackRows = inventory.guestListError !== undefined;
  return {
    status: mayLackRows && getRank(worst) > getRank('unknown') ? 'unknown' : worst,
    rows,
    problems,
    totals: sumRows(rows, (row) => row.enrolled),
  };
}

export function sumRows(rows: readonly AssessedRow[], isCounted: (row: InventoryRow) => boolean): InventoryTotals {
  const enrolled = rows.filter(({ row }) => isCounted(row));
  const countRows = (matches: (assessed: AssessedRow) => boolean) => enrolled.filter(matches).length;
  return {
    enrolled: enrolled.length,
    notEnrolled: rows.length - enrolled.length,
    updates: sumCounts(enrolled.flatMap(({ lastKnownCounts }) => lastKnownCounts ?? [])),
    unknown: countRows(({ whyUnknown }) => whyUnknown !== undefined),
    outOfSupport: countRows(({ isOutOfSupport }) => isOutOfSupport),
    needRestart: countRows(({ needsRestart }) => needsRestart === true),
    skipped: countRows(({ row }) => row.skipReason !== undefined && row.drainedSinceMs === undefined),
  };
}

export function isProblemOfRow({ machine, vmid }: MachineProblem, row: InventoryRow): boolean {
  return vmid === undefined ? machine === row.title : vmid === row.vmid;
}

export function isWatched({ isUnwatched }: MachineProblem): boolean {
  return isUnwatched !== true;
}

function addProblems(assessed: AssessedRow, all: readonly MachineProblem[]): AssessedRow {
  const problems = all.filter((problem) => isProblemOfRow(problem, assessed.row));
  return problems.length === 0 ? assessed : { ...assessed, problems, status: applyProblems(assessed.status, problems) };
}

/** A lesser problem only rules out the all-clear, so that it never hides a pending security update. */
function applyProblems(status: UpdateStatus, problems: readonly MachineProblem[]): UpdateStatus {
  if (status !== 'got-worse' && problems.some(({ kind }) => kind === 'damage')) return 'needs-repair';
  return status === 'up-to-date' && problems.length > 0 ? 'open-problem' : status;
}

export function assessInventoryRow(row: InventoryRow, nowMs: number): AssessedRow {
  const { reading, readError } = row;
  const isOutOfSupport = hasSupportEnded(row.release?.supportEndsOn, nowMs);
  const finish = (status: UpdateStatus, details: Partial<AssessedRow>): AssessedRow => ({
    row,
    status: row.worsening?.holdsKernel === true ? 'got-worse' : isOutOfSupport ? 'out-of-support' : status,
    isOutOfSupport,
    ...details,
  });
  const unread = row.enrolled ? 'unknown' : 'not-enrolled';
  if (reading === undefined) return finish(unread, { whyUnknown: readError ?? 'it has not been inspected yet' });

  const { readAtMs, listsFetchedAtMs, restartReasons } = reading;
  const counts = countUpdates(reading, row.fixHistory);
  const lastKnown = {
    ...(reading.isCommandOnly === true && counts.pending === 0 ? {} : { lastKnownCounts: counts }),
    ...(reading.kernelPin === undefined ? {} : { kernelPin: advanceKernelPinAge(reading.kernelPin, readAtMs, nowMs) }),
    ...(listsFetchedAtMs.known ? { dataAsOfMs: Math.min(readAtMs, listsFetchedAtMs.value) } : {}),
  };
  if (readError !== undefined) return finish(unread, { ...lastKnown, whyUnknown: readError });
  if (!isRecent(readAtMs, nowMs)) return finish('stale', { ...lastKnown, whyUnknown: 'it has not been inspected in the last two days' });

  const observed = { ...lastKnown, ...(restartReasons.known ? { needsRestart: restartReasons.value.length > 0 } : {}) };
  if (reading.isCommandOnly === true)
    return finish('unknown', { ...observed, isCommandOnly: true, whyUnknown: 'only its update command updates it (upgrade: command)' });
  const whyStale = explainStalePackageLists(listsFetchedAtMs, nowMs);
  // Old package lists can hide updates, but the security updates that they do show are real.
  if (whyStale !== undefined) return finish(counts.security > 0 ? 'security-updates' : 'stale', { ...observed, whyUnknown: whyStale });
  if (reading.missingFixSource !== undefined)
    return finish(counts.security > 0 ? 'security-updates' : 'unknown', { ...observed, whyUnknown: reading.missingFixSource.why });

  const current = {
    ...observed,
    counts,
    ...(restartReasons.known ? {} : { whyUnknown: `cannot tell whether it needs a restart: ${restartReasons.why}` }),
  };
  if (counts.security > 0) return finish('security-updates', current);
  if (current.needsRestart === undefined) return finish('unknown', current);
  if (reading.rejectedVersions !== undefined) return finish('rejected-version', current);
  if (current.needsRestart) return finish('restart-needed', current);
  if (reading.kernelPin !== undefined) return finish('kernel-pinned', current);
  const hasOutdatedApplication = row.applications?.some(({ isManaged, available }) => isManaged && available.state === 'outdated');
  if (counts.pending > 0 || hasOutdatedApplication === true) return finish('updates', current);
  if (!row.enrolled) return finish('not-enrolled', current);
  if (row.drainedSinceMs !== undefined) return finish('drained', current);
  return finish(row.skipReason === undefined ? 'up-to-date' : 'skipped', current);
}

/** Returns what gives the machine a source of security fixes, if the lack of one is why they are unknown. */
export function findFixSourceAdvice({ reading }: InventoryRow, whyUnknown: string | undefined): RichText | undefined {
  return reading?.missingFixSource?.why === whyUnknown ? reading?.missingFixSource?.fix : undefined;
}

/**
 * Explains why the package lists cannot prove that a machine is up to date: they are too old, or their age is unknown. Returns `undefined`
 * if the lists are recent.
 */
export function explainStalePackageLists(fetchedAtMs: UpdateReading['listsFetchedAtMs'], nowMs: number): string | undefined {
  if (!fetchedAtMs.known) return fetchedAtMs.why;
  return isRecent(fetchedAtMs.value, nowMs) ? undefined : 'its package lists have not been refreshed in the last two days';
}

/**
 * Returns true if the last day of vendor support has passed.
 *
 * @param supportEndsOn - The last supported day, as `YYYY-MM-DD`.
 */
export function hasSupportEnded(supportEndsOn: string | undefined, nowMs: number): boolean {
  return supportEndsOn !== undefined && nowMs >= getSupportEndMs(supportEndsOn);
}

/** Returns the end of the last supported day in UTC. */
export function getSupportEndMs(supportEndsOn: string): number {
  return Date.parse(supportEndsOn) + dayMs;
}

function advanceKernelPinAge(pin: OutdatedKernelPin, readAtMs: number, nowMs: number): OutdatedKernelPin {
  const sinceReadMs = measureAge({ nowMs, clockChanges: [] }, readAtMs).ms;
  return pin.age === undefined ? pin : { ...pin, age: { ...pin.age, ms: pin.age.ms + sinceReadMs } };
}

export function isRecent(atMs: number, nowMs: number): boolean {
  return nowMs - atMs <= maxInventoryAgeMs && atMs - nowMs <= maxClockSkewMs;
}

function countUpdates(
  { updates, keptBack, keptBackFixes: possibleFixes = [], marksNoFixes, unnamedUpdates = 0 }: UpdateReading,
  history: FixHistory | undefined,
): UpdateCounts {
  const keptBackFixes = marksNoFixes === true ? [] : possibleFixes;
  const security = updates.filter((update) => update.class === 'security');
  const blocked = keptBackFixes.flatMap(
    ({ name }) => history?.open.filter((fix) => fix.name === stripArchitecture(name) && fix.isInstalled !== true) ?? [],
  );
  // Any other package that apt keeps back may be a security update too.
  const withoutDetails = keptBack.length + unnamedUpdates;
  return {
    pending: updates.length + withoutDetails,
    security: security.length + keptBackFixes.length,
    unclassified: updates.filter((update) => update.class === 'unclassified').length + Math.max(0, withoutDetails - keptBackFixes.length),
    ...findEarliest([...security, ...blocked].map(({ firstSeenAtMs }) => firstSeenAtMs)),
  };
}

function sumCounts(all: readonly UpdateCounts[]): UpdateCounts {
  const sum = (key: 'pending' | 'security' | 'unclassified') => all.reduce((total, counts) => total + counts[key], 0);
  return {
    pending: sum('pending'),
    security: sum('security'),
    unclassified: sum('unclassified'),
    ...findEarliest(all.flatMap(({ securitySinceMs }) => securitySinceMs ?? [])),
  };
}

function findEarliest(timesMs: readonly number[]): Pick<UpdateCounts, 'securitySinceMs'> {
  return timesMs.length === 0 ? {} : { securitySinceMs: timesMs.reduce((a, b) => Math.min(a, b)) };
}

function getRank(status: UpdateStatus): number {
  return updateStatuses.indexOf(status);
}

/** Returns true if `upgrade: command` is all that keeps the machine from being up to date. Nobody can act on that. */
export function isOnlyUntracked({ status, isCommandOnly, needsRestart, row, problems }: AssessedRow): boolean {
  return isCommandOnly === true && status === 'unknown' && needsRestart !== true && row.skipReason === undefined && problems === undefined;
}

/** A status that is unknown for good must not hide the machines that need attention, but it still rules out an all-clear. */
function getRowRank(assessed: AssessedRow): number {
  return isOnlyUntracked(assessed) ? getRank('up-to-date') - 0.5 : getRank(assessed.status);
}

const kindOrder: readonly InventoryRow['kind'][] = ['node', 'machine', 'guest'];

function compareWorstFirst(a: AssessedRow, b: AssessedRow): number {
  return (
    Number(b.problems !== undefined) - Number(a.problems !== undefined) ||
    Number(b.row.enrolled) - Number(a.row.enrolled) ||
    getRowRank(a) - getRowRank(b) ||
    (b.lastKnownCounts?.security ?? 0) - (a.lastKnownCounts?.security ?? 0) ||
    kindOrder.indexOf(a.row.kind) - kindOrder.indexOf(b.row.kind) ||
    (a.row.vmid ?? 0) - (b.row.vmid ?? 0) ||
    compareNamesNaturally(a.row.name, b.row.name)
  );
}

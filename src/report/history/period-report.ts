/**
 * Builds the report of an audit period, as things stood at its end. The updates come from the journals. The times of security fixes come from
 * the inventory, so they include the fixes that somebody else has installed.
 */
import { type Inventory, type InventoryRow, type SeenFix, getRowMachine } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { DismissalRecord } from '../../model/records/dismissal.ts';
import { applyRollbacks, type MachineUpdate, type RecordedUpdate } from './machine-updates.ts';
import { getCoverage, type Coverage } from '../../model/inventory/machine-summary.ts';
import { hasSupportEnded } from '../../model/inventory/status.ts';
import { getMachineKey } from '../../model/guests/guest-identities.ts';

export interface PeriodReport {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly gaps: readonly HistoryGap[];
  readonly machines: readonly MachinePeriod[];
  /** The dismissals that were in force during the period. It is missing if there were none. */
  readonly dismissals?: readonly DismissalRecord[];
}

export const historyGapKinds = ['no-earlier-runs', 'deleted-runs', 'damaged-run', 'machines-unknown'] as const;

export interface HistoryGap {
  readonly kind: (typeof historyGapKinds)[number];
  readonly untilMs?: number;
  readonly run?: string;
}

export interface MachinePeriod {
  readonly machine: string;
  /** It is missing if the inventory does not have the machine. */
  readonly coverage?: Coverage;
  readonly updates: readonly MachineUpdate[];
  readonly fixes: readonly TimedFix[];
  /** The part of the period for which `fixes` is complete. It is missing if there is none. */
  readonly fixesKnown?: { readonly sinceMs: number; readonly untilMs: number };
  /** The times within that part in which the machine was not read. */
  readonly unread?: readonly Period[];
  /** It is set if the machine's present release lost its support before the end of the period. */
  readonly supportEndedOn?: string;
}

export interface TimedFix extends SeenFix {
  /** It is missing if the fix was still open at the end of the period. */
  readonly inUseAtMs?: number;
  readonly days: number;
  /** True if the fix was already there when the machine's record began or resumed. */
  readonly mayBeOlder?: true;
}

export type RunUpdates = { readonly beganAtMs: number; readonly updates: readonly RecordedUpdate[] } | { readonly damagedRun: string };

export interface StoredHistory {
  /** Oldest first. */
  readonly runs: readonly RunUpdates[];
  readonly deletedUntilMs: number | undefined;
  readonly inventory: QueryResult<Inventory>;
  readonly dismissals?: readonly DismissalRecord[];
}

type Period = Pick<PeriodReport, 'sinceMs' | 'untilMs'>;

/** @param since - Without it, the period begins with the oldest stored run or fix. */
export function buildPeriodReport(history: StoredHistory, since: number | undefined, untilMs: number): PeriodReport {
  const runs = history.runs.flatMap((run) => ('damagedRun' in run ? [] : [run]));
  const rows = history.inventory.known ? history.inventory.value.rows : [];
  const firstRunMs = Math.min(untilMs, ...runs.map(({ beganAtMs }) => beganAtMs));
  const period = { sinceMs: since ?? Math.min(firstRunMs, ...rows.flatMap(({ fixHistory }) => fixHistory?.sinceMs ?? [])), untilMs };
  const updates = applyRollbacks(runs.flatMap((run) => run.updates).filter(({ update }) => update.atMs <= untilMs));
  const machines = groupByMachine(
    rows,
    updates.filter(({ atMs }) => atMs >= period.sinceMs),
  ).map(({ row, ...group }): MachinePeriod =>
    row === undefined
      ? { ...group, fixes: [] }
      : { ...group, coverage: getCoverage(row), ...timeFixes(row, period), ...findBlindSpots(row, period) },
  );
  const dismissals = selectDismissals(history.dismissals ?? [], period);
  return { ...period, gaps: listGaps(history, period.sinceMs, firstRunMs), machines, ...(dismissals.length === 0 ? {} : { dismissals }) };
}

/** One command may have dismissed several causes with the same summary. */
function selectDismissals(all: readonly DismissalRecord[], { sinceMs, untilMs }: Period): readonly DismissalRecord[] {
  const selected = all
    .filter(({ note, endedAtMs = Infinity }) => note.atMs <= untilMs && endedAtMs >= sinceMs)
    .map(({ machine, summary, note, endedAtMs = Infinity }) => ({ machine, summary, note, ...(endedAtMs > untilMs ? {} : { endedAtMs }) }));
  return [...new Map(selected.map((one) => [JSON.stringify(one), one])).values()].sort((a, b) => a.note.atMs - b.note.atMs);
}

interface MachineGroup {
  readonly machine: string;
  readonly row?: InventoryRow;
  readonly updates: MachineUpdate[];
}

/** Follows each machine back in time, so that it keeps the updates under its former names. */
function groupByMachine(rows: readonly InventoryRow[], updates: readonly MachineUpdate[]): readonly MachineGroup[] {
  const groups = new Map<string, MachineGroup[]>(
    rows.map((row) => [getMachineKey(getRowMachine(row)), [{ machine: row.title, row, updates: [] }]]),
  );
  for (const update of [...updates].reverse()) {
    const key = getMachineKey(update);
    const candidates = groups.get(key) ?? [];
    const group = candidates.find((candidate) => isUpdateOf(candidate, update));
    if (group === undefined) groups.set(key, [...candidates, { machine: update.machine, updates: [update] }]);
    else group.updates.unshift(update);
  }
  return [...groups.values()].flat();
}

/** Without a `uid`, the history of fixes tells a renamed guest from a reused VMID, because it ends with its guest. Before it, names decide. */
function isUpdateOf({ machine, row, updates: [next] }: MachineGroup, update: MachineUpdate): boolean {
  const uid = row?.fingerprint?.uid ?? next?.guestUid;
  if (uid !== undefined && update.guestUid !== undefined) return uid === update.guestUid;
  return update.atMs >= (row?.fixHistory?.sinceMs ?? Infinity) || update.machine === (next?.machine ?? machine);
}

function listGaps(
  { runs, deletedUntilMs = -Infinity, inventory }: StoredHistory,
  sinceMs: number,
  firstRunMs: number,
): readonly HistoryGap[] {
  const gaps: HistoryGap[] = [];
  if (deletedUntilMs >= sinceMs) gaps.push({ kind: 'deleted-runs', untilMs: deletedUntilMs });
  else if (firstRunMs > sinceMs) gaps.push({ kind: 'no-earlier-runs', untilMs: firstRunMs });
  for (const run of runs) if ('damagedRun' in run) gaps.push({ kind: 'damaged-run', run: run.damagedRun });
  if (!inventory.known || inventory.value.guestListError !== undefined) gaps.push({ kind: 'machines-unknown' });
  return gaps;
}

function findBlindSpots(
  { fixHistory, release }: InventoryRow,
  { sinceMs, untilMs }: Period,
): Pick<MachinePeriod, 'unread' | 'supportEndedOn'> {
  const unread = fixHistory?.gaps?.filter((gap) => gap.sinceMs < untilMs && gap.untilMs > sinceMs) ?? [];
  const endsOn = release?.supportEndsOn;
  return omitUndefined({
    unread: unread.length === 0 ? undefined : unread,
    supportEndedOn: endsOn !== undefined && hasSupportEnded(endsOn, untilMs) ? endsOn : undefined,
  });
}

function timeFixes(row: InventoryRow, { sinceMs, untilMs }: Period): Pick<MachinePeriod, 'fixes' | 'fixesKnown'> {
  const { fixHistory, reading, unreadableSinceMs = Infinity } = row;
  if (fixHistory === undefined) return { fixes: [] };
  const all: readonly (SeenFix & { readonly inUseAtMs?: number })[] = [...fixHistory.used, ...fixHistory.open];
  const fixes = all.flatMap(({ name, version, firstSeenAtMs, inUseAtMs = Infinity }): readonly TimedFix[] => {
    if (firstSeenAtMs > untilMs || inUseAtMs < sinceMs) return [];
    const days = Math.round((10 * Math.max(0, Math.min(inUseAtMs, untilMs) - firstSeenAtMs)) / 86_400_000) / 10;
    const mayBeOlder =
      firstSeenAtMs <= fixHistory.sinceMs || fixHistory.gaps?.some((gap) => gap.untilMs === firstSeenAtMs) === true
        ? (true as const)
        : undefined;
    return [
      { name, version, firstSeenAtMs, days, ...omitUndefined({ inUseAtMs: inUseAtMs > untilMs ? undefined : inUseAtMs, mayBeOlder }) },
    ];
  });
  const lastKnownMs = reading === undefined || reading.isCommandOnly === true ? -Infinity : Math.min(reading.readAtMs, unreadableSinceMs);
  const fixesKnown = { sinceMs: Math.max(sinceMs, fixHistory.sinceMs), untilMs: Math.min(untilMs, lastKnownMs) };
  return fixesKnown.sinceMs > fixesKnown.untilMs ? { fixes } : { fixes, fixesKnown };
}

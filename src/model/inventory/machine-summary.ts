/** Defines the row that every view shows for a machine: its state, whether it needs a person, and its oldest missing security fix. */
import { omitUndefined } from '../omit-undefined.ts';
import { problemLabels } from '../records/open-problems.ts';
import type { TimerOutlook } from '../schedules/timer-outlook.ts';
import { listExposures, type Exposure } from './exposure.ts';
import { isUnscheduled, type InventoryRow } from './inventory.ts';
import { isOnlyUntracked, isWatched, updateStatusLabels, type AssessedRow } from './status.ts';

/** Most urgent first. `routine` is pending work that needs no person, and `unchecked` a machine whose updates proxroll does not read. */
export const attentionLevels = ['broken', 'attention', 'unknown', 'routine', 'ok', 'unchecked'] as const;
export type AttentionLevel = (typeof attentionLevels)[number];

export const coverages = ['patched', 'command-only', 'stopped', 'excluded', 'unsupported', 'not-enrolled'] as const;
export type Coverage = (typeof coverages)[number];

export const coverageLabels: Readonly<Record<Coverage, string>> = {
  patched: 'patched',
  'command-only': 'updated by command',
  stopped: 'stopped',
  excluded: 'excluded',
  unsupported: 'not supported',
  'not-enrolled': 'not enrolled',
};

/** It holds no package names and no outside text, so whoever may audit the machine may see all of it. */
export interface MachineSummary {
  readonly level: AttentionLevel;
  /** Its most serious problem, or else its state, such as `stopped` or `up to date`. */
  readonly label: string;
  readonly coverage: Coverage;
  readonly exposure?: Pick<Exposure, 'kind' | 'sinceMs'>;
}

export interface SummarizedRow extends AssessedRow {
  readonly summary: MachineSummary;
}

export function needsAttention(level: AttentionLevel): boolean {
  return level === 'broken' || level === 'attention';
}

export function getCoverage(row: InventoryRow): Coverage {
  if (!row.enrolled) return 'not-enrolled';
  if (row.isStopped === true) return 'stopped';
  return row.reading?.isCommandOnly === true ? 'command-only' : 'patched';
}

/** Returns true if proxroll leaves the machine alone on purpose, so that its missing data is no fault. */
export function isLeftAlone(row: InventoryRow): boolean {
  const coverage = getCoverage(row);
  return coverage !== 'patched' && coverage !== 'command-only';
}

/** Adds each machine's summary, and puts the most urgent first. */
export function summarizeRows(rows: readonly AssessedRow[], timer: TimerOutlook | undefined, nowMs: number): readonly SummarizedRow[] {
  return rows.map((assessed) => ({ ...assessed, summary: summarizeMachine(assessed, timer, nowMs) })).sort(compareUrgency);
}

export function compareUrgency(a: SummarizedRow, b: SummarizedRow): number {
  return attentionLevels.indexOf(a.summary.level) - attentionLevels.indexOf(b.summary.level);
}

/** @param timer - If it is unknown, pending updates count as routine until they are overdue. */
export function summarizeMachine(assessed: AssessedRow, timer: TimerOutlook | undefined, nowMs: number): MachineSummary {
  const exposures = listExposures(assessed.row, nowMs);
  const [oldest] = exposures;
  return {
    level: decideLevel(assessed, exposures, timer),
    label: listStatusLabels(assessed)[0],
    coverage: getCoverage(assessed.row),
    ...omitUndefined({ exposure: oldest && { kind: oldest.kind, sinceMs: oldest.sinceMs } }),
  };
}

/** Names the machine's most serious problem, and then its state if that says more. */
export function listStatusLabels(assessed: AssessedRow): readonly [string, ...string[]] {
  const { row, status, problems: [problem] = [] } = assessed;
  const isUnchecked = isLeftAlone(row) || isOnlyUntracked(assessed);
  const state = isUnchecked ? coverageLabels[getCoverage(row)] : updateStatusLabels[status];
  if (problem === undefined) return [state];
  const isImplied = !isUnchecked && ['needs-repair', 'got-worse', 'open-problem', 'skipped'].includes(status);
  return [`${problemLabels[problem.kind]}${isWatched(problem) ? '' : ', no longer watched'}`, ...(isImplied ? [] : [state])];
}

function decideLevel(assessed: AssessedRow, exposures: readonly Exposure[], timer: TimerOutlook | undefined): AttentionLevel {
  const { row, status, whyUnknown, isCommandOnly } = assessed;
  const problems = assessed.problems?.filter(isWatched) ?? [];
  if (status === 'got-worse' || problems.some(({ kind }) => kind === 'damage' || kind === 'worse')) return 'broken';
  if (problems.length > 0) return 'attention';
  if (isLeftAlone(row) || isOnlyUntracked(assessed)) return 'unchecked';
  if (exposures.some(outlastsRuns) || hasManualWork(assessed)) return 'attention';
  if (whyUnknown !== undefined && isCommandOnly !== true) return 'unknown';
  if (status === 'up-to-date') return 'ok';
  return hasComingRun(row, timer) ? 'routine' : 'attention';
}

function outlastsRuns(exposure: Exposure): boolean {
  if (exposure.kind === 'withheld') return exposure.cause !== 'lead-node' && exposure.cause !== 'not-approved';
  return exposure.kind !== 'pending' && exposure.kind !== 'needs-restart' && exposure.kind !== 'unreadable';
}

function hasManualWork({ row: { kind, reading, worsening, drainedSinceMs }, needsRestart, kernelPin }: AssessedRow): boolean {
  // A node gets its restart with the next kernel.
  if (kind !== 'node' && needsRestart === true && reading?.manualRestartAdvice !== undefined) return true;
  return [worsening, drainedSinceMs, kernelPin, reading?.rejectedVersions].some((fact) => fact !== undefined);
}

function hasComingRun(row: InventoryRow, timer: TimerOutlook | undefined): boolean {
  if (row.skipReason !== undefined || isUnscheduled(row)) return false;
  return (
    timer?.starts.some(({ schedule, obstacle }) => obstacle !== 'configuration' && (row.schedules?.includes(schedule) ?? true)) ?? true
  );
}

/** Defines the row that every view shows for a machine: its state, whether it needs a person, and its oldest missing security fix. */
import { omitUndefined } from '../omit-undefined.ts';
import { needsNothing, needsOwner, formatProblemLabel } from '../records/open-problems.ts';
import type { TimerOutlook } from '../schedules/timer-outlook.ts';
import { listExposures, type Exposure } from './exposure.ts';
import { isUnscheduled, type InventoryRow } from './inventory.ts';
import { isOnlyUntracked, updateStatusLabels, type AssessedRow } from './status.ts';
import { kernelIntervalMs } from './exposure-rule.ts';

/** Most urgent first. `routine` is pending work that needs no person, and `unchecked` a machine whose updates proxroll does not read. */
export const attentionLevels = ['broken', 'attention', 'unknown', 'dismissed', 'routine', 'ok', 'unchecked'] as const;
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

/** Each label can be followed by a duration, as in `pending for 3 days`. */
export const exposureLabels: Readonly<Record<Exposure['kind'], string>> = {
  pending: 'pending',
  held: 'package held',
  'kept-back': 'kept back',
  withheld: 'withheld',
  'left-out': 'skipped',
  'needs-restart': 'fix not in use',
  'kernel-pinned': 'kernel pinned',
  'out-of-support': 'no fixes',
  unreadable: 'unreadable',
};
export const exposureKinds = Object.keys(exposureLabels) as readonly Exposure['kind'][];

/** It holds no package names and no outside text, so whoever may audit the machine may see all of it. */
export interface MachineSummary {
  readonly level: AttentionLevel;
  /** Its most serious problem, or else its state, such as `stopped` or `up to date`. */
  readonly label: string;
  /** Why it needs attention, if no open problem says so. */
  readonly reason?: string;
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
  if (row.exclusion !== undefined) return row.exclusion;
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
    ...decideLevel(assessed, exposures, timer, nowMs),
    label: listStatusLabels(assessed)[0],
    coverage: getCoverage(assessed.row),
    ...omitUndefined({ exposure: oldest && { kind: oldest.kind, sinceMs: oldest.sinceMs } }),
  };
}

/** Names the machine's most serious problem, and then its state if that says more. */
export function listStatusLabels(assessed: AssessedRow): readonly [string, ...string[]] {
  const { row, status, problems = [] } = assessed;
  const problem = problems.find(({ dismissal }) => dismissal === undefined) ?? problems[0];
  const isUnchecked = isLeftAlone(row) || isOnlyUntracked(assessed);
  const state = isUnchecked ? coverageLabels[getCoverage(row)] : updateStatusLabels[status];
  if (problem === undefined) return [state];
  const isImplied = !isUnchecked && ['needs-repair', 'got-worse', 'open-problem', 'skipped'].includes(status);
  return [formatProblemLabel(problem), ...(isImplied ? [] : [state])];
}

function decideLevel(
  assessed: AssessedRow,
  exposures: readonly Exposure[],
  timer: TimerOutlook | undefined,
  nowMs: number,
): Pick<MachineSummary, 'level' | 'reason'> {
  const { row, status, whyUnknown, isCommandOnly } = assessed;
  const problems = assessed.problems?.filter(needsOwner) ?? [];
  const dismissed = assessed.problems?.filter(({ dismissal }) => dismissal !== undefined) ?? [];
  if (status === 'got-worse' || problems.some(({ kind }) => kind === 'damage' || kind === 'worse')) return { level: 'broken' };
  if (!problems.every(needsNothing)) return { level: 'attention' };
  if (problems.length > 0) return { level: 'routine' };
  const hasOtherCause = row.drainedSinceMs !== undefined || dismissed.some(({ facts }) => facts?.hasOtherCause === true);
  // A dismissed choice does not explain why the machine's data is missing.
  const isUnexplained = (status === 'unknown' || status === 'stale') && dismissed.every(({ facts }) => facts?.isChoice === true);
  if (dismissed.length > 0 && !hasOtherCause && (!isUnexplained || isLeftAlone(row))) return { level: 'dismissed' };
  if (isLeftAlone(row) || isOnlyUntracked(assessed)) return { level: 'unchecked' };
  const work = describeManualWork(assessed, exposures, nowMs);
  if (work !== undefined) return { level: 'attention', reason: work };
  if (whyUnknown !== undefined && isCommandOnly !== true) return { level: 'unknown' };
  if (status === 'up-to-date' && exposures.length === 0 && row.hold === undefined) return { level: 'ok' };
  const reason = explainMissingRun(row, timer);
  return reason === undefined ? { level: 'routine' } : { level: 'attention', reason };
}

function describeManualWork(
  { row, needsRestart, kernelPin, isOutOfSupport }: AssessedRow,
  exposures: readonly Exposure[],
  nowMs: number,
): string | undefined {
  if (isOutOfSupport) return 'it needs a newer release';
  if (row.worsening !== undefined) return 'it may have got worse';
  if (row.drainedSinceMs !== undefined) return 'it is out of service';
  if (kernelPin !== undefined) return 'it stays on an old kernel';
  if (row.reading?.rejectedVersions !== undefined) return 'it uses a rejected version';
  if (exposures.some(outlastsRuns)) return 'a security fix is held back';
  // A node gets its restart with the next kernel, and old code that is not known to lack a fix may wait as long.
  const waiting = exposures.flatMap((exposure) => (exposure.kind === 'needs-restart' ? exposure : []));
  const isUncertain = row.reading?.marksNoFixes ?? (waiting.length > 0 && waiting.every(({ mayBeOrdinary }) => mayBeOrdinary));
  if ((row.kind === 'node' || isUncertain) && waiting.every(({ sinceMs }) => nowMs - sinceMs <= kernelIntervalMs)) return undefined;
  return needsRestart === true && row.reading?.manualRestartAdvice !== undefined ? 'no run restarts it' : undefined;
}

function outlastsRuns(exposure: Exposure): boolean {
  if (exposure.kind === 'withheld') return exposure.cause !== 'lead-node' && exposure.cause !== 'not-approved';
  return exposure.kind !== 'pending' && exposure.kind !== 'needs-restart' && exposure.kind !== 'unreadable';
}

function explainMissingRun(row: InventoryRow, timer: TimerOutlook | undefined): string | undefined {
  if (row.isReportOnly === true) return undefined;
  // Only a hold without an end can be forgotten.
  if (row.hold !== undefined) return row.hold.untilMs === undefined ? 'it is on hold' : undefined;
  if (row.skipReason !== undefined) return 'the next run will skip it';
  if (isUnscheduled(row)) return 'no schedule patches it';
  const starts = timer?.starts.filter(({ schedule }) => row.schedules?.includes(schedule) ?? true);
  if (starts?.length === 0) return 'no run is scheduled';
  return starts?.every(({ obstacle }) => obstacle === 'configuration') === true ? 'its next run cannot start' : undefined;
}

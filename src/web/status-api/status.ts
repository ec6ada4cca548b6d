/** Derives the status for dashboards from the same runs, problems and inventory as `proxroll status`. */
import { getRunOutcome } from '../../engine/outcome/outcome.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { pausedRunNeedsOperator } from '../../gates/admission/admission.ts';
import { getInventoryRowId, type Inventory } from '../../model/inventory/inventory.ts';
import { assessInventory, isProblemOfRow, isRecent, type AssessedRow } from '../../model/inventory/status.ts';
import { needsOwner, omitRepeatedProblems, type MachineProblem } from '../../model/records/open-problems.ts';
import type { ScheduleSummary } from './schedule-summary.ts';
import { dashboardStates, statesNeedingAttention, type DashboardState, type DashboardStatus, type DashboardRow } from './status-schema.ts';
import { summarizeRows, type SummarizedRow } from '../../model/inventory/machine-summary.ts';
import { judgeSite } from '../../report/updates/verdict.ts';
import type { AuditableRows } from '../auth/token-rows.ts';

/** A fact is `undefined` if it cannot be read. */
export interface DashboardFacts {
  /** The unfinished runs with the most urgent first, or else the latest run. */
  readonly runs: readonly RunState[] | undefined;
  readonly inventory: Inventory | undefined;
  readonly problems: readonly MachineProblem[] | undefined;
  readonly schedules: ScheduleSummary | undefined;
}

export function buildDashboardStatus(facts: DashboardFacts, { ids, isRestricted }: AuditableRows, nowMs: number): DashboardStatus {
  const { runs, inventory, problems, schedules } = isRestricted ? restrictFacts(facts, ids) : facts;
  const assessment = inventory && assessInventory(inventory, nowMs, problems);
  const totals = assessment?.totals;
  const openProblems = problems && omitRepeatedProblems(problems.filter(needsOwner)).length;
  const states: readonly DashboardState[] = [
    ...(runs?.map(classifyRun) ?? ['stale' as const]),
    ...(assessment?.rows.map(classifyMachine) ?? []),
    classifyInventory(inventory, nowMs),
    classifySchedules(schedules),
    openProblems === undefined ? 'stale' : openProblems > 0 ? 'problems' : 'ok',
  ];
  const state = dashboardStates.find((candidate) => states.includes(candidate)) ?? 'stale';
  const timer = schedules?.starts && { ...schedules, starts: schedules.starts };
  const rows = assessment && summarizeRows(assessment.rows, timer, nowMs);
  const lastRun = runs?.[0];
  return {
    needsAttention: statesNeedingAttention.some((candidate) => candidate === state),
    state,
    verdict: verdictsByState[state] ?? judgeSite({ ...inventory, rows, problems, timer, isRestricted }, nowMs).headline,
    openProblems,
    failingSchedules: schedules?.failingSchedules,
    machines: totals?.enrolled,
    unknownMachines: totals?.unknown,
    restartsNeeded: totals?.needRestart,
    outOfSupport: totals?.outOfSupport,
    pendingUpdates: totals?.updates.pending,
    securityUpdates: totals?.updates.security,
    unclassifiedUpdates: totals?.updates.unclassified,
    securityPendingSince: formatTime(totals?.updates.securitySinceMs),
    refreshedAt: formatTime(inventory?.refreshedAtMs),
    lastRunOutcome: lastRun && getRunOutcome(lastRun),
    lastRunAt: formatTime(lastRun?.lastAtMs),
    nextRunAt: formatTime([...(schedules?.startsMs ?? [])].sort((a, b) => a - b)[0]),
    rows: rows?.map(toDashboardRow).filter(({ id }) => ids.has(id)),
  };
}

function restrictFacts({ inventory, problems, ...facts }: DashboardFacts, ids: AuditableRows['ids']): DashboardFacts {
  const rows = inventory?.rows.filter((row) => ids.has(getInventoryRowId(row))) ?? [];
  return {
    ...facts,
    inventory: inventory && { ...inventory, rows },
    problems: inventory && problems?.filter((problem) => rows.some((row) => isProblemOfRow(problem, row))),
  };
}

/** The verdict on the machines does not know of these states. */
const verdictsByState: Readonly<Partial<Record<DashboardState, string>>> = {
  paused: 'A run is paused, and waits for you',
  interrupted: 'A run was interrupted',
  drained: 'A node is drained for maintenance',
  stale: 'Some data is missing or out of date',
  running: 'A run is in progress',
  waiting: 'A run waits to continue',
};

function toDashboardRow({ row, counts, summary: { exposure, ...summary } }: SummarizedRow): DashboardRow {
  return {
    id: getInventoryRowId(row),
    name: row.name || row.title,
    ...summary,
    pendingUpdates: counts?.pending,
    securityUpdates: counts?.security,
    unclassifiedUpdates: counts?.unclassified,
    exposure: exposure?.kind,
    exposedSince: formatTime(exposure?.sinceMs),
    lastPatchedAt: formatTime(row.lastPatchedAtMs),
  };
}

/** The failures of an ended run count only while they are open problems. */
function classifyRun(run: RunState): DashboardState {
  const outcome = getRunOutcome(run);
  if (outcome === 'paused') return pausedRunNeedsOperator(run) ? 'paused' : 'waiting';
  return outcome === 'running' || outcome === 'interrupted' || outcome === 'drained' ? outcome : 'ok';
}

/** A machine that does not answer may be switched off on purpose, so it rules out `ok` without raising an alarm. */
function classifyMachine({ row, counts, whyUnknown, isCommandOnly }: AssessedRow): DashboardState {
  if (!row.enrolled || whyUnknown === undefined) return 'ok';
  const hasAnswered = row.reading !== undefined && row.readError === undefined;
  return hasAnswered && counts === undefined && isCommandOnly !== true ? 'stale' : 'partly-unknown';
}

function classifyInventory(inventory: Inventory | undefined, nowMs: number): DashboardState {
  if (inventory === undefined || !isRecent(inventory.refreshedAtMs, nowMs)) return 'stale';
  return inventory.guestListError === undefined && inventory.rows.length > 0 ? 'ok' : 'partly-unknown';
}

function classifySchedules(summary: ScheduleSummary | undefined): DashboardState {
  if (summary === undefined) return 'stale';
  if (summary.hasOrphanedDrain) return 'drained';
  return summary.failingSchedules > 0 ? 'not-patching' : 'ok';
}

function formatTime(atMs: number | undefined): string | undefined {
  return atMs === undefined ? undefined : new Date(atMs).toISOString();
}

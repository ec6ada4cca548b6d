/** Builds the JSON output of `proxroll updates`. An unknown value is omitted, and never reported as 0 or false. */
import type { Inventory } from '../../model/inventory/inventory.ts';
import { assessInventory, type InventoryAssessment } from '../../model/inventory/status.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { summarizeMachine, type SummarizedRow } from '../../model/inventory/machine-summary.ts';
import type { TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { formatVerdict, judgeSite } from './verdict.ts';

export function buildUnknownInventoryJson(why: string) {
  return { status: 'unknown' as const, why };
}

/** Builds the summary that `status --json` includes. */
export function buildInventorySummaryJson(
  stored: QueryResult<Inventory>,
  nowMs: number,
  problems: readonly MachineProblem[],
  timer?: TimerOutlook,
) {
  if (!stored.known) return buildUnknownInventoryJson(stored.why);
  return buildInventoryJson(stored.value, assessInventory(stored.value, nowMs, problems), timer, nowMs, false);
}

/**
 * Builds the JSON document with the inventory's totals and one entry per machine.
 *
 * @param withPackages - Whether to list each machine's packages. The overview omits them, because a large cluster has hundreds of
 * thousands.
 */
export function buildInventoryJson(
  { refreshedAtMs, guestListError }: Inventory,
  assessment: InventoryAssessment,
  timer: TimerOutlook | undefined,
  nowMs: number,
  withPackages: boolean,
) {
  const { status, totals, problems } = assessment;
  const rows = assessment.rows.map((assessed) => ({ ...assessed, summary: summarizeMachine(assessed, timer, nowMs) }));
  const verdict = judgeSite({ rows, problems, timer, guestListError }, nowMs);
  const machines = rows.map((row) => buildMachineJson(row, withPackages));
  return { status, level: verdict.level, verdict: formatVerdict(verdict), why: guestListError, refreshedAtMs, totals, machines };
}

function buildMachineJson({ row, ...assessment }: SummarizedRow, withPackages: boolean) {
  const { kind, name, title, node, vmid, enrolled, release, reading, lastPatchedAtMs, drainedSinceMs, skipReason, cveFixes } = row;
  return {
    kind,
    name,
    title,
    node,
    vmid,
    enrolled,
    release,
    ...assessment,
    heldPackages: reading?.heldPackages,
    keptBack: reading?.keptBack,
    withheldPackages: reading?.updates.flatMap((update) => (update.withheld === undefined ? [] : update.name)),
    rejectedVersions: reading?.rejectedVersions,
    manualRestartAdvice: assessment.needsRestart === true ? reading?.manualRestartAdvice : undefined,
    lastPatchedAtMs,
    drainedSinceMs,
    worsening: row.worsening,
    skipReason,
    schedules: row.schedules,
    applications: row.applications,
    ...(withPackages ? { packages: reading?.updates, cveFixes } : {}),
  };
}

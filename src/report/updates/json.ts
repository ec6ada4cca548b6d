/** Builds the JSON output of `proxroll updates`. An unknown value is omitted, and never reported as 0 or false. */
import type { Inventory } from '../../model/inventory/inventory.ts';
import { assessInventory, type AssessedRow, type InventoryAssessment } from '../../model/inventory/status.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';

export function buildUnknownInventoryJson(why: string) {
  return { status: 'unknown' as const, why };
}

/** Builds the summary that `status --json` includes. */
export function buildInventorySummaryJson(stored: QueryResult<Inventory>, nowMs: number, problems: readonly MachineProblem[]) {
  return stored.known ? buildSummary(stored.value, assessInventory(stored.value, nowMs, problems)) : buildUnknownInventoryJson(stored.why);
}

/**
 * Builds the JSON document with the inventory's totals and one entry per machine.
 *
 * @param withPackages - Whether to list each machine's packages. The overview omits them, because a large cluster has hundreds of
 * thousands.
 */
export function buildInventoryJson(inventory: Inventory, assessment: InventoryAssessment, withPackages: boolean) {
  return { ...buildSummary(inventory, assessment), machines: assessment.rows.map((row) => buildMachineJson(row, withPackages)) };
}

function buildSummary({ refreshedAtMs, guestListError }: Inventory, { status, totals }: InventoryAssessment) {
  return { status, why: guestListError, refreshedAtMs, totals };
}

function buildMachineJson({ row, ...assessment }: AssessedRow, withPackages: boolean) {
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
    ...(withPackages ? { packages: reading?.updates, cveFixes } : {}),
  };
}

/** Derives the status for dashboards from the same runs, problems and inventory as `proxroll status`. */
import { getRunOutcome } from '../../engine/outcome/outcome.ts';
import { getInventoryRowId } from '../../model/inventory/inventory.ts';
import type { SummarizedRow } from '../../model/inventory/machine-summary.ts';
import { needsOwner, omitRepeatedProblems } from '../../model/records/open-problems.ts';
import { buildAttentionJson, decideAttention } from '../../report/status/attention.ts';
import { collectAttentionFacts, restrictAttentionFacts } from '../attention-facts.ts';
import type { AuditableRows } from '../auth/token-rows.ts';
import type { WebUiViewData } from '../page-data.ts';
import type { DashboardStatus, DashboardRow } from './status-schema.ts';

export function buildDashboardStatus(data: WebUiViewData, { ids, isRestricted }: AuditableRows): DashboardStatus {
  const all = collectAttentionFacts(data);
  const facts = isRestricted ? restrictAttentionFacts(all, (row) => ids.has(getInventoryRowId(row))) : all;
  const { runs, inventory, problems } = facts;
  const attention = decideAttention(facts, data.nowMs);
  const { totals, rows } = attention.assessment ?? {};
  const { summary: schedules } = data;
  const lastRun = runs?.[0];
  return {
    ...buildAttentionJson(attention),
    openProblems: problems && omitRepeatedProblems(problems.filter(needsOwner)).length,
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

function formatTime(atMs: number | undefined): string | undefined {
  return atMs === undefined ? undefined : new Date(atMs).toISOString();
}

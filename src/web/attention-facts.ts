/** Collects the facts from which `decideAttention` judges the site, for the pages and for the dashboards alike. */
import type { RunState } from '../engine/journal/run-state.ts';
import { markIfInterrupted } from '../engine/outcome/outcome.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import { isProblemOfRow } from '../model/inventory/status.ts';
import { valueOrDefault } from '../model/query-result.ts';
import type { AttentionFacts } from '../report/status/attention.ts';
import type { WebUiViewData } from './page-data.ts';
import { isBeingCancelled, isRunActive } from './views/runs/run.ts';

export function collectAttentionFacts(data: WebUiViewData): AttentionFacts {
  const { stored, summary, rootFacts, helperState } = data;
  return {
    runs: listCurrentRuns(data),
    inventory: valueOrDefault(stored.inventory, undefined),
    problems: valueOrDefault(stored.problems, undefined),
    // An outdated summary makes the dashboards say so, and the pages must not know better.
    timer: stored.summary === undefined ? rootFacts?.timer : summary,
    hasOrphanedDrain: summary?.hasOrphanedDrain === true,
    areHoldsUnknown: helperState !== undefined,
  };
}

/** The rows that remain are complete, so an account gets the same verdict on a machine as an administrator. */
export function restrictAttentionFacts(
  { inventory, problems, ...facts }: AttentionFacts,
  mayAudit: (row: InventoryRow) => boolean,
): AttentionFacts {
  const rows = inventory?.rows.filter(mayAudit) ?? [];
  return {
    ...facts,
    inventory: inventory && { ...inventory, rows },
    problems: inventory && problems?.filter((problem) => rows.some((row) => isProblemOfRow(problem, row))),
    isRestricted: true,
  };
}

/** Lists the unfinished runs with the most urgent first, or else the latest run. */
function listCurrentRuns(data: WebUiViewData): readonly RunState[] | undefined {
  const { run, damaged, otherUnfinishedRuns } = data.stored;
  if (damaged !== undefined || otherUnfinishedRuns === undefined) return undefined;
  if (run === undefined) return otherUnfinishedRuns;
  const state = isBeingCancelled(run.state, data) ? { ...run.state, cancelling: {} } : run.state;
  return [markIfInterrupted(state, isRunActive(state, data)), ...otherUnfinishedRuns];
}

/** Decides whether the site needs a person. `status` and its exit code, the web UI, the route for dashboards and the metrics all ask here. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { getRunOutcome } from '../../engine/outcome/outcome.ts';
import { pausedRunNeedsOperator } from '../../gates/admission/admission.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import { summarizeRows, type SummarizedRow } from '../../model/inventory/machine-summary.ts';
import { assessInventory, isRecent, type InventoryAssessment } from '../../model/inventory/status.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import type { TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { judgeSite, type SiteVerdict } from '../updates/verdict.ts';

const statesNeedingAttention = ['paused', 'interrupted', 'drained', 'problems', 'not-patching', 'stale'] as const;
/** The site has the first of these states that applies. */
export const siteStates = [...statesNeedingAttention, 'running', 'waiting', 'partly-unknown', 'ok'] as const;
export type SiteState = (typeof siteStates)[number];

/** A fact is `undefined` if it cannot be read. */
export interface AttentionFacts {
  /** The runs that are unfinished, each marked if it was interrupted. Ended ones make no difference. */
  readonly runs: readonly RunState[] | undefined;
  readonly inventory: Inventory | undefined;
  readonly problems: readonly MachineProblem[] | undefined;
  readonly timer: TimerOutlook | undefined;
  readonly hasOrphanedDrain: boolean;
  /** True if the nodes were asked for their holds, and the answer is missing. */
  readonly areHoldsUnknown?: boolean;
  /** True if the rows and problems are only those that an account may see. */
  readonly isRestricted?: boolean;
}

export interface SiteAttention extends SiteVerdict {
  readonly state: SiteState;
  readonly needsAttention: boolean;
  /** The machines with their own verdicts, the most urgent first. */
  readonly assessment: (Omit<InventoryAssessment, 'rows'> & { readonly rows: readonly SummarizedRow[] }) | undefined;
}

export function decideAttention(facts: AttentionFacts, nowMs: number): SiteAttention {
  const { runs, inventory, problems, timer, hasOrphanedDrain, areHoldsUnknown = false, isRestricted = false } = facts;
  const assessed = inventory && assessInventory(inventory, nowMs, problems);
  const rows = assessed && summarizeRows(assessed.rows, timer, nowMs);
  const verdict = judgeSite({ rows, problems, timer, guestListError: inventory?.guestListError, areHoldsUnknown, isRestricted }, nowMs);
  const runStates = runs?.map(classifyRun) ?? ['stale'];
  const states: readonly SiteState[] = [
    ...runStates,
    hasOrphanedDrain ? 'drained' : 'ok',
    verdict.fault ?? 'ok',
    problems === undefined || timer === undefined ? 'stale' : 'ok',
    // Nothing refreshes the inventory while a run works.
    ...(runStates.includes('running') ? [] : [classifyInventory(inventory, nowMs), ...(rows?.map(classifyMachine) ?? [])]),
  ];
  const state = siteStates.find((candidate) => states.includes(candidate)) ?? 'stale';
  return {
    ...verdict,
    ...(state === 'stale' && verdict.level === 'unknown' && !areHoldsUnknown ? {} : verdictsByState[state]),
    state,
    needsAttention: statesNeedingAttention.some((candidate) => candidate === state),
    assessment: assessed && rows && { ...assessed, rows },
  };
}

export function buildAttentionJson({ needsAttention, state, headline, machineCount }: SiteAttention) {
  return { needsAttention, state, verdict: headline, machinesNeedingAttention: machineCount };
}

/** The verdict on the machines does not know of these states. */
const verdictsByState: Readonly<Partial<Record<SiteState, Pick<SiteVerdict, 'level' | 'headline'>>>> = {
  paused: { level: 'attention', headline: 'A run is paused, and waits for you' },
  interrupted: { level: 'attention', headline: 'A run was interrupted' },
  drained: { level: 'attention', headline: 'A node is drained for maintenance' },
  stale: { level: 'unknown', headline: 'Some data is missing or out of date' },
  running: { level: 'routine', headline: 'A run is in progress' },
  waiting: { level: 'routine', headline: 'A run waits to continue' },
};

/** The failures of an ended run count only while they are open problems. */
export function classifyRun(run: RunState): SiteState {
  const outcome = getRunOutcome(run);
  if (outcome === 'paused') return pausedRunNeedsOperator(run) ? 'paused' : 'waiting';
  return outcome === 'running' || outcome === 'interrupted' || outcome === 'drained' ? outcome : 'ok';
}

/** A machine that does not answer may be switched off on purpose, so it rules out `ok` without raising an alarm. */
function classifyMachine({ row, counts, whyUnknown, isCommandOnly, summary }: SummarizedRow): SiteState {
  if (!row.enrolled || whyUnknown === undefined) return 'ok';
  const hasAnswered = row.reading !== undefined && row.readError === undefined;
  return summary.level === 'unknown' && hasAnswered && counts === undefined && isCommandOnly !== true ? 'stale' : 'partly-unknown';
}

function classifyInventory(inventory: Inventory | undefined, nowMs: number): SiteState {
  if (inventory === undefined || !isRecent(inventory.refreshedAtMs, nowMs)) return 'stale';
  return inventory.guestListError === undefined && inventory.rows.length > 0 ? 'ok' : 'partly-unknown';
}

/** Reads the runs and plans that the web page shows from this node's state directory. */
import type { JournalEntry } from '../model/run/event.ts';
import { emptyPackageSet } from '../model/packages/package-set.ts';
import { computePlanDigest } from '../model/plan/plan-facts.ts';
import type { StateStore } from '../ports/store.ts';
import { readStepProgress } from '../engine/journal/progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../engine/journal/journal.ts';
import { listRuns, readEarlierRuns } from '../engine/journal/stored-runs.ts';
import { readNewestFullPlan, type SavedPlan } from '../engine/planning/saved-plans.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { WebUiRootOnlyData, WebUiActionResult } from './page-actions.ts';

export interface WebUiLatestRunWithHistory {
  readonly state: RunState;
  /** The most recent entries of the run's journal. */
  readonly recentEntries: readonly JournalEntry[];
  /** The runs before this one, oldest first. */
  readonly earlierRuns: readonly RunState[];
}

export interface WebUiStoredData {
  /** The latest run, which may have ended. */
  readonly run?: WebUiLatestRunWithHistory;
  /** Set instead of `run` if the journal of the latest run cannot be read. */
  readonly damaged?: { readonly run: string; readonly why: string };
  /** The latest plan. It is missing if a run has started since the plan was made. */
  readonly planned?: SavedPlan & { readonly digest: string };
  /**
   * A fingerprint of the stored data, made from the names of all runs and plans and the end of the journal. While it stays the same,
   * nothing needs to be read again.
   */
  readonly changeMarker?: string;
}

const maxRecentEntries = 20;
const changeMarkerBytes = 4096;

/**
 * Reads the latest run and plan.
 *
 * @param previous - The previous result. It is reused if nothing has changed, because the page polls every second.
 */
export async function readWebUiStoredData(store: StateStore, previous: WebUiStoredData = {}): Promise<WebUiStoredData> {
  const changeMarker = await readStateStoreFingerprint(store);
  if (changeMarker === previous.changeMarker) return addStepProgress(store, previous);
  const name = (await listRuns(store)).at(-1);
  const latest = name === undefined ? {} : await readDisplayedRun(store, name, previous.run);
  const latestPlan = await readNewestFullPlan(store);
  const isNewerThanRun = latestPlan !== undefined && !((latest.run?.state.beganAtMs ?? 0) > latestPlan.plan.takenAtMs);
  return addStepProgress(store, {
    changeMarker,
    ...latest,
    ...(isNewerThanRun ? { planned: { ...latestPlan, digest: computePlanDigest(latestPlan.plan) } } : {}),
  });
}

export async function readStateStoreFingerprint(store: StateStore): Promise<string> {
  const [runs, plans] = await Promise.all([store.list('runs'), store.list('plans')]);
  const last = runs.at(-1);
  const end = last === undefined ? '' : await store.readPart(getJournalPath(last), 'end', changeMarkerBytes);
  return [...runs, ...plans, end].join('\n');
}

async function readDisplayedRun(
  store: StateStore,
  name: string,
  previous: WebUiStoredData['run'],
): Promise<Pick<WebUiStoredData, 'run' | 'damaged'>> {
  try {
    const earlierRuns = previous?.state.run === name ? previous.earlierRuns : (await readEarlierRuns(store, name)).map(stripRunDetails);
    const { state, entries } = parseJournal(name, (await store.read(getJournalPath(name))) ?? '');
    return { run: { state, recentEntries: entries.slice(-maxRecentEntries), earlierRuns } };
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return { damaged: { run: name, why: error.detail } };
  }
}

/**
 * Drops the package lists, step groups and guest moves of an earlier run to save memory. The page needs only the run's outcome and step
 * durations.
 */
function stripRunDetails(state: RunState): RunState {
  const { plan } = state;
  const tracks = plan?.tracks.map((nodePlan) => ({ ...nodePlan, set: emptyPackageSet }));
  const steps = new Map(
    [...state.steps].map(([id, stepState]) => [
      id,
      stepState.step.kind === 'upgrade' ? { ...stepState, step: { ...stepState.step, set: emptyPackageSet } } : stepState,
    ]),
  );
  const stripped = { steps, waves: [], findings: [], guests: [], returned: [] };
  return { ...state, ...stripped, ...(plan === undefined || tracks === undefined ? {} : { plan: { ...plan, tracks } }) };
}

async function addStepProgress(store: StateStore, facts: WebUiStoredData): Promise<WebUiStoredData> {
  const { run } = facts;
  if (run === undefined || isRunOver(run.state)) return facts;
  return { ...facts, run: { ...run, state: { ...run.state, doing: await readStepProgress(store, run.state.run) } } };
}

/** Everything that the views need to render a page. */
export interface WebUiViewData {
  readonly nowMs: number;
  readonly facts: WebUiStoredData;
  /** Whether the proxroll service is working on a run right now. */
  readonly isServiceActive: boolean;
  /** Data that only root can read. It is missing until the root helper has answered. */
  readonly rootFacts?: WebUiRootOnlyData;
  /** The user's request for a new plan. It is set while the plan is being made, and stays set if planning has failed. */
  readonly planRequest?: PendingPlanRequest;
  readonly rehearsal?: NodeFailureSimulationStatus;
}

/** The state of a simulated run that shows what would happen if a node did not come back from its reboot. */
export interface NodeFailureSimulationStatus {
  readonly node: string;
  /** The result is missing while the rehearsal is running. */
  readonly result?: WebUiActionResult;
}

export interface PendingPlanRequest {
  readonly sinceMs: number;
  readonly by: string;
  /**
   * True if the requesting account may see only part of the cluster. The privileged helper then leaves node and guest names out of its
   * response.
   */
  readonly isRedacted: boolean;
  /** The reason why no plan could be made. */
  readonly failed?: Extract<WebUiActionResult, { refused: string }>;
}

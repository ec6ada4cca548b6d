/** Reads the runs, plans and inventory that the web UI shows from this node's state directory. */
import { isDeepStrictEqual } from 'node:util';
import type { Inventory } from '../model/inventory/inventory.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { emptyPackageSet } from '../model/packages/package-set.ts';
import { computePlanDigest } from '../model/plan/plan-digest.ts';
import { type QueryResult, knownValue, mapQueryResult, unknownValue } from '../model/query-result.ts';
import { ignoreFileError, type StateStore } from '../ports/store.ts';
import { inventoryPath, readInventory } from '../engine/inventory/inventory-file.ts';
import { getRunCounter, isRunId } from '../engine/stored-runs/counter.ts';
import { readStepProgress } from '../engine/stored-runs/progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../engine/journal/journal.ts';
import { listRuns, listUnfinishedRuns, readEarlierRuns, readRun } from '../engine/stored-runs/stored-runs.ts';
import { readNewestFullPlan, type SavedPlan } from '../engine/approval/saved-plans.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import { buildMachineStatusRows, type MachineStatusRow } from '../report/status/machine-rows.ts';
import { parseClusterLayout, type ClusterLayout } from './views/node-cards/cluster-map-data.ts';
import type { RollbackPreview, WebUiRootOnlyData, WebUiActionResult } from './page-actions.ts';
import { createRenderCache, type RenderCache } from './render-cache.ts';
import { listRecentEvents, type DisplayedEvent } from './run-events.ts';
import type { MachineProblem } from '../model/records/open-problems.ts';
import { readOpenProblems } from '../engine/records/record-store.ts';
import { applyHoldDates, endExpiredDismissals } from '../model/inventory/expiry.ts';
import { readStoredSummary, type ScheduleSummary } from './status-api/schedule-summary.ts';

export interface DisplayedRun {
  readonly state: RunState;
  readonly rows: readonly MachineStatusRow[];
  /** The most recent events, oldest first. */
  readonly recentLog: readonly DisplayedEvent[];
  /** The nodes and guests for the cluster map. The field is missing before the run has a plan and after the run has ended. */
  readonly layout?: ClusterLayout;
  /** The runs before this one, oldest first. */
  readonly earlierRuns: readonly RunState[];
}

export type DisplayedPlan = SavedPlan & { readonly digest: string };

/** A plan that can be started or approved, which is the latest one or one for a single machine. */
export type OfferedPlan = Omit<DisplayedPlan, 'counter'>;

export interface WebUiStoredData {
  /** The latest run, which may have ended. */
  readonly run?: DisplayedRun;
  /** The unfinished runs that are less urgent than `run`. This is missing if a recent journal is damaged. */
  readonly otherUnfinishedRuns?: readonly RunState[];
  /** Set instead of `run` if the journal of the latest run cannot be read. */
  readonly damaged?: { readonly run: string; readonly why: string };
  /** The latest plan. It is missing if a run has started since the plan was made. */
  readonly planned?: DisplayedPlan;
  /** If this is set, `planned` is the plan of this named schedule. */
  readonly schedule?: string;
  readonly inventory: QueryResult<Inventory>;
  readonly problems: QueryResult<readonly MachineProblem[]>;
  readonly summary: ScheduleSummary | undefined;
  readonly fingerprint: StateFingerprint;
  /** Caches values that are expensive to render. The cache is replaced whenever the stored data changes. */
  readonly cache: RenderCache;
  /** This one is replaced only when the inventory or the problems change, so it outlasts the events of a run. */
  readonly inventoryCache: RenderCache;
}

export interface WebUiStore extends StateStore {
  /** Returns a short text that changes with the file. Without this, the whole file is read. */
  readonly readVersion?: (path: string) => Promise<string | undefined>;
}

/**
 * Strings that change whenever the stored runs, plans or inventory change. While they stay the same, those files need not be read again.
 */
export interface StateFingerprint {
  /** The names in the folder of the runs. */
  readonly runFolders: string;
  /** The latest run, and any that is unfinished or has not begun yet. Only their journals are expected to grow. */
  readonly watchedRuns: readonly string[];
  readonly runsAndPlans: string;
  readonly inventory: string;
  /** The other files beside the inventory, such as the records, the dismissals and the summary of the schedules. */
  readonly records: string;
}

const journalTailBytes = 4096;

/**
 * Reads the runs, plans and inventory that the web UI shows.
 *
 * @param previous - The previous result. Its unchanged parts are reused, because the web UI polls several times a second.
 */
export async function readWebUiStoredData(store: WebUiStore, previous?: WebUiStoredData): Promise<WebUiStoredData> {
  const fingerprint = await readStateFingerprint(store, previous?.fingerprint);
  if (previous !== undefined && isSameFingerprint(fingerprint, previous.fingerprint)) return addStepProgress(store, previous);
  const unfinished = await tryListUnfinishedRuns(store);
  // As in `proxroll status`, a run that waits for its window comes before the ended runs that have passed it.
  const name = unfinished?.[0]?.run ?? (await listRuns(store)).at(-1);
  const latest = name === undefined ? {} : await readDisplayedRun(store, name, previous?.run);
  const latestPlan = await readNewestFullPlan(store);
  const isNewerThanRun = latestPlan !== undefined && isPlanNewerThanRun(latestPlan, latest.run);
  const isSameInventory = fingerprint.inventory === previous?.fingerprint.inventory;
  const problems = await readOpenProblems(store).then(knownValue, (error: unknown) => unknownValue(String(error)));
  return addStepProgress(store, {
    ...latest,
    ...omitUndefined({ otherUnfinishedRuns: unfinished?.slice(1).map(stripRunDetails) }),
    ...(isNewerThanRun ? { planned: { ...latestPlan, digest: computePlanDigest(latestPlan.plan) } } : {}),
    inventory: isSameInventory ? previous.inventory : await readInventory(store),
    problems,
    summary: await readStoredSummary(store),
    fingerprint,
    cache: createRenderCache(),
    inventoryCache: isSameInventory && isDeepStrictEqual(problems, previous.problems) ? previous.inventoryCache : createRenderCache(),
  });
}

/** Holds begin and end, and dismissals end, without a change to any file. */
export function applyExpiry(stored: WebUiStoredData, nowMs: number): WebUiStoredData {
  const inventory = mapQueryResult(stored.inventory, (value) => applyHoldDates(value, nowMs));
  const problems = mapQueryResult(stored.problems, (value) => endExpiredDismissals(value, nowMs));
  const isSame = <T>(a: QueryResult<T>, b: QueryResult<T>): boolean => !a.known || !b.known || a.value === b.value;
  return isSame(inventory, stored.inventory) && isSame(problems, stored.problems)
    ? stored
    : { ...stored, inventory, problems, cache: createRenderCache(), inventoryCache: createRenderCache() };
}

function tryListUnfinishedRuns(store: StateStore): Promise<readonly RunState[] | undefined> {
  return listUnfinishedRuns(store).catch((error: unknown) => {
    // The page of a damaged run says what is wrong with it.
    if (error instanceof JournalDamagedError) return undefined;
    throw error;
  });
}

/** Replaces the latest plan with that of a named schedule. The runs of other schedules do not outdate it. */
export async function selectSchedulePlan(store: StateStore, stored: WebUiStoredData, schedule: string): Promise<WebUiStoredData> {
  const { planned: _fullPlan, ...rest } = stored;
  const saved = await readNewestFullPlan(store, Infinity, schedule);
  const runs = listDisplayedRuns(stored).filter((state) => (state.schedule?.name ?? schedule) === schedule);
  const isCurrent = saved !== undefined && runs.every((state) => saved.counter >= getRunCounter(state));
  return {
    ...rest,
    ...(isCurrent ? { planned: { ...saved, digest: computePlanDigest(saved.plan) } } : {}),
    schedule,
    cache: createRenderCache(),
  };
}

export function isPlanNewerThanRun({ counter }: SavedPlan, run: DisplayedRun | undefined): boolean {
  return run === undefined || counter >= getRunCounter(run.state);
}

/** @param previous - Spares the ordering of the runs, which opens every journal, as long as no run was added or removed. */
export async function readStateFingerprint(store: WebUiStore, previous?: StateFingerprint): Promise<StateFingerprint> {
  // An unreadable file must not take the whole page down. Its reader reports the same error to the user.
  const readVersion = async (path: string) => `${path} ${await (store.readVersion?.(path) ?? store.read(path)).catch(String)}`;
  const [runs, plans, inventory, names] = await Promise.all([
    store.list('runs'),
    store.list('plans'),
    readVersion(inventoryPath),
    store.list('inventory').catch(ignoreFileError),
  ]);
  const paths = (names ?? []).map((name) => `inventory/${name}`).filter((path) => path.endsWith('.json') && path !== inventoryPath);
  const records = (await Promise.all(paths.map(readVersion))).join('\n');
  const runFolders = runs.join('\n');
  const watchedRuns = previous?.runFolders === runFolders ? previous.watchedRuns : await listWatchedRuns(store, runs);
  const journalTails = await Promise.all(watchedRuns.map((run) => store.readPart(getJournalPath(run), 'end', journalTailBytes)));
  return { runFolders, watchedRuns, runsAndPlans: [runFolders, ...plans, ...journalTails].join('\n'), inventory, records };
}

async function listWatchedRuns(store: StateStore, folders: readonly string[]): Promise<readonly string[]> {
  const earlier = new Set((await listRuns(store)).slice(0, -1));
  for (const { run } of (await tryListUnfinishedRuns(store)) ?? []) earlier.delete(run);
  return folders.filter((run) => isRunId(run) && !earlier.has(run));
}

export function isSameFingerprint(a: StateFingerprint, b: StateFingerprint): boolean {
  return a.runsAndPlans === b.runsAndPlans && a.inventory === b.inventory && a.records === b.records;
}

async function readDisplayedRun(
  store: StateStore,
  name: string,
  lastRead: DisplayedRun | undefined,
): Promise<Pick<WebUiStoredData, 'run' | 'damaged'>> {
  const previous = lastRead?.state.run === name ? lastRead : undefined;
  try {
    const earlierRuns = previous?.earlierRuns ?? (await readEarlierRuns(store, name)).map(stripRunDetails);
    const { state, entries } = parseJournal(name, (await store.read(getJournalPath(name))) ?? '');
    const layout = await readLayout(store, state, previous);
    return {
      run: { state, rows: buildMachineStatusRows(state), recentLog: listRecentEvents(entries), earlierRuns, ...omitUndefined({ layout }) },
    };
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return { damaged: { run: name, why: error.detail } };
  }
}

async function readLayout(store: StateStore, state: RunState, previous: DisplayedRun | undefined): Promise<ClusterLayout | undefined> {
  if (state.plan === undefined || isRunOver(state)) return undefined;
  // The cluster state in `snapshot.json` is large and is only written together with a plan, so the file is read again only if the plan has
  // changed.
  if (previous?.state.plan?.takenAtMs === state.plan.takenAtMs) return previous.layout;
  return parseClusterLayout((await store.read(`runs/${state.run}/snapshot.json`)) ?? '');
}

/**
 * Drops the package lists, step groups and guest moves of an earlier run to save memory. The page needs only the run's outcome and step
 * durations.
 */
function stripRunDetails(state: RunState): RunState {
  const { plan } = state;
  const nodePlans = plan?.nodePlans.map((nodePlan) => ({ ...nodePlan, set: emptyPackageSet }));
  const steps = new Map(
    [...state.steps].map(([id, stepState]) => [
      id,
      stepState.step.kind === 'upgrade' ? { ...stepState, step: { ...stepState.step, set: emptyPackageSet } } : stepState,
    ]),
  );
  const stripped = { steps, waves: [], findings: [], guests: [], returned: [], clockPeriods: [], droppedSteps: [] };
  return { ...state, ...stripped, ...(plan === undefined || nodePlans === undefined ? {} : { plan: { ...plan, nodePlans } }) };
}

async function addStepProgress(store: StateStore, stored: WebUiStoredData): Promise<WebUiStoredData> {
  const run = findUnfinishedDisplayedRun(stored);
  if (run === undefined) return stored;
  return { ...stored, run: { ...run, state: { ...run.state, doing: await readStepProgress(store, run.state.run) } } };
}

export function findUnfinishedDisplayedRun({ run }: WebUiStoredData): DisplayedRun | undefined {
  return run === undefined || isRunOver(run.state) ? undefined : run;
}

/** Lists the stored runs from which durations can be estimated, oldest first. */
export function listDisplayedRuns({ run }: WebUiStoredData): readonly RunState[] {
  return run === undefined ? [] : [...run.earlierRuns, run.state];
}

/** Adds the runs that have passed a waiting one to the displayed runs. The oldest comes first. */
export async function readListedRuns(store: StateStore, stored: WebUiStoredData): Promise<readonly RunState[]> {
  const states = [...listDisplayedRuns(stored)];
  const unfinished = findUnfinishedDisplayedRun(stored);
  if (unfinished === undefined) return states;
  const names = await listRuns(store);
  for (const name of names.slice(names.indexOf(unfinished.state.run) + 1)) {
    const later = await readRun(store, name);
    if (later.readable) states.push(stripRunDetails(later.state));
  }
  return states;
}

/** Everything that the views need to render a page. */
export interface WebUiViewData {
  readonly nowMs: number;
  readonly serverStartedAtMs: number;
  readonly stored: WebUiStoredData;
  readonly isServiceActive: boolean;
  /** The summary of the schedules, unless it is out of date. */
  readonly summary?: ScheduleSummary | undefined;
  /** Data that only root can read. It is missing until the root helper has answered. */
  readonly rootFacts?: WebUiRootOnlyData;
  /** Why `rootFacts` is missing although the account may see them. */
  readonly helperState?: 'working' | 'failed';
  readonly request?: BackgroundRequest;
  readonly rehearsal?: NodeFailureSimulationStatus;
}

/** The state of a simulated run that shows what would happen if a node did not come back from its reboot. */
export interface NodeFailureSimulationStatus {
  readonly node: string;
  /** The result is missing while the rehearsal is running. */
  readonly result?: WebUiActionResult;
}

/** The latest request to check for updates, to plan a run for one machine or to start a run. Each inspects the whole cluster, which can take minutes. */
export interface BackgroundRequest {
  readonly action: 'check' | 'plan' | 'plan-rollback' | 'start';
  /** The machine for which a plan was requested. */
  readonly target?: string;
  /** The digest of that plan, once it is made. */
  readonly plan?: string;
  readonly rollback?: RollbackPreview;
  readonly sinceMs: number;
  readonly by: string;
  /**
   * True if the requesting account may see only part of the cluster. The root helper then leaves node and guest names out of its
   * response.
   */
  readonly isRedacted: boolean;
  /** How far the root helper has got, such as `12 of 20 machines inspected`. */
  readonly count?: string;
  /** When the root helper answered. It is missing while the request is in progress. */
  readonly answeredAtMs?: number;
  readonly refusal?: Extract<WebUiActionResult, { refused: string }>;
}

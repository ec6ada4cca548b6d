/** What the page shows, read from what runs have left on this node. */
import type { JournalEntry } from '../model/run/event.ts';
import { emptyPackageSet } from '../model/packages/package-set.ts';
import { computePlanDigest } from '../model/plan/plan-facts.ts';
import type { StateStore } from '../ports/store.ts';
import { readStepProgress } from '../engine/journal/progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../engine/journal/journal.ts';
import { listRuns, readEarlierRuns } from '../engine/journal/stored-runs.ts';
import { readNewestFullPlan, type SavedPlan } from '../engine/planning/saved-plans.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { RootOnlyFacts, PageActionResult } from './page-actions.ts';

export interface DisplayedRun {
  readonly state: RunState;
  /** Its last entries. */
  readonly newest: readonly JournalEntry[];
  /** Runs before it, oldest first. */
  readonly earlier: readonly RunState[];
}

export interface StoredPageData {
  /** The newest run; it may be over. */
  readonly run?: DisplayedRun;
  /** The newest run instead, if its journal cannot be read. */
  readonly damaged?: { readonly run: string; readonly why: string };
  /** The plan that was made last, if that run began before it. */
  readonly planned?: SavedPlan & { readonly digest: string };
  /** Names of runs and plans, and the end of the journal: all is as it was while they are. */
  readonly mark?: string;
}

const maxRecentEntries = 20;
const changeMarkerBytes = 4096;

/** @param before what was read last: it is asked each second, and mostly nothing is new */
export async function readStoredPageData(store: StateStore, before: StoredPageData = {}): Promise<StoredPageData> {
  const mark = await readChangeMarker(store);
  if (mark === before.mark) return addStepProgress(store, before);
  const name = (await listRuns(store)).at(-1);
  const newest = name === undefined ? {} : await readDisplayedRun(store, name, before.run);
  const seen = await readNewestFullPlan(store);
  const isNews = seen !== undefined && !((newest.run?.state.beganAtMs ?? 0) > seen.plan.takenAtMs);
  return addStepProgress(store, {
    mark,
    ...newest,
    ...(isNews ? { planned: { ...seen, digest: computePlanDigest(seen.plan) } } : {}),
  });
}

export async function readChangeMarker(store: StateStore): Promise<string> {
  const [runs, plans] = await Promise.all([store.list('runs'), store.list('plans')]);
  const last = runs.at(-1);
  const end = last === undefined ? '' : await store.readPart(getJournalPath(last), 'end', changeMarkerBytes);
  return [...runs, ...plans, end].join('\n');
}

async function readDisplayedRun(
  store: StateStore,
  name: string,
  before: StoredPageData['run'],
): Promise<Pick<StoredPageData, 'run' | 'damaged'>> {
  try {
    const earlier = before?.state.run === name ? before.earlier : (await readEarlierRuns(store, name)).map(stripRunDetails);
    const { state, entries } = parseJournal(name, (await store.read(getJournalPath(name))) ?? '');
    return { run: { state, newest: entries.slice(-maxRecentEntries), earlier } };
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return { damaged: { run: name, why: error.detail } };
  }
}

/** Its end and its times, without what takes most of the memory. */
function stripRunDetails(state: RunState): RunState {
  const { plan } = state;
  const tracks = plan?.tracks.map((track) => ({ ...track, set: emptyPackageSet }));
  const steps = new Map(
    [...state.steps].map(([id, known]) => [
      id,
      known.step.kind === 'upgrade' ? { ...known, step: { ...known.step, set: emptyPackageSet } } : known,
    ]),
  );
  const light = { steps, waves: [], findings: [], guests: [], returned: [] };
  return { ...state, ...light, ...(plan === undefined || tracks === undefined ? {} : { plan: { ...plan, tracks } }) };
}

async function addStepProgress(store: StateStore, facts: StoredPageData): Promise<StoredPageData> {
  const { run } = facts;
  if (run === undefined || isRunOver(run.state)) return facts;
  return { ...facts, run: { ...run, state: { ...run.state, doing: await readStepProgress(store, run.state.run) } } };
}

/** All that a view is made from. */
export interface PageViewData {
  readonly nowMs: number;
  readonly facts: StoredPageData;
  /** Whether the service works on a run now. */
  readonly isCarried: boolean;
  /** What only root can read; missing until it has answered. */
  readonly root?: RootOnlyFacts;
  /** Somebody has asked for a new plan, and it is not there yet. */
  readonly look?: PendingPlanRequest;
  readonly whatIf?: RehearsalStatus;
}

/** The rehearsal of a node that does not come back. */
export interface RehearsalStatus {
  readonly node: string;
  /** Missing while it goes on. */
  readonly answer?: PageActionResult;
}

export interface PendingPlanRequest {
  readonly sinceMs: number;
  readonly by: string;
  /** The account had partial visibility when it asked, so the root process names no node or guest in its answer. */
  readonly isRedacted: boolean;
  /** Why there is no plan. */
  readonly failed?: Extract<PageActionResult, { refused: string }>;
}

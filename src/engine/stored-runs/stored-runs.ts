/**
 * Lists and reads the runs in the state directory. Each has a `journal.jsonl`, `plan.json` and `snapshot.json` in `runs/<run>/`.
 */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { readCancelRequest } from '../requests/control-requests.ts';
import { listRunFolders, getRunCounter } from './counter.ts';
import { readStepProgress } from './progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal, readJournalText } from '../journal/journal.ts';
import { isIdleRun } from '../outcome/outcome.ts';
import { isSuccessOfSchedule } from '../outcome/unpatched-machines.ts';
import { readRunHeader, type RunHeader } from './run-header.ts';
import { isRunOver, sortByUrgency, type RunState } from '../journal/run-state.ts';
import { maxRecentRunsToInspect, readRunIndex, writeRunIndex, type RunSummary } from './run-index.ts';

/** Generates an id such as `20261122-0400-3fa9` (in UTC), which is valid in unit names and paths. */
export function generateRunId(clock: Clock, random: RandomSource, isUsed: (run: string) => boolean): string {
  const iso = new Date(clock.now()).toISOString();
  const minute = `${iso.slice(0, 10).replaceAll('-', '')}-${iso.slice(11, 16).replace(':', '')}`;
  for (;;) {
    const run = `${minute}-${random.hex(2)}`;
    if (!isUsed(run)) return run;
  }
}

/** This marker file exists while a run should resume automatically. `proxroll-resume.service` checks for the file after each boot. */
const markerPath = 'unfinished';

/**
 * Returns the unfinished run that a request means unless it names one.
 *
 * @throws JournalDamagedError
 */
export async function findUnfinishedRun(store: StateStore): Promise<RunState | undefined> {
  return (await listUnfinishedRuns(store))[0];
}

/**
 * Lists the unfinished runs, the most urgent first. That is the one which the resume marker names, if there is one.
 *
 * @throws JournalDamagedError
 */
export async function listUnfinishedRuns(store: StateStore): Promise<readonly RunState[]> {
  const states: RunState[] = [];
  for (const run of (await listRuns(store)).slice(-maxRecentRunsToInspect).reverse()) {
    if (await endsWithFinalEvent(store, run)) continue;
    const { state } = parseJournal(run, (await readJournalText(store, run)) ?? '');
    if (!isRunOver(state)) states.push(state);
  }
  const marked = states.length > 1 ? await readResumeMarker(store) : undefined;
  return [...states.filter(({ run }) => run === marked), ...sortByUrgency(states.filter(({ run }) => run !== marked))];
}

/** Returns the run ids oldest first, where a run counts as newer than those that have passed it. A recent run whose journal has no complete line never started and is omitted. */
export async function listRuns(store: StateStore): Promise<readonly string[]> {
  const names = (await listRunFolders(store)).map(({ run }) => run);
  const begun: string[] = [];
  for (const run of names.slice(-maxRecentRunsToInspect)) {
    const isLastLineComplete = (await store.readPart(getJournalPath(run), 'end', 1)) === '\n';
    const text = isLastLineComplete ? '\n' : await store.readPart(getJournalPath(run), 'beginning', partialReadBytes);
    // Only the start of the journal was read. On a large cluster, the first line holds so many check results that it may not fit in that
    // part.
    if (text !== undefined && (text.includes('\n') || text.length >= partialReadBytes / 4)) begun.push(run);
  }
  return [...names.slice(0, -maxRecentRunsToInspect), ...begun];
}

/** A journal can be tens of megabytes, so only this much is read when its first or last line is enough. */
const partialReadBytes = 256 * 1024;
const usualLineBytes = 4096;

/** Checks whether the journal's last line ends the run. If the result is false, the caller must read the whole journal to be sure. */
async function endsWithFinalEvent(store: StateStore, run: string): Promise<boolean> {
  const { type } = (await readLastEvent(store, run)) ?? {};
  return type === 'run.finished' || type === 'run.abandoned';
}

/** Returns `undefined` if the last line is incomplete, damaged or very long. */
async function readLastEvent(store: StateStore, run: string): Promise<{ readonly type?: unknown } | undefined> {
  const readEnd = async (bytes: number) => (await store.readPart(getJournalPath(run), 'end', bytes)) ?? '';
  const usualEnd = await readEnd(usualLineBytes);
  const text = usualEnd.slice(0, -1).includes('\n') ? usualEnd : await readEnd(partialReadBytes);
  const last = text.slice(text.lastIndexOf('\n', text.length - 2) + 1);
  if (!last.startsWith('{"v":') || !last.endsWith('}\n')) return undefined;
  try {
    return (JSON.parse(last) as { readonly event?: { readonly type?: unknown } }).event;
  } catch {
    return undefined;
  }
}

/** Returns a function that gives the newest run if its journal has been created or extended since this call. */
export async function watchForChangedRun(store: StateStore): Promise<() => Promise<string | undefined>> {
  const readNewest = async () => {
    const run = (await listRuns(store)).at(-1);
    return { run, end: run && (await store.readPart(getJournalPath(run), 'end', partialReadBytes)) };
  };
  const before = await readNewest();
  return async () => {
    const { run, end } = await readNewest();
    return run === before.run && end === before.end ? undefined : run;
  };
}

export type StoredRunResult =
  | { readonly run: string; readonly readable: true; readonly state: RunState }
  /** The journal is damaged. `before` holds the run's state up to the damaged line. */
  | { readonly run: string; readonly readable: false; readonly why: string; readonly before?: RunState };

export async function readRun(store: StateStore, run: string): Promise<StoredRunResult> {
  try {
    const text = await readJournalText(store, run);
    if (text === undefined) return { run, readable: false, why: 'it has no journal' };
    const { state } = parseJournal(run, text);
    const hasRunningStep = state.phase === 'running' && [...state.steps.values()].some(({ status }) => status === 'in-flight');
    const liveState = {
      doing: hasRunningStep ? await readStepProgress(store, run) : undefined,
      cancelling: isRunOver(state) ? undefined : await readCancelRequestOf(store, run),
    };
    return { run, readable: true, state: { ...state, ...omitUndefined(liveState) } };
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return { run, readable: false, why: error.detail, ...omitUndefined({ before: error.before }) };
  }
}

/** The resume marker names the run that the service works on, or that `proxroll cancel` has addressed. */
export async function readCancelRequestOf(store: StateStore, run: string): ReturnType<typeof readCancelRequest> {
  const request = await readCancelRequest(store);
  return request !== undefined && (await isRunAddressed(store, run)) ? request : undefined;
}

export async function isRunAddressed(store: StateStore, run: string): Promise<boolean> {
  return run === ((await readResumeMarker(store)) ?? (await listRuns(store)).at(-1));
}

/** Returns the newest run, all unfinished runs and recent damaged runs, oldest first. For all other runs only the last line is read. */
export async function readLatestAndUnfinishedRuns(store: StateStore): Promise<readonly StoredRunResult[]> {
  const runs = await listRuns(store);
  const summaries = await readRunIndex(store);
  const relevant: StoredRunResult[] = [];
  for (const [index, run] of runs.entries()) {
    if (index < runs.length - maxRecentRunsToInspect && summaries.has(run)) continue;
    const isNewest = index === runs.length - 1;
    if (!isNewest && (await endsWithFinalEvent(store, run))) continue;
    const stored = await readRun(store, run);
    if (isNewest || (stored.readable ? !isRunOver(stored.state) : index >= runs.length - maxRecentRunsToInspect)) relevant.push(stored);
  }
  return relevant;
}

/** The number of previous runs that are used to estimate typical durations. */
const earlierRunCount = 10;

/**
 * Returns the runs that preceded the given one, oldest first. Damaged runs are omitted. Each schedule counts separately, so that nightly
 * runs of the guests do not displace the last runs of the nodes.
 */
export async function readEarlierRuns(store: StateStore, run: string): Promise<readonly RunState[]> {
  const runs = await listRuns(store);
  const index = runs.includes(run) ? runs.indexOf(run) : runs.length;
  const states: RunState[] = [];
  const summaries = await readRunIndex(store);
  const counts = new Map<string | undefined, number>();
  for (const name of runs.slice(0, index).reverse()) {
    if (states.length >= maxRecentRunsToInspect && summaries.get(name)?.isIdle === true) continue;
    const { schedule } = summaries.get(name) ?? (await readRunHeader(store, name));
    const counted = counts.get(schedule) ?? 0;
    if (counted === earlierRunCount) continue;
    const stored = await readRun(store, name);
    if (stored.readable) states.unshift(stored.state);
    // Drains and idle runs yield no estimates, so they must not displace the runs that do.
    if (!stored.readable || (stored.state.manualNode === undefined && !isIdleRun(stored.state))) counts.set(schedule, counted + 1);
  }
  return states;
}

export async function writeResumeMarker(store: StateStore, run: string): Promise<void> {
  await store.write(markerPath, `${run}\n`);
}

/** Returns the run that the resume marker names, if there is one. */
export async function readResumeMarker(store: StateStore): Promise<string | undefined> {
  const run = (await store.read(markerPath))?.trim();
  return run === '' ? undefined : run;
}

export async function removeResumeMarker(store: StateStore): Promise<void> {
  await store.remove(markerPath);
}

/** Returns the run that the resume marker names, if it has paused or ended. Its process then died before it could remove the marker. */
export async function findRunOfStaleMarker(store: StateStore): Promise<RunState | undefined> {
  const run = await readResumeMarker(store);
  if (run === undefined) return undefined;
  const found = await readRun(store, run);
  return found.readable && found.state.phase !== 'running' ? found.state : undefined;
}

/** Adds the runs that have ended to the index, and drops those that were deleted. */
export async function updateRunIndex(store: StateStore): Promise<ReadonlyMap<string, RunSummary>> {
  const before = await readRunIndex(store);
  const summaries: RunSummary[] = [];
  for (const run of await listRuns(store)) {
    const summary = before.get(run) ?? (await summarizeEndedRun(store, run));
    if (summary !== undefined) summaries.push(summary);
  }
  if (summaries.length !== before.size || summaries.some(({ run }) => !before.has(run))) await writeRunIndex(store, summaries);
  return new Map(summaries.map((summary) => [summary.run, summary]));
}

async function summarizeEndedRun(store: StateStore, run: string): Promise<RunSummary | undefined> {
  const stored = await readRun(store, run);
  if (!stored.readable || !isRunOver(stored.state)) return undefined;
  const { state } = stored;
  const { isUnrestricted = false, ...header } = await readRunHeader(store, run);
  return {
    ...header,
    isUnrestricted,
    beganAtMs: state.beganAtMs,
    counter: getRunCounter(state),
    isIdle: isIdleRun(state),
    isSuccess: isSuccessOfSchedule(state),
  };
}

/** Lists the runs in the order in which they began. */
export async function listRunHeaders(store: StateStore): Promise<readonly RunHeader[]> {
  const headers: RunHeader[] = [];
  const summaries = await readRunIndex(store);
  for (const run of await listRuns(store)) headers.push(summaries.get(run) ?? (await readRunHeader(store, run)));
  return headers;
}

/** Returns the newest of these runs that counts as a success of a schedule. */
export async function findLastSuccess(store: StateStore, runs: readonly RunHeader[]): Promise<RunState | undefined> {
  const summaries = await readRunIndex(store);
  for (const { run } of [...runs].reverse()) {
    if (summaries.get(run)?.isSuccess === false) continue;
    const stored = await readRun(store, run);
    if (stored.readable && isSuccessOfSchedule(stored.state)) return stored.state;
  }
  return undefined;
}

/**
 * Writes an informational file into the run's directory.
 *
 * @returns False if the disk was full.
 */
export async function writeFileToRunDirectory(
  store: StateStore,
  run: string,
  name: 'snapshot.json' | 'plan.json' | `report.${'txt' | 'json' | 'html'}`,
  content: unknown,
): Promise<boolean> {
  return ignoreDiskFullError(
    store.write(`runs/${run}/${name}`, typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`),
  );
}

export type RunIdMatch =
  | { readonly kind: 'one'; readonly run: string }
  | { readonly kind: 'several'; readonly runs: readonly string[] }
  | { readonly kind: 'none' };

/**
 * Finds a run by its id, by a prefix or suffix of its id, or by the word `latest`.
 *
 * @param runs - All run ids, oldest first.
 */
export function matchRunId(runs: readonly string[], name: string): RunIdMatch {
  const text = name.trim().toLowerCase();
  if (text === '') return { kind: 'none' };
  const found = runs.includes(text)
    ? [text]
    : text === 'latest'
      ? runs.slice(-1)
      : runs.filter((run) => run.startsWith(text) || run.endsWith(text));
  const [run] = found;
  if (run === undefined) return { kind: 'none' };
  return found.length === 1 ? { kind: 'one', run } : { kind: 'several', runs: found };
}

/** The runs on disk: `runs/<run>/{snapshot.json,plan.json,journal.jsonl}` below the state folder, and which of them is unfinished. */
import { compareNames } from '../../model/text/compare-names.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import { ignoreDiskFull, type StateStore } from '../../ports/store.ts';
import { readCancelRequest } from '../lifecycle/control-requests.ts';
import { readStepProgress } from './progress.ts';
import { JournalDamagedError, getJournalPath, parseJournal, readJournalText } from './journal.ts';
import { isRunOver, type RunState } from './run-state.ts';

/** A name that sorts by time and is valid in unit names and paths: `20261122-0400-3fa9` (UTC). */
export function generateRunId(clock: Clock, random: RandomSource, isUsed: (run: string) => boolean): string {
  const iso = new Date(clock.now()).toISOString();
  const minute = `${iso.slice(0, 10).replaceAll('-', '')}-${iso.slice(11, 16).replace(':', '')}`;
  for (;;) {
    const run = `${minute}-${random.hex(2)}`;
    if (!isUsed(run)) return run;
  }
}

/** Exists while a run is to continue by itself: `proxroll-resume.service` looks for it after a boot. */
const markerPath = 'unfinished';

/** @returns the newest run that is neither finished nor abandoned; there should be one at most @throws JournalDamagedError */
export async function findUnfinishedRun(store: StateStore): Promise<RunState | undefined> {
  for (const run of (await listRuns(store)).slice(-recentRunCount).reverse()) {
    if (await endsWithFinalEvent(store, run)) continue;
    const { state } = parseJournal(run, (await readJournalText(store, run)) ?? '');
    if (!isRunOver(state)) return state;
  }
  return undefined;
}

/** Runs whose journals are read for their order and their end. */
export const recentRunCount = 20;

/**
 * @returns run ids, oldest first. Names tell the minute only, so the recent ones are put in the order of their beginnings. A run whose journal has no
 * whole line never began, and is left out.
 */
export async function listRuns(store: StateStore): Promise<readonly string[]> {
  const names = (await store.list('runs')).filter((name) => /^\d{8}-\d{4}-[0-9a-f]+$/.test(name));
  const begun: { readonly run: string; readonly atMs: number }[] = [];
  for (const run of names.slice(-recentRunCount)) {
    const text = await store.readPart(getJournalPath(run), 'beginning', partialReadBytes);
    // The findings of a large cluster may make the first line longer than that.
    if (text !== undefined && (text.includes('\n') || text.length >= partialReadBytes / 4))
      begun.push({ run, atMs: parseStartTimeMs(text) });
  }
  begun.sort((a, b) => compareNames(a.run.slice(0, 13), b.run.slice(0, 13)) || a.atMs - b.atMs);
  return [...names.slice(0, -recentRunCount), ...begun.map(({ run }) => run)];
}

/** When the first line was written; a damaged one counts as the newest, so that it is not overlooked. */
function parseStartTimeMs(text: string): number {
  const [, at] = /^\{"v":\d+,"seq":0,"at":(\d+(?:\.\d+)?),/.exec(text) ?? [];
  return at === undefined ? Number.POSITIVE_INFINITY : Number(at);
}

/** A whole journal may have tens of megabytes; its first or last line is often enough. */
const partialReadBytes = 256 * 1024;

/** @returns false also if the last line does not tell: then the whole journal does */
async function endsWithFinalEvent(store: StateStore, run: string): Promise<boolean> {
  const text = (await store.readPart(getJournalPath(run), 'end', partialReadBytes)) ?? '';
  const last = text.slice(text.lastIndexOf('\n', text.length - 2) + 1);
  if (!last.startsWith('{"v":') || !last.endsWith('}\n')) return false;
  try {
    const { event } = JSON.parse(last) as { readonly event?: { readonly type?: unknown } };
    return event?.type === 'run.finished' || event?.type === 'run.abandoned';
  } catch {
    return false;
  }
}

export type StoredRunResult =
  | { readonly run: string; readonly readable: true; readonly state: RunState }
  /** `before`: the state before the damage. */
  | { readonly run: string; readonly readable: false; readonly why: string; readonly before?: RunState };

export async function readRun(store: StateStore, run: string): Promise<StoredRunResult> {
  try {
    const text = await readJournalText(store, run);
    if (text === undefined) return { run, readable: false, why: 'it has no journal' };
    const { state } = parseJournal(run, text);
    const works = state.phase === 'running' && [...state.steps.values()].some(({ status }) => status === 'in-flight');
    const now = {
      doing: works ? await readStepProgress(store, run) : undefined,
      cancelling: isRunOver(state) ? undefined : await readCancelRequest(store),
    };
    return { run, readable: true, state: { ...state, ...omitUndefined(now) } };
  } catch (error) {
    if (!(error instanceof JournalDamagedError)) throw error;
    return { run, readable: false, why: error.detail, ...omitUndefined({ before: error.before }) };
  }
}

/** The newest run and those that need action, oldest first: unfinished, or recent and damaged. Of all others only the last line is read. */
export async function readLatestAndUnfinishedRuns(store: StateStore): Promise<readonly StoredRunResult[]> {
  const runs = await listRuns(store);
  const standing: StoredRunResult[] = [];
  for (const [index, run] of runs.entries()) {
    const isNewest = index === runs.length - 1;
    if (!isNewest && (await endsWithFinalEvent(store, run))) continue;
    const read = await readRun(store, run);
    if (isNewest || (read.readable ? !isRunOver(read.state) : index >= runs.length - recentRunCount)) standing.push(read);
  }
  return standing;
}

/** So many earlier runs tell what is usual. */
const earlierRunCount = 10;

/** @returns the newest runs that began before this one, oldest first; damaged ones are left out */
export async function readEarlierRuns(store: StateStore, run: string): Promise<readonly RunState[]> {
  const runs = await listRuns(store);
  const place = runs.includes(run) ? runs.indexOf(run) : runs.length;
  const states: RunState[] = [];
  for (const name of runs.slice(Math.max(0, place - earlierRunCount), place)) {
    const read = await readRun(store, name);
    if (read.readable) states.push(read.state);
  }
  return states;
}

export async function writeResumeMarker(store: StateStore, run: string): Promise<void> {
  await store.write(markerPath, `${run}\n`);
}

export async function removeResumeMarker(store: StateStore): Promise<void> {
  await store.remove(markerPath);
}

/**
 * Removes the marker of a run that is over or paused, if its process ended just before it could do so. Otherwise the boot unit would take it for a
 * request to start a new run, or to resume one that waits for a person.
 * @returns that run
 */
export async function removeStaleResumeMarker(store: StateStore): Promise<RunState | undefined> {
  const run = (await store.read(markerPath))?.trim();
  if (run === undefined || run === '') return undefined;
  const found = await readRun(store, run);
  if (!found.readable || found.state.phase === 'running') return undefined;
  await removeResumeMarker(store);
  return found.state;
}

/** Removes old runs that are over; unfinished and damaged ones and the newest always stay. @param limits how many runs to keep, and since when */
export async function deleteOldRuns(
  store: StateStore,
  { keep, beforeMs }: { readonly keep: number; readonly beforeMs: number },
): Promise<void> {
  const runs = await listRuns(store);
  const tooMany = Math.max(0, runs.length - keep);
  for (const [index, run] of runs.slice(0, -1).entries()) {
    const read = await readRun(store, run);
    if (!read.readable) continue;
    if (index >= tooMany && read.state.beganAtMs >= beforeMs) return;
    if (isRunOver(read.state)) await store.remove(`runs/${run}`);
  }
}

/** Writes a document for readers beside the journal of the run. Durable when this resolves. @returns whether there was room for it */
export async function saveRunFile(
  store: StateStore,
  run: string,
  name: 'snapshot.json' | 'plan.json' | `report.${'txt' | 'json' | 'html'}` | `${string}.log`,
  content: unknown,
): Promise<boolean> {
  return ignoreDiskFull(
    store.write(`runs/${run}/${name}`, typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`),
  );
}

/** Finds a run by its id, the beginning or the end of it, or `latest`. */

export type RunIdMatch =
  | { readonly kind: 'one'; readonly run: string }
  | { readonly kind: 'several'; readonly runs: readonly string[] }
  | { readonly kind: 'none' };

/** @param runs all ids, oldest first */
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

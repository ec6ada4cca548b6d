/** The runs on disk: `runs/<run>/{snapshot.json,plan.json,journal.jsonl}` below the state folder, and which of them is unfinished. */
import { byName } from '../model/by-name.ts';
import { defined } from '../model/defined.ts';
import type { Clock } from '../ports/clock.ts';
import type { Random } from '../ports/ports.ts';
import { ifRoom, type Store } from '../ports/store.ts';
import { cancellingNow } from './control.ts';
import { readDoing } from './doing.ts';
import { JournalDamaged, journalPath, parseJournal, readJournalText } from './journal.ts';
import { isOver, type RunState } from './state.ts';

/** A name that sorts by time and is valid in unit names and paths: `20261122-0400-3fa9` (UTC). */
export function newRunId(clock: Clock, random: Random, isUsed: (run: string) => boolean): string {
  const iso = new Date(clock.now()).toISOString();
  const minute = `${iso.slice(0, 10).replaceAll('-', '')}-${iso.slice(11, 16).replace(':', '')}`;
  for (;;) {
    const run = `${minute}-${random.hex(2)}`;
    if (!isUsed(run)) return run;
  }
}

/** Exists while a run is to continue by itself: `proxroll-resume.service` looks for it after a boot. */
const markerPath = 'unfinished';

/** @returns the newest run that is neither finished nor abandoned; there should be one at most @throws JournalDamaged */
export async function findUnfinished(store: Store): Promise<RunState | undefined> {
  for (const run of (await listRuns(store)).slice(-recentRuns).reverse()) {
    if (await isSeenOver(store, run)) continue;
    const { state } = parseJournal(run, (await readJournalText(store, run)) ?? '');
    if (!isOver(state)) return state;
  }
  return undefined;
}

/** Runs whose journals are read for their order and their end. */
export const recentRuns = 20;

/**
 * @returns run ids, oldest first. Names tell the minute only, so the recent ones are put in the order of their beginnings. A run whose journal has no
 * whole line never began, and is left out.
 */
export async function listRuns(store: Store): Promise<readonly string[]> {
  const names = (await store.list('runs')).filter((name) => /^\d{8}-\d{4}-[0-9a-f]+$/.test(name));
  const begun: { readonly run: string; readonly atMs: number }[] = [];
  for (const run of names.slice(-recentRuns)) {
    const text = await store.readPart(journalPath(run), 'beginning', partBytes);
    // The findings of a large cluster may make the first line longer than that.
    if (text !== undefined && (text.includes('\n') || text.length >= partBytes / 4)) begun.push({ run, atMs: beganAt(text) });
  }
  begun.sort((a, b) => byName(a.run.slice(0, 13), b.run.slice(0, 13)) || a.atMs - b.atMs);
  return [...names.slice(0, -recentRuns), ...begun.map(({ run }) => run)];
}

/** When the first line was written; a damaged one counts as the newest, so that it is not overlooked. */
function beganAt(text: string): number {
  const [, at] = /^\{"v":\d+,"seq":0,"at":(\d+(?:\.\d+)?),/.exec(text) ?? [];
  return at === undefined ? Number.POSITIVE_INFINITY : Number(at);
}

/** A whole journal may have tens of megabytes; its first or last line is often enough. */
const partBytes = 256 * 1024;

/** @returns false also if the last line does not tell: then the whole journal does */
async function isSeenOver(store: Store, run: string): Promise<boolean> {
  const text = (await store.readPart(journalPath(run), 'end', partBytes)) ?? '';
  const last = text.slice(text.lastIndexOf('\n', text.length - 2) + 1);
  if (!last.startsWith('{"v":') || !last.endsWith('}\n')) return false;
  try {
    const { event } = JSON.parse(last) as { readonly event?: { readonly type?: unknown } };
    return event?.type === 'run.finished' || event?.type === 'run.abandoned';
  } catch {
    return false;
  }
}

export type RunOnDisk =
  | { readonly run: string; readonly readable: true; readonly state: RunState }
  /** `before`: the state before the damage. */
  | { readonly run: string; readonly readable: false; readonly why: string; readonly before?: RunState };

export async function readRun(store: Store, run: string): Promise<RunOnDisk> {
  try {
    const text = await readJournalText(store, run);
    if (text === undefined) return { run, readable: false, why: 'it has no journal' };
    const { state } = parseJournal(run, text);
    const works = state.phase === 'running' && [...state.steps.values()].some(({ status }) => status === 'in-flight');
    const now = {
      doing: works ? await readDoing(store, run) : undefined,
      cancelling: isOver(state) ? undefined : await cancellingNow(store),
    };
    return { run, readable: true, state: { ...state, ...defined(now) } };
  } catch (error) {
    if (!(error instanceof JournalDamaged)) throw error;
    return { run, readable: false, why: error.detail, ...defined({ before: error.before }) };
  }
}

/** The newest run and those that need action, oldest first: unfinished, or recent and damaged. Of all others only the last line is read. */
export async function readStanding(store: Store): Promise<readonly RunOnDisk[]> {
  const runs = await listRuns(store);
  const standing: RunOnDisk[] = [];
  for (const [index, run] of runs.entries()) {
    const isNewest = index === runs.length - 1;
    if (!isNewest && (await isSeenOver(store, run))) continue;
    const read = await readRun(store, run);
    if (isNewest || (read.readable ? !isOver(read.state) : index >= runs.length - recentRuns)) standing.push(read);
  }
  return standing;
}

/** So many earlier runs tell what is usual. */
const telling = 10;

/** @returns the newest runs that began before this one, oldest first; damaged ones are left out */
export async function readEarlier(store: Store, run: string): Promise<readonly RunState[]> {
  const runs = await listRuns(store);
  const place = runs.includes(run) ? runs.indexOf(run) : runs.length;
  const states: RunState[] = [];
  for (const name of runs.slice(Math.max(0, place - telling), place)) {
    const read = await readRun(store, name);
    if (read.readable) states.push(read.state);
  }
  return states;
}

export async function markUnfinished(store: Store, run: string): Promise<void> {
  await store.write(markerPath, `${run}\n`);
}

export async function unmarkUnfinished(store: Store): Promise<void> {
  await store.remove(markerPath);
}

/**
 * Removes the marker of a run that is over or paused, if its process ended just before it could do so. Otherwise the boot unit would take it for a
 * request to start a new run, or to resume one that waits for a person.
 * @returns that run
 */
export async function dropStaleMarker(store: Store): Promise<RunState | undefined> {
  const run = (await store.read(markerPath))?.trim();
  if (run === undefined || run === '') return undefined;
  const found = await readRun(store, run);
  if (!found.readable || found.state.phase === 'running') return undefined;
  await unmarkUnfinished(store);
  return found.state;
}

/** Removes old runs that are over; unfinished and damaged ones and the newest always stay. @param limits how many runs to keep, and since when */
export async function forgetOldRuns(store: Store, { keep, beforeMs }: { readonly keep: number; readonly beforeMs: number }): Promise<void> {
  const runs = await listRuns(store);
  const tooMany = Math.max(0, runs.length - keep);
  for (const [index, run] of runs.slice(0, -1).entries()) {
    const read = await readRun(store, run);
    if (!read.readable) continue;
    if (index >= tooMany && read.state.beganAtMs >= beforeMs) return;
    if (isOver(read.state)) await store.remove(`runs/${run}`);
  }
}

/** Writes a document for readers beside the journal of the run. Durable when this resolves. @returns whether there was room for it */
export async function saveBeside(
  store: Store,
  run: string,
  name: 'snapshot.json' | 'plan.json' | `report.${'txt' | 'json' | 'html'}` | `${string}.log`,
  content: unknown,
): Promise<boolean> {
  return ifRoom(store.write(`runs/${run}/${name}`, typeof content === 'string' ? content : `${JSON.stringify(content, null, 2)}\n`));
}

/** Finds a run by its id, the beginning or the end of it, or `latest`. */

export type RunMeant =
  | { readonly kind: 'one'; readonly run: string }
  | { readonly kind: 'several'; readonly runs: readonly string[] }
  | { readonly kind: 'none' };

/** @param runs all ids, oldest first */
export function runMeant(runs: readonly string[], name: string): RunMeant {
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

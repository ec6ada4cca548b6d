/**
 * Runs and saved plans share one counter, which orders them whatever the clock said. It never goes back, but it skips ahead to the time in
 * milliseconds. A run or plan that has only a time therefore fits in.
 */
import type { StateStore } from '../../ports/store.ts';
import { getJournalPath } from '../journal/journal.ts';
import type { RunState } from '../journal/run-state.ts';
import { maxRecentRunsToInspect, readRunIndex } from './run-index.ts';

export function getRunCounter({ counter, beganAtMs }: Pick<RunState, 'counter' | 'beganAtMs'>): number {
  return counter ?? beganAtMs;
}

/** The name of a saved plan starts with its counter. */
export function getPlanCounter(fileName: string): number {
  return Number.parseInt(fileName, 10) || 0;
}

/**
 * Returns the counter for a new run or plan, or `undefined` if its time will do.
 *
 * @param planNames - The saved plans that will still exist afterwards.
 */
export async function findCounterAheadOfClock(store: StateStore, planNames: readonly string[], atMs: number): Promise<number | undefined> {
  const latestRun = (await listRunFolders(store)).at(-1);
  const latest = Math.max(latestRun?.counter ?? -1, ...planNames.map(getPlanCounter));
  return latest < atMs ? undefined : Math.floor(latest) + 1;
}

export function isRunId(name: string): boolean {
  return /^\d{8}-\d{4}-[0-9a-f]+$/.test(name);
}

interface RunFolder {
  readonly run: string;
  readonly counter: number;
}

/** An empty file of this name beside the runs gives one of them a later place. The web UI can read nothing outside that folder. */
export function formatOrderMarker({ run, counter }: RunFolder): string {
  return `order-${counter}-${run}`;
}

export function listOrderMarkers(names: readonly string[]): readonly RunFolder[] {
  return names.flatMap((name) => {
    const [, counter, run = ''] = /^order-(\d{1,16})-(.+)$/.exec(name) ?? [];
    return isRunId(run) ? { run, counter: Number(counter) } : [];
  });
}

/** Returns every folder of a run, oldest first, even if its journal is damaged or missing. */
export async function listRunFolders(store: StateStore): Promise<readonly RunFolder[]> {
  const entries = await store.list('runs');
  const names = entries.filter(isRunId);
  const markers = listOrderMarkers(entries);
  const readable: RunFolder[] = [];
  const unreadable: string[] = [];
  const index = await readRunIndex(store);
  const recent = new Set(names.slice(-maxRecentRunsToInspect));
  for (const run of names) {
    const indexed = recent.has(run) ? undefined : index.get(run);
    const counter = indexed?.counter ?? parseCounter((await store.readPart(getJournalPath(run), 'beginning', counterBytes)) ?? '');
    if (counter === undefined) unreadable.push(run);
    else readable.push({ run, counter: Math.max(counter, ...markers.flatMap((marker) => (marker.run === run ? marker.counter : []))) });
  }
  // A damaged journal counts as newer than all runs up to the minute in its id, so that it is not overlooked.
  const getMinute = (run: string) => run.slice(0, 13);
  const estimate = (run: string) =>
    Math.max(0, ...readable.flatMap((other) => (getMinute(other.run) <= getMinute(run) ? other.counter : [])));
  return [...readable, ...unreadable.map((run) => ({ run, counter: estimate(run) }))].sort((a, b) => a.counter - b.counter);
}

/** The first line of a journal can be very long, but its time and the run's counter are within this many bytes. */
const counterBytes = 256;

function parseCounter(text: string): number | undefined {
  const [, at, counter = at] =
    /^\{"v":\d+,"seq":0,"at":(\d{1,16}(?:\.\d+)?),(?:"before":"","event":\{"type":"run\.began","counter":(\d{1,16}),)?/.exec(text) ?? [];
  return counter === undefined ? undefined : Number(counter);
}

/** Implements the CLI actions that read stored runs. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { getJournalPath, parseJournal } from '../../engine/journal/journal.ts';
import {
  listRuns,
  readEarlierRuns,
  readRun,
  readLatestAndUnfinishedRuns,
  matchRunId,
  type StoredRunResult,
} from '../../engine/stored-runs/stored-runs.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { CliActions, StoredRun } from '../interfaces.ts';
import { createUnknownRunError, createAmbiguousRunError } from '../errors/errors.ts';
import { catchUpWithJournals, openRunCache } from './run-caches.ts';
import { maxRecentRunsToInspect } from '../../engine/stored-runs/run-index.ts';
import { isRunOver } from '../../engine/journal/run-state.ts';
import { withCurrentNodeState } from '../../engine/paused-runs/returned-node.ts';
import { readRunsDeletedUntilMs } from '../../engine/stored-runs/run-retention.ts';

function toStoredRun(read: StoredRunResult): StoredRun {
  if (read.readable) return { kind: 'read', state: read.state };
  return { kind: 'damaged', run: read.run, detail: read.why, ...omitUndefined({ before: read.before }) };
}

export function createStoredRunActions(
  runtime: Runtime,
): Pick<
  CliActions,
  'readRuns' | 'mapRuns' | 'findRun' | 'readRun' | 'readRunFiles' | 'readEarlierRuns' | 'readRunsDeletedUntilMs' | 'recheckSilentNode'
> {
  const { store } = runtime.ports;
  return {
    readRuns: async () => {
      await catchUpWithJournals(runtime.ports);
      return (await readLatestAndUnfinishedRuns(store)).map(toStoredRun);
    },
    mapRuns: async <T>(transform: (run: StoredRun) => T, cacheName?: string) => {
      await catchUpWithJournals(runtime.ports);
      const runs = await listRuns(store);
      const cache = cacheName === undefined ? undefined : await openRunCache<T>(store, cacheName, runtime.version);
      const results: T[] = [];
      for (const [index, run] of runs.entries()) {
        const isOld = index < runs.length - maxRecentRunsToInspect;
        let result = isOld ? cache?.get(run) : undefined;
        if (result === undefined) {
          const stored = await readRun(store, run);
          result = transform(toStoredRun(stored));
          if (isOld && stored.readable && isRunOver(stored.state)) cache?.set(run, result);
        }
        results.push(result);
      }
      await cache?.save();
      return results;
    },
    recheckSilentNode: (state, probe) => withCurrentNodeState(runtime.ports.shell, state, probe),
    findRun,
    readRun: async (name) => {
      const run = await findRun(name);
      const text = await store.read(getJournalPath(run));
      if (text === undefined) throw createUnknownRunError(run);
      const { state, entries } = parseJournal(run, text);
      return { state, entries };
    },
    readRunFiles: async (name) => {
      const run = await findRun(name);
      const names = await store.list(`runs/${run}`);
      const files = await Promise.all(names.map(async (name) => [name, await store.read(`runs/${run}/${name}`)] as const));
      return Object.fromEntries(files.flatMap(([name, text]) => (text === undefined ? [] : [[name, text]])));
    },
    readEarlierRuns: (run) => readEarlierRuns(store, run),
    readRunsDeletedUntilMs: () => readRunsDeletedUntilMs(store),
  };

  async function findRun(name: string): Promise<string> {
    const match = matchRunId(await listRuns(store), name);
    if (match.kind === 'one') return match.run;
    throw match.kind === 'none' ? createUnknownRunError(name) : createAmbiguousRunError(name, match.runs);
  }
}

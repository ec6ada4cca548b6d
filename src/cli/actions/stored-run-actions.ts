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
} from '../../engine/journal/stored-runs.ts';
import type { Runtime } from '../../engine/runtime.ts';
import type { CliActions, StoredRun } from '../interfaces.ts';
import { createUnknownRunError, createAmbiguousRunError } from '../errors.ts';

function toStoredRun(read: StoredRunResult): StoredRun {
  if (read.readable) return { kind: 'read', state: read.state };
  return { kind: 'damaged', run: read.run, detail: read.why, ...omitUndefined({ before: read.before }) };
}

export function createStoredRunActions(
  runtime: Runtime,
): Pick<CliActions, 'readRuns' | 'mapRuns' | 'findRun' | 'readRun' | 'readRunFiles' | 'readEarlierRuns'> {
  const { store } = runtime.ports;
  return {
    readRuns: async () => (await readLatestAndUnfinishedRuns(store)).map(toStoredRun),
    mapRuns: async (transform) => {
      const results = [];
      for (const run of await listRuns(store)) results.push(transform(toStoredRun(await readRun(store, run))));
      return results;
    },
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
  };

  async function findRun(name: string): Promise<string> {
    const match = matchRunId(await listRuns(store), name);
    if (match.kind === 'one') return match.run;
    throw match.kind === 'none' ? createUnknownRunError(name) : createAmbiguousRunError(name, match.runs);
  }
}

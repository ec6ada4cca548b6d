/** Decides which runs `keep_runs` and `keep_days` delete, and deletes them. */
import { z } from 'zod';
import { formerKeepRuns } from '../../upgrade/run-retention.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';
import type { RunHeader } from './run-header.ts';
import { isRunOver } from '../journal/run-state.ts';
import { deleteOrderMarkers } from './run-order.ts';
import { readRun, updateRunIndex, listRunHeaders, findLastSuccess } from './stored-runs.ts';
import { defaultKeepRuns } from '../../config/sections/top-level.ts';

export interface RunRetention {
  readonly keep: number;
  readonly beforeMs: number;
}

const deletionsPath = 'deleted-runs.json';
const deletionsSchema = z.object({ untilMs: z.number().min(0).max(8.64e15) });

/** Returns the time until which runs with work may have been deleted. The oldest stored run does not show that, because some stay longer. */
export async function readRunsDeletedUntilMs(store: StateStore): Promise<number | undefined> {
  return (await readJsonFile(store, deletionsPath, deletionsSchema))?.untilMs;
}

/**
 * Deletes ended runs that are not among the newest `keep` runs or that started before `beforeMs`. Each schedule counts separately, and so
 * do its idle runs. The newest run, each schedule's last success, and all unfinished or damaged runs are always kept.
 */
export async function deleteOldRuns(store: StateStore, { keep, beforeMs }: RunRetention, needed: readonly string[] = []): Promise<void> {
  const summaries = await updateRunIndex(store);
  const headers = await listRunHeaders(store);
  const firstRecent = headers.findIndex(({ beganAtMs = -Infinity }) => beganAtMs >= beforeMs);
  const counts = new Map<string, number>();
  const expired: RunHeader[] = [];
  const recordedMs = await readRunsDeletedUntilMs(store);
  let untilMs = recordedMs ?? 0;
  for (const [index, header] of [...headers.entries()].reverse()) {
    const isIdle = summaries.get(header.run)?.isIdle === true;
    const group = `${isIdle}/${header.schedule ?? ''}`;
    const count = (counts.get(group) ?? 0) + 1;
    counts.set(group, count);
    if (recordedMs === undefined && keep === defaultKeepRuns && !isIdle && count === formerKeepRuns)
      untilMs = Math.max(untilMs, header.beganAtMs ?? 0);
    const isTooOld = firstRecent === -1 || index < firstRecent;
    if (index < headers.length - 1 && (isTooOld || count > keep) && !needed.includes(header.run)) expired.unshift(header);
  }
  for (const { run, schedule } of expired) {
    const stored = await readRun(store, run);
    if (!stored.readable || !isRunOver(stored.state)) continue;
    const ofSchedule = schedule === undefined ? [] : headers.filter((header) => header.schedule === schedule);
    if ((await findLastSuccess(store, ofSchedule))?.run === run) continue;
    await deleteOrderMarkers(store, run);
    await store.remove(`runs/${run}`);
    if (summaries.get(run)?.isIdle !== true) untilMs = Math.max(untilMs, stored.state.lastAtMs);
  }
  if (untilMs > (recordedMs ?? 0)) await ignoreDiskFullError(store.write(deletionsPath, `${JSON.stringify({ untilMs })}\n`));
}

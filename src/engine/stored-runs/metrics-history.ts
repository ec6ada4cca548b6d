/** Stores when each node was last patched, how long its updates have been pending, and when a run last succeeded. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { StateStore } from '../../ports/store.ts';
import { getRunCounter } from './counter.ts';
import type { RunState } from '../journal/run-state.ts';
import { listRuns, readRun } from './stored-runs.ts';
import { getRunOutcome } from '../outcome/outcome.ts';
import { isIntervention, readStoredPurpose } from '../../model/run/purpose.ts';

/** The counter of the run that a time comes from. */
const runCounter = z.number().optional();

const nodeHistorySchema = z.object({
  rebootDueSinceMs: z.number().optional(),
  securitySinceMs: z.number().optional(),
  patchedAtMs: z.number().optional(),
  runCounter,
  exposureMs: z.number().optional(),
  /** The time when this node's oldest pending security fix was published. */
  publishedAtMs: z.number().optional(),
});
const historySchema = z.object({
  lastSuccessMs: z.number().optional(),
  lastSuccessRunCounter: runCounter,
  refusedAtMs: z.number().optional(),
  /** When each schedule was first seen, so that one which never runs becomes stale too. */
  schedulesSinceMs: z.record(z.string(), z.number()).optional(),
  nodes: z.record(z.string(), nodeHistorySchema).default({}),
});

export type MetricsHistory = z.infer<typeof historySchema>;

const historyPath = 'metrics.json';

/** Keeps unknown fields, which may still await their conversion. */
export async function readMetricsHistory(store: StateStore): Promise<MetricsHistory> {
  try {
    const parsed = historySchema.loose().safeParse(JSON.parse((await store.read(historyPath)) ?? '{}'));
    return parsed.success ? parsed.data : { nodes: {} };
  } catch (error) {
    if (error instanceof SyntaxError) return { nodes: {} };
    throw error;
  }
}

/**
 * Resolves once the history is on disk.
 *
 * @throws If the state directory is full.
 */
export async function writeMetricsHistory(store: StateStore, history: MetricsHistory): Promise<void> {
  await store.write(historyPath, `${JSON.stringify(history)}\n`);
}

/** Records when each node was patched and when a run last succeeded. */
export function addRunToMetricsHistory(before: MetricsHistory, state: RunState): MetricsHistory {
  // A drain or a rollback patches nothing, so it must not hide that no patch run has succeeded for a while.
  if (isIntervention(readStoredPurpose(state))) return before;
  const counter = getRunCounter(state);
  const nodes = { ...before.nodes };
  for (const done of state.nodesDone) {
    const { machine, stage, atMs, packages, rebooted, left, hasOutdatedCeph } = done;
    if (stage !== undefined) continue;
    const { publishedAtMs, ...known } = nodes[machine] ?? {};
    if (
      (packages === 0 && !rebooted) ||
      hasOutdatedCeph === true ||
      compareWithStored(state, atMs, known.patchedAtMs, known.runCounter) < 0
    )
      continue;
    // A security fix does not count as applied while it still needs a reboot.
    const isFixInEffect = publishedAtMs !== undefined && left.length === 0 && atMs !== known.patchedAtMs;
    nodes[machine] = {
      ...known,
      patchedAtMs: atMs,
      runCounter: counter,
      ...(isFixInEffect ? { exposureMs: Math.max(0, atMs - publishedAtMs) } : {}),
    };
  }
  const isSuccess = getRunOutcome(state) === 'finished' && countsForCluster(state);
  const isLatest = compareWithStored(state, state.lastAtMs, before.lastSuccessMs, before.lastSuccessRunCounter) > 0;
  const success = isSuccess && isLatest ? { lastSuccessMs: state.lastAtMs, lastSuccessRunCounter: counter } : {};
  return { ...before, ...success, nodes };
}

/** A run with targets says nothing about the other machines, and a schedule that upgrades no node must not hide that nobody does. */
function countsForCluster({ targets, schedule, plan }: RunState): boolean {
  if (plan?.skippedMachines.some(({ isReserved }) => isReserved === true) === true) return false;
  return targets === undefined && schedule?.stages?.includes('nodes') !== false && schedule?.upgrade !== 'none';
}

/** Returns a positive number if something that happened in this run came after a stored time, even if the clock was ahead back then. */
function compareWithStored(state: RunState, atMs: number, storedMs = 0, storedCounter?: number): number {
  if (storedCounter !== undefined) return getRunCounter(state) - storedCounter || atMs - storedMs;
  // A run with a counter is newer than any time without one.
  return state.counter === undefined ? atMs - storedMs : 1;
}

/** Reads the history and adds the most recent runs to it, because a run updates the stored history only if metrics are exported. */
export async function readHistoryWithRecentRuns(
  store: StateStore,
  maxRuns = 20,
): Promise<{ readonly history: MetricsHistory; readonly lastRun?: RunState }> {
  let history = await readMetricsHistory(store);
  let lastRun: RunState | undefined;
  for (const run of (await listRuns(store)).slice(-maxRuns)) {
    const read = await readRun(store, run);
    if (!read.readable) continue;
    lastRun = read.state;
    history = addRunToMetricsHistory(history, read.state);
  }
  return { history, ...omitUndefined({ lastRun }) };
}

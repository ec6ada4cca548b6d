/** Finds the starts of schedules that `proxroll cancel` has to name, because the cancellation does not release them. */
import { listSchedules } from '../../config/schedules.ts';
import { readLastStartAttempt } from '../../engine/lifecycle/last-start.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { dropWaitingStarts, listStartsToDrop } from '../../engine/schedules/take-turns.ts';
import type { MissedStart } from '../../model/run/schedule-status.ts';

/**
 * Lists the waiting starts, and those that have been missed already. The service drops the waiting ones when it ends the run. Between
 * two runs, they are dropped here.
 */
export async function cancelWaitingStarts(runtime: Runtime, isServiceActive: boolean, hasRun: boolean): Promise<readonly MissedStart[]> {
  const { store } = runtime.ports;
  const starts = [...(await listStartsToDrop(runtime, isServiceActive))];
  const lock = starts.length === 0 || isServiceActive ? 'busy' : await store.lock('run');
  if (lock !== 'busy') await dropWaitingStarts(runtime, false).finally(() => lock.release());
  for (const { name } of hasRun ? listSchedules(runtime.config) : []) {
    const { atMs = 0, findings: [finding] = [] } = (await readLastStartAttempt(store, name)) ?? {};
    if (finding?.check === 'schedule' && !starts.some(({ schedule }) => schedule === name))
      starts.push({ schedule: name, dueAtMs: atMs, finding });
  }
  return starts;
}

/** Finds the starts of schedules that `proxroll cancel` has to name, because the cancellation does not release them. */
import { listSchedules } from '../../config/schedules.ts';
import { readLastStartAttempt } from '../../engine/stored-runs/last-start.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { dropWaitingStarts, listStartsToDrop } from '../../engine/schedules/take-turns.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import { describeMissedStart } from '../../engine/schedules/missed-starts.ts';
import { readScheduleQueue, saveScheduleQueue } from '../../engine/schedules/queue.ts';
import { listRetries, removeUnservedStarts } from '../../engine/schedules/retries.ts';
import { settleUsedApproval } from '../../engine/approval/approval.ts';

/**
 * Lists the waiting starts, and those that have been missed already. The service drops the waiting ones when it ends the run. Between
 * two runs, they are dropped here. If there is nothing else to cancel, so are the pending retries.
 */
export async function cancelWaitingStarts(runtime: Runtime, isServiceActive: boolean, hasRun: boolean): Promise<readonly MissedStart[]> {
  const { store } = runtime.ports;
  const starts = [...(await listStartsToDrop(runtime, isServiceActive))];
  if (starts.length === 0 && !isServiceActive && !hasRun) return dropRetries(runtime);
  const lock = starts.length === 0 || isServiceActive ? 'busy' : await store.lock('run');
  if (lock !== 'busy') await dropWaitingStarts(runtime, false).finally(() => lock.release());
  for (const { name } of hasRun ? listSchedules(runtime.config) : []) {
    const { atMs = 0, findings: [finding] = [] } = (await readLastStartAttempt(store, name)) ?? {};
    if (finding?.check === 'schedule' && !starts.some(({ schedule }) => schedule === name))
      starts.push({ schedule: name, dueAtMs: atMs, finding });
  }
  return starts;
}

async function dropRetries({ config, ports: { store } }: Runtime): Promise<readonly MissedStart[]> {
  const retries = await listRetries(store, config, await readScheduleQueue(store));
  const lock = retries.length === 0 ? 'busy' : await store.lock('run');
  if (lock === 'busy') return [];
  try {
    const names = retries.map(({ name }) => name);
    await saveScheduleQueue(store, removeUnservedStarts(await readScheduleQueue(store), names));
    for (const name of names) await settleUsedApproval(store, name, 'delete');
    return retries.map((retry) => describeMissedStart(retry, 'a cancellation dropped it', config));
  } finally {
    await lock.release();
  }
}

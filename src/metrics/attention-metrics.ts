/** Gives the metrics the verdict of `proxroll status`. */
import { tryQuery } from '../clients/core/query.ts';
import { isProxrollTimerActiveQuery } from '../clients/linux/systemd/proxroll-units.ts';
import { hasNamedSchedules } from '../config/schedules.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { markIfInterrupted } from '../engine/outcome/outcome.ts';
import { readOverdueDefaultSchedule, readScheduleStatuses } from '../engine/schedules/schedule-statuses.ts';
import { readLatestAndUnfinishedRuns } from '../engine/stored-runs/stored-runs.ts';
import { readClusterHoldFile } from '../engine/turn-permission/cluster-hold.ts';
import { endExpiredDismissals } from '../model/inventory/expiry.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import type { ClusterMetrics } from '../model/metrics.ts';
import type { ScheduleStatus } from '../model/schedules/schedule-status.ts';
import { buildTimerOutlook } from '../model/schedules/timer-outlook.ts';
import { decideAttention } from '../report/status/attention.ts';

export async function readAttentionMetrics(
  runtime: Runtime,
  metrics: ClusterMetrics,
  inventory: Inventory | undefined,
  isExecuting: boolean,
) {
  const nowMs = runtime.ports.clock.now();
  const stored = await readLatestAndUnfinishedRuns(runtime.ports.store);
  const schedules = await readSchedules(runtime, isExecuting);
  const problems = metrics.problems && endExpiredDismissals(metrics.problems, nowMs);
  const { needsAttention, machineCount } = decideAttention(
    {
      runs: stored.flatMap((run) => (run.readable ? markIfInterrupted(run.state, isExecuting) : [])),
      inventory,
      problems,
      timer: schedules && buildTimerOutlook(schedules, problems ?? [], nowMs),
      hasOrphanedDrain: metrics.lostDrain !== undefined,
    },
    nowMs,
  );
  return { attention: { needsAttention, machineCount } };
}

/** Returns `undefined` if the state of the timer cannot be read. */
async function readSchedules(runtime: Runtime, isServiceActive: boolean): Promise<readonly ScheduleStatus[] | undefined> {
  const localShell = { shell: runtime.ports.shell, host: { name: 'this node', own: true } };
  const timer = await tryQuery(localShell, isProxrollTimerActiveQuery);
  if (!timer.known) return undefined;
  if (!timer.value && !hasNamedSchedules(runtime.config)) return (await readOverdueDefaultSchedule(runtime, isServiceActive)) ?? [];
  const hold = timer.value ? await readClusterHoldFile(localShell) : undefined;
  return readScheduleStatuses(runtime, { isTimerOn: timer.value, hold, isServiceActive });
}

/** Repeats the checks for which the timer has skipped a node. Their advice, such as removing a dead node, can be harmful once it is outdated. */
import { findSchedule, applyRunSchedule } from '../../config/schedules.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { hasLeftCluster, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { UnfinishedWork } from '../../model/records/turn-facts.ts';
import { describeObstacle } from '../../model/run/node-limit.ts';
import { defaultScheduleName, formatNodeRetryOption } from '../../model/schedules/run-schedule.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { findRemainingObstacle } from '../../stages/pve/preflight-checks/node-limits.ts';
import { cmd, replaceInText, rich } from '../../model/text/rich-text.ts';

const endedCause = 'it was skipped for a blocker, but nothing is in the way any more';
const unfinishedRunCause = 'it was skipped for a blocker, and a later run has not ended';

/** The problem stays open until the node is patched or removed. Only its cause and advice change. */
export function recheckNodeObstacle(
  record: MachineRecord,
  { rows }: Inventory,
  cluster: ClusterState,
  runtime: Runtime,
  hasUnfinishedRun: boolean,
): MachineRecord {
  const { title, unfinished } = record;
  const { redact = (text: string): string => text } = runtime;
  const recheck = (work: UnfinishedWork): UnfinishedWork => {
    if (work.obstacle === undefined) return work;
    const { checks, headline, hasRecurred } = work.obstacle;
    // No check sees that a refresh fails.
    if (checks.includes('packages') && rows.find((row) => row.title === title)?.lastListRefresh?.error !== undefined) return work;
    const schedule = findSchedule(runtime.config, work.schedule ?? defaultScheduleName)?.settings;
    // The other checks cannot see the obstacles of an offline node.
    const now = findRemainingObstacle(title, [...checks, 'online'], cluster, {
      ...applyRunSchedule(runtime.config, schedule),
      windows: [],
    });
    const catchUp = cmd`proxroll run${formatNodeRetryOption(title, schedule)} --now`;
    // An obstacle such as a weekly backup is gone by day, and back for each run.
    if (now === undefined && !hasUnfinishedRun && hasRecurred === true) {
      if (headline === undefined) return work;
      const advice = rich`it is gone now, but may return; move it or the schedule, or catch up now: ${catchUp}`;
      const cause = `a blocker has stopped more than one run; the last time, ${headline}`;
      return { ...work, brief: undefined, cause, advice: toAdviceSteps(advice), obstacle: { checks, hasRecurred } };
    }
    if (now === undefined) {
      // No other run of the node can start before the unfinished one has ended.
      const advice = toAdviceSteps(
        hasUnfinishedRun
          ? 'the next scheduled run catches up, once the unfinished run has ended'
          : rich`you need not act, because the next scheduled run catches up; to do that now: ${catchUp}`,
      );
      return {
        ...work,
        brief: undefined,
        cause: endedCause,
        advice,
        obstacle: { checks, ...(hasUnfinishedRun ? {} : { isGone: true as const }) },
      };
    }
    if (redact(now.headline) === headline) return work;
    // The checks take an unfinished run's own changes for obstacles, and would advise ending the HA maintenance of a damaged node.
    if (hasUnfinishedRun)
      return {
        ...work,
        brief: undefined,
        cause: unfinishedRunCause,
        advice: toAdviceSteps(rich`to see that run: ${cmd`proxroll status`}`),
        obstacle: { checks },
      };
    return {
      ...work,
      brief: undefined,
      cause: toSingleLine(redact(describeObstacle(now)), maxReasonLength),
      advice: toAdviceSteps(replaceInText(now.advice, redact)),
      obstacle: { checks, headline: redact(now.headline) },
    };
  };
  const open = unfinished?.filter(({ obstacle }) => obstacle === undefined || !hasLeftCluster(cluster, title));
  return open === undefined ? record : { ...record, unfinished: open.map(recheck) };
}

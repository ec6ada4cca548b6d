/** Implements `proxroll notify plan`, which sends the advance notice of each schedule. */
import { pausedRunNeedsOperator, triggerRequiresPlanApproval } from '../gates/admission/admission.ts';
import { isBlockingFinding, type Finding } from '../model/run/finding.ts';
import { formatHoldStatus } from '../model/holds-and-freezes/holds-and-freezes.ts';
import { isEmptyPlan } from '../model/plan/plan.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { capitalizeSentence } from '../report/terminal/text-layout.ts';
import { isAnnouncedWithoutWork, runAnnouncementLeadTimeMs } from '../engine/schedules/advance-notice.ts';
import { getConfiguredWindowStatus } from '../engine/time-budget/time-left.ts';
import { getPlanApprovalStatus } from './commands/approve.ts';
import { findBlockingRun } from './unfinished-run.ts';
import { findDrainedNode } from '../engine/journal/drained-node.ts';
import { formatSuspendedRunsNotice } from '../report/status/drain-status.ts';
import { isLimitedByApproval } from '../model/plan/left-by-approval.ts';
import { hasNamedSchedules, listSchedules, type Schedule } from '../config/schedules.ts';
import { getScheduleName } from '../model/schedules/run-schedule.ts';
import { describeHoldingRun, getHoldUpAdvice, type HoldingRun, type ScheduleStatus } from '../model/schedules/schedule-status.ts';
import { CommandRefusedError } from './errors/errors.ts';
import { Exit } from './errors/exit-codes.ts';
import type { CliActions } from './interfaces.ts';
import type { CliSession } from './session.ts';
import { cmd, rich } from '../model/text/rich-text.ts';
import { listDiscoveredMachines, listMeanings } from '../engine/targets/machine-names.ts';

/**
 * Prints for each schedule whether its plan was sent, and why.
 *
 * @throws CommandRefusedError if a schedule cannot be planned. The others are announced first.
 */
export async function announceNextRuns(session: CliSession): Promise<void> {
  const actions = await session.connectForRecords();
  const statuses = await actions.readSchedules({ includesOnlySchedule: true });
  const config = await session.config();
  const refusals: CommandRefusedError[] = [];
  try {
    if (statuses?.some(({ nextRunAtMs }) => nextRunAtMs !== undefined) === true) await actions.watchForLostStarts();
    for (const schedule of listSchedules(config)) {
      const status = statuses?.find(({ name }) => name === schedule.name);
      try {
        const result = await announceNextRun(session, actions, schedule, status);
        session.print(`${capitalizeSentence(hasNamedSchedules(config) ? `schedule ${schedule.name}: ${result}` : result)}.`);
      } catch (error) {
        if (!(error instanceof CommandRefusedError)) throw error;
        refusals.push(error);
      }
    }
  } finally {
    // This command runs every hour, so it also looks for overdue fixes, retries undelivered messages, and ends the copies that are due.
    await actions.watchExposure().finally(() => actions.flushListeners());
    await actions.expireCopies();
  }
  if (refusals[0] !== undefined) throw refusals[0];
}

/**
 * Sends the plan of the schedule's next run, if the timer starts that run within a day. Returns a sentence that says whether it did.
 *
 * @param status - It is missing if this is the only schedule, and the timer is off.
 */
async function announceNextRun(
  session: CliSession,
  actions: CliActions,
  { name, config }: Schedule,
  status: ScheduleStatus | undefined,
): Promise<string> {
  if (!config.announce_runs) return 'no plan was sent, because announce_runs is false';
  const startsMs = status?.nextRunAtMs;
  if (startsMs === undefined) return 'no plan was sent, because proxroll.timer is off';
  const remainingMs = startsMs - session.environment.clock.now();
  const start = `the timer starts the next run on ${formatDateTime(startsMs)}`;
  if (remainingMs > runAnnouncementLeadTimeMs) return `${start}; its plan will be sent a day before`;
  if (await actions.wasRunAnnounced(name, startsMs, status?.isRetry))
    return `${start}; its plan has already been sent, or there was nothing to send`;
  const hold = await actions.readClusterHold(startsMs);
  if (hold !== undefined) return String(formatHoldStatus(hold));
  if (status?.isOnHold === true) return 'no plan was sent, because its next run is on hold';
  const blockingRun = await findBlockingRun(actions, name, 'timer');
  const drained = blockingRun?.state && findDrainedNode(blockingRun.state);
  if (drained !== undefined) return `no plan was sent, because ${formatSuspendedRunsNotice(drained.node)}`;
  // A daily run starts just when the notice of the next one falls due, and it has no journal during its first checks.
  const postponed = `${start}; its plan will be sent once the current run has ended`;
  if (blockingRun?.exit === Exit.busy || (await actions.isServiceActive())) return postponed;
  // The timer resumes an unfinished run with its existing plan, unless that run is waiting for the operator or has another schedule.
  const unfinished = blockingRun?.state;
  const isNew = unfinished === undefined || pausedRunNeedsOperator(unfinished) || getScheduleName(unfinished) !== name;
  const { findings, plan, cluster } = await actions.plan({
    nodes: [],
    schedule: name,
    targets: isNew ? await actions.readApprovedTargets(name) : unfinished.targets?.requested,
    trigger: { kind: 'timer' },
    asApproved: isNew,
    skipsBlockedWork: isNew,
    completedMachines: (isNew ? status : unfinished)?.completedMachines,
    aheadMs: Math.max(0, remainingMs),
    ...(blockingRun === undefined ? { onRefresh: () => undefined } : {}),
  });
  // The lock and the changes of a run that has begun meanwhile would look like blockers.
  if (await actions.isServiceActive()) return postponed;
  const transientBlockers = findings.filter((finding) => isBlockingFinding(finding) && finding.passes === true);
  if (transientBlockers.length > 0 && remainingMs > runAnnouncementLeadTimeMs / 2)
    return `${start}; its plan will be sent later, because a temporary problem currently blocks the run: ${transientBlockers[0]?.headline ?? ''}`;
  if (isEmptyPlan(plan) && !isLimitedByApproval(plan) && !findings.some(isAnnouncedWithoutWork)) {
    await actions.announceRun(name, startsMs);
    return `${start}; there is nothing to do`;
  }
  const closed = getConfiguredWindowStatus(config, startsMs).kind === 'closed';
  const obstacles = [
    ...(status?.blockers ?? []),
    ...(isNew && blockingRun !== undefined
      ? [status?.heldUpBy === undefined || !hasNamedSchedules(config) ? blockingRun.finding : toHoldUpFinding(status.heldUpBy)]
      : []),
    ...(closed ? [noOpenWindowFinding] : []),
    ...findings.filter((finding) => !transientBlockers.includes(finding)),
  ];
  const approval =
    isNew && triggerRequiresPlanApproval({ kind: 'timer' }, config) ? { approval: await getPlanApprovalStatus(actions, config, plan) } : {};
  const isNameShared = listMeanings(name, listDiscoveredMachines(config, cluster).machines).length > 0;
  const run = { startsMs, isNameShared, plan, findings: obstacles, ...approval, earlier: await actions.readEarlierRuns('') };
  const isSent = await actions.announceRun(name, startsMs, { run, cluster });
  return isSent ? `${start}; its plan was sent` : `${start}; its plan was not sent, because it says nothing new`;
}

function toHoldUpFinding(run: HoldingRun): Finding {
  const headline = `it is held up by ${describeHoldingRun(run)}`;
  return { check: 'lock', severity: 'blocker', subject: 'cluster', headline, evidence: '', advice: getHoldUpAdvice(run) };
}

const noOpenWindowFinding = {
  check: 'window',
  severity: 'blocker',
  subject: 'cluster',
  headline: 'no maintenance window is open when the timer starts the run',
  evidence: '',
  advice: rich`change schedule or windows in the configuration, then: ${cmd`proxroll config check`}`,
} as const;

/** Checks, before the weekly reminder, whether what has stopped a schedule still does. The stored text of such an alert is never repeated. */
import { findSchedule, listSchedules } from '../../../config/schedules.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { readApproval } from '../../../engine/approval/approval.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { describePausedRun } from '../../../engine/paused-runs/holding-run.ts';
import { triggerRequiresPlanApproval } from '../../../gates/admission/admission.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { defaultScheduleName, formatScheduleOption } from '../../../model/schedules/run-schedule.ts';
import { getHoldUpAdvice } from '../../../model/schedules/schedule-status.ts';
import { toAdviceSteps } from '../../../model/text/advice-steps.ts';
import type { Alert } from '../../../notifications/news-and-reminders.ts';
import { formatDateTime, formatWeekdayDateTime } from '../../../report/terminal/time-format.ts';
import { getBadTimeKey, getFindingKey } from './news-filter.ts';
import { discoverClusterAndBuildPlan, toReadOnlyRuntime } from '../plan-cluster.ts';
import { readNextAttempt, type NextAttempt } from '../../../engine/schedules/next-attempt.ts';
import { isScheduleHeldAt } from '../../../engine/schedules/schedule-holds.ts';
import { readLastStartAttempt } from '../../../engine/stored-runs/last-start.ts';
import { applyRunSpec } from '../../../engine/run-spec/set-up-run.ts';
import { specifyRequestedRun } from '../../../model/run/run-spec.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { describeLastingPause } from '../../../notifications/plain/pause.ts';
import { capitalize } from '../../../model/text/sentences.ts';
import { buildParagraph } from '../../../notifications/plain/sentences.ts';
import { awaitsLateNode } from '../../../engine/paused-runs/returned-node.ts';
import { adviseAnotherTime } from '../../../engine/schedules/missed-starts.ts';
import { readInventory } from '../../../engine/inventory/inventory-file.ts';
import { getLocalShell } from '../../../engine/schedules/timer-state.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { holdFilesQuery } from '../../../clients/linux/host.ts';
import { clusterHoldPath, isHoldActive } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { isProblemOfRow } from '../../../model/inventory/status.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { tryRead } from '../../../stages/pve/discovery/try-read.ts';

/**
 * Returns the alert as it stands now, or `undefined` if it no longer holds. It never rejects.
 *
 * @param keys - The keys of all alerts about the same refused schedule or paused run.
 */
export async function recheckAlert(runtime: Runtime, alert: Alert, keys: readonly string[]): Promise<Alert | undefined> {
  try {
    return await (alert.source === 'pause' ? recheckPause(runtime, alert) : recheckStart(runtime, alert, keys));
  } catch (error) {
    const detail = `checking it again has failed: ${error instanceof Error ? error.message : String(error)}`;
    return { ...alert, label: 'not started', detail, steps: [], plain: undefined };
  }
}

/**
 * Nobody is asked to patch a machine that is on hold, or whose schedules all are. It never rejects, and a hold that cannot be read quietens
 * nothing.
 */
export async function isQuietenedByHold(runtime: Runtime, { problem }: Alert): Promise<boolean> {
  if (problem === undefined || !['failure', 'unpatched', 'repository'].includes(problem.kind) || problem.facts?.isHook === true)
    return false;
  const { store, clock } = runtime.ports;
  const isHeld = await tryRead(async () => {
    const row = valueOrDefault(await readInventory(store), undefined)?.rows.find((one) => isProblemOfRow(problem, one));
    if (row?.hold !== undefined && clock.now() < (row.hold.untilMs ?? Infinity)) return true;
    const schedules = row?.schedules ?? listSchedules(runtime.config).map(({ name }) => name);
    const areHeld = await Promise.all(schedules.map((name) => isScheduleHeldAt(store, name, clock.now())));
    if (areHeld.length > 0 && areHeld.every(Boolean)) return true;
    const files = await runQuery(getLocalShell(runtime), holdFilesQuery([clusterHoldPath]));
    return files.some(({ text }) => isHoldActive(text, clock.now()));
  });
  return valueOrDefault(isHeld, false);
}

/** Only resuming shows whether the cause of a pause is gone, so the advice for that cause is left out. */
async function recheckPause({ ports }: Runtime, alert: Alert): Promise<Alert | undefined> {
  const stored = await readRun(ports.store, alert.run ?? '');
  if (!stored.readable) return { ...alert, detail: 'its journal cannot be read', steps: [], plain: undefined };
  const { paused } = stored.state;
  const run = describePausedRun(stored.state);
  if (run === undefined || paused === undefined) return undefined;
  const detail = `the reason on ${formatDateTime(paused.atMs)} was: ${paused.headline}`;
  const advice = rich`to see what it needs first: ${cmd`proxroll status`}; ${getHoldUpAdvice(run)}`;
  const plain = [describeLastingPause(stored.state, ports.clock.now(), awaitsLateNode(stored.state), advice)];
  return { ...alert, detail, plain, steps: toAdviceSteps(getHoldUpAdvice(run)) };
}

/** A schedule whose blocker is gone, or shows only at a real start, has still not done its work. */
async function recheckStart(runtime: Runtime, alert: Alert, keys: readonly string[]): Promise<Alert | undefined> {
  const { schedule = defaultScheduleName } = alert;
  if (keys.includes(getBadTimeKey(findSchedule(runtime.config, schedule)?.times))) {
    const [label, advice] = ['has still not run', adviseAnotherTime(schedule, runtime.config)];
    const plain = [buildParagraph('important', `${capitalize(alert.subject)} ${label}`, [], advice)];
    return { ...alert, label, detail: '', steps: toAdviceSteps(advice), plain };
  }
  const blockers = await listBlockers(runtime, schedule);
  const blocker = blockers.find((finding) => keys.includes(getFindingKey(finding)));
  const next = await readNextAttempt(runtime, schedule);
  const retry = next && `the timer tries again on ${formatWeekdayDateTime(next.atMs)}`;
  if (blocker !== undefined) {
    const detail = [blocker.evidence, retry ?? ''].filter((part) => part !== '').join('; ');
    const plain = [
      buildParagraph(
        'important',
        `${capitalize(alert.subject)} still cannot start, because ${blocker.headline}`,
        [blocker.evidence, retry ?? ''],
        blocker.advice,
      ),
    ];
    return { ...alert, label: `not started: ${blocker.headline}`, detail, plain, steps: toAdviceSteps(blocker.advice) };
  }
  if (await wasApprovedTooLate(runtime, alert, next)) return undefined;
  const label = 'has not made up for a missed start';
  const detail = retry ?? 'the timer tries again at its next time';
  const advice = rich`to run it now: ${cmd`proxroll run${formatScheduleOption(schedule)} --now`}`;
  return {
    ...alert,
    label,
    detail,
    steps: toAdviceSteps(advice),
    plain: [
      buildParagraph(
        'important',
        `${capitalize(alert.subject)} ${label}`,
        [blockers.length === 0 ? 'the checks find nothing in its way now' : '', detail],
        advice,
      ),
    ],
    alarm: { ...alert.alarm, severity: 'warning' },
  };
}

/** An unapproved start is not retried. Once the next start is approved, the owner needs no reminder. */
async function wasApprovedTooLate({ ports: { store } }: Runtime, alert: Alert, next: NextAttempt | undefined): Promise<boolean> {
  const { schedule = defaultScheduleName, sinceMs } = alert;
  const start = await readLastStartAttempt(store, schedule);
  // A start that was missed for another reason has never looked for its approval.
  if (next?.isRetry !== false && start?.findings.some(({ check }) => check === 'approval') !== true) return false;
  return ((await readApproval(store, schedule))?.atMs ?? 0) > Math.max(sinceMs, start?.atMs ?? 0);
}

async function listBlockers(base: Runtime, schedule: string): Promise<readonly Finding[]> {
  const runtime = toReadOnlyRuntime(applyRunSpec(base, specifyRequestedRun({ schedule: findSchedule(base.config, schedule)?.settings })));
  const { findings } = await discoverClusterAndBuildPlan(runtime, { nodes: [] });
  // The window need not be open at the time of a reminder.
  const blockers = findings.filter((finding) => isBlockingFinding(finding) && finding.check !== 'window');
  if (!triggerRequiresPlanApproval({ kind: 'timer' }, runtime.config) || (await readApproval(runtime.ports.store, schedule)) !== undefined)
    return blockers;
  const advice = rich`review the plan and approve it: ${cmd`proxroll approve${formatScheduleOption(schedule)}`}`;
  return [
    ...blockers,
    { check: 'approval', severity: 'blocker', subject: 'cluster', headline: 'no plan is approved', evidence: '', advice },
  ];
}

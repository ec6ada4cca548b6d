/** Performs the actions that users request on the web page. It runs as root, but honours each user's Proxmox VE privileges. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { computePlanDigest } from '../../../model/plan/plan-digest.ts';
import { sanitizeRunReason } from '../../../model/run/audit.ts';
import { isHoldActive, parseHoldPeriods } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import { parseWebUiActionRequest, type WebUiRootOnlyData, type WebUiAction, type WebUiActionResult } from '../../../web/page-actions.ts';
import type { WebAccount } from '../../../web/auth/login.ts';
import { toScheduleFacts } from '../../../web/schedule-facts.ts';
import { applyRunSchedule, findSchedule } from '../../../config/schedules.ts';
import { defaultScheduleName } from '../../../model/schedules/run-schedule.ts';
import type { ScheduleStatus } from '../../../model/schedules/schedule-status.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { summarizeRehearsalOutcome } from '../../../report/rehearsal/rehearsal.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { getNextWindowOpeningMs } from '../../../engine/time-budget/time-left.ts';
import type { CliActions, WebUiProcessDependencies, PlanResult } from '../../interfaces.ts';
import { approveSavedPlan } from '../../commands/approve.ts';
import { parseEndDate } from './end-date.ts';
import { listDisplayedHolds, releaseHold, setHold } from './page-holds.ts';
import { performWebUiActionIfAuthorized } from './page-authorization.ts';
import { buildPlanChangedError } from '../../output/plan-output.ts';
import { predictWhetherRunMayStart } from '../../preview-admission.ts';
import { CommandRefusedError } from '../../errors/errors.ts';
import { runRehearseCommand } from '../../commands/rehearse.ts';
import { listProblemsIgnoredAfterResume } from '../../commands/resume.ts';
import { describeWithdrawal, withdrawApproval } from '../../withdraw-approval.ts';
import type { CliSession } from '../../session.ts';
import { findBlockingRun, findCurrentRun, readRunToResume } from '../../unfinished-run.ts';
import { previewRollback, startRollback } from './page-rollback.ts';
import { readTimerOutlook } from '../../service/timer-outlook.ts';
import { publishChange } from './page-summary.ts';

/**
 * Handles one action that a user requested in the web UI.
 *
 * @param line The request from the web server process. It is untrusted, because that process could be compromised.
 */
export async function handleWebUiActionRequest(
  session: CliSession,
  line: string,
  login: WebUiProcessDependencies['login'],
): Promise<WebUiActionResult> {
  const request = parseWebUiActionRequest(line);
  if (request === undefined) return { refused: 'the web UI sent an invalid request', advice: 'reload the page' };
  return performWebUiActionIfAuthorized(session, request, login, async (account) => {
    const result = await performPageAction(session, request.wish, account);
    if ('said' in result) await publishChange(session);
    return result;
  });
}

async function performPageAction(session: CliSession, action: WebUiAction, account: WebAccount): Promise<WebUiActionResult> {
  switch (action.wish) {
    case 'resources':
      return { resources: await (await session.connectForControl()).listResources() };
    case 'facts':
      return { facts: await readFactsForPage(session) };
    case 'approval-needed':
      return { isApprovalNeeded: await isApprovalNeeded(session, action.schedule) };
    case 'look':
      return checkForUpdates(await session.connect(), action.schedule);
    case 'plan-machine':
      return planMachine(session, action.target);
    case 'plan-rollback':
      return { said: 'The plan is ready', rollback: await previewRollback(session, action.target, account) };
    case 'rollback':
      return startRollback(session, action, account);
    case 'pause':
      return pause(session, action.run);
    case 'cancel':
      await getUnfinishedRunById(session, action.run);
      await (await session.connectForControl()).cancel(undefined, action.run);
      return { said: 'The run is being cancelled, and its temporary changes are being undone' };
    case 'resume':
      return resume(session, action);
    case 'start':
      return start(session, action);
    case 'approve':
      return approve(session, action);
    case 'what-if': {
      const report = await runRehearseCommand(session, { fail: [`${action.node} never-returns`] });
      return { said: summarizeRehearsalOutcome(report).join('\n') };
    }
    case 'withdraw':
      return {
        said: describeWithdrawal(await withdrawApproval(await session.connectForRecords(), action.schedule ?? defaultScheduleName)),
      };
    case 'hold':
    case 'hold-machine':
      return setHold(session, action);
    case 'unhold':
    case 'unhold-machine':
      return releaseHold(session, action);
    case 'dismiss':
      return dismiss(session, action);
    case 'undo-dismissal':
      await (await session.connectForRecords()).undoDismissal([action.target]);
      return { said: 'Its reminders are sent again' };
    default:
      return action satisfies never;
  }
}

/** The answer names no cause, because the account may not be allowed to see it. */
async function dismiss(
  session: CliSession,
  { target, reason, until }: Extract<WebUiAction, { wish: 'dismiss' }>,
): Promise<WebUiActionResult> {
  const untilMs = parseEndDate(until, session.environment.clock.now());
  const [result] = await (
    await session.connectForRecords()
  ).dismiss([target], omitUndefined({ reason: sanitizeRunReason(reason), untilMs }));
  if (result?.isChanged !== true)
    throw new CommandRefusedError('it has nothing to dismiss', 'no reminder is sent for it', 'reload the page');
  return { said: 'Its reminders have stopped' };
}

async function readFactsForPage(session: CliSession): Promise<WebUiRootOnlyData> {
  const actions = await session.connectForRecords();
  const atMs = session.environment.clock.now();
  const config = await session.config();
  const unfinished = (await findBlockingRun(actions))?.state;
  const pause = unfinished?.paused;
  // The window that matters is that of the unfinished run, if there is one.
  const windowOpensMs = getNextWindowOpeningMs(applyRunSchedule(config, unfinished?.schedule), atMs);
  const [holds, others, approval, next, controlRequest, lastStart, problems] = await Promise.all([
    actions.holds(),
    actions.listOtherNodes(),
    actions.readApproval(),
    actions.getNextTimerStart(),
    actions.readControlRequest(),
    actions.readLastStart(),
    actions.readOpenProblems(),
  ]);
  const isClusterHeldAt = (ms: number): boolean =>
    holds.some((hold) => hold.known && hold.node === undefined && isHoldActive(hold.text, ms));
  const statuses = (await actions.readSchedules({ includesOnlySchedule: true })) ?? [];
  const isHeldStart = (ms: number): boolean => {
    const due = statuses.filter(({ nextRunAtMs }) => nextRunAtMs === ms);
    return isClusterHeldAt(ms) || (due.length > 0 && due.every(({ isOnHold }) => isOnHold === true));
  };
  const periods = [
    ...holds.flatMap((hold) => (hold.known ? parseHoldPeriods(hold.text) : [])),
    ...statuses.flatMap((one) => one.holds ?? []),
  ];
  const changesMs = [
    ...periods.flatMap(({ fromMs, untilMs = Infinity }) => [fromMs, untilMs]),
    ...statuses.map(({ nextRunAtMs = Infinity }) => nextRunAtMs),
    next?.startsMs ?? Infinity,
    windowOpensMs,
  ].filter((ms) => ms > atMs && Number.isFinite(ms));
  const isNodeSilent = pause?.code === 'reboot.deadline' || pause?.code === 'host.silent';
  return {
    ...(changesMs.length === 0 ? {} : { validUntilMs: Math.min(...changesMs) }),
    ...(isNodeSilent || holds.some(({ known }) => !known) ? { hasSilentNode: true } : {}),
    holds: listDisplayedHolds(holds, statuses, atMs),
    ...(next !== undefined && isHeldStart(next.startsMs) ? { isNextRunOnHold: true } : {}),
    requiresApproval: config.timer === 'approved-plans',
    others: [...others],
    ...omitUndefined({
      approved: approval,
      timer: await readTimerOutlook(actions, atMs),
      schedules: (await actions.readSchedules())?.map((status) => {
        const opensMs = getNextWindowOpeningMs(findSchedule(config, status.name)?.config ?? config, atMs);
        return toScheduleFacts(status, atMs, problems, opensMs > atMs ? opensMs : undefined);
      }),
      lastStart,
      windowWait: pause?.code === 'window.closed' ? { atMs: pause.atMs, evidence: pause.evidence, advice: pause.advice } : undefined,
      silentNode: isNodeSilent ? { atMs: pause.atMs, headline: pause.headline, evidence: pause.evidence, advice: pause.advice } : undefined,
      nextRunAtMs: next?.startsMs,
      nextWindowAtMs: windowOpensMs > atMs ? windowOpensMs : undefined,
      asked: controlRequest === undefined ? undefined : { ...controlRequest, atMs },
    }),
  };
}

async function isApprovalNeeded(session: CliSession, schedule: string | undefined): Promise<boolean> {
  const { requiresApproval, nextRunAtMs } = await readScheduleTiming(session, schedule);
  return requiresApproval && nextRunAtMs !== undefined;
}

async function readScheduleTiming(
  session: CliSession,
  schedule = defaultScheduleName,
): Promise<Pick<ScheduleStatus, 'requiresApproval' | 'nextRunAtMs' | 'isOnHold'>> {
  const actions = await session.connectForRecords();
  const statuses = await actions.readSchedules({ includesOnlySchedule: true });
  return statuses?.find(({ name }) => name === schedule) ?? { requiresApproval: false };
}

/** Refreshes the inventory and then builds a plan. In this order, the plan is based on the package lists that a run would use. */
async function checkForUpdates(actions: CliActions, schedule: string | undefined): Promise<WebUiActionResult> {
  await actions.refreshInventory();
  await buildFreshPlan(actions, schedule);
  return { said: 'The check for updates is complete' };
}

/** Builds a new plan. Older package lists are refreshed first, unless there is an unfinished run, which refreshes them itself. */
async function buildFreshPlan(actions: CliActions, schedule?: string): Promise<PlanResult> {
  const blockingRun = await findBlockingRun(actions);
  return actions.plan({
    nodes: [],
    ...(schedule === undefined ? {} : { schedule, trigger: { kind: 'timer' } }),
    ...(blockingRun === undefined ? { onRefresh: () => undefined, onReuse: () => undefined } : {}),
  });
}

/** A plan for one machine is saved without its findings, so a blocker is returned as a refusal. */
async function planMachine(session: CliSession, target: string): Promise<WebUiActionResult> {
  session.setRunScope({}, [target]);
  const actions = await session.connect();
  const blockingRun = await findBlockingRun(actions);
  if (blockingRun !== undefined) throw toStartRefusal(blockingRun.finding);
  const { findings, plan } = await buildFreshPlan(actions);
  const blocker = findings.find(isBlockingFinding);
  if (blocker !== undefined) throw toStartRefusal(blocker);
  return { said: 'The plan is ready', plan: computePlanDigest(plan) };
}

async function pause(session: CliSession, run: string): Promise<WebUiActionResult> {
  await getUnfinishedRunById(session, run);
  const response = await (await session.connectForControl()).sendControlRequest('pause-between');
  if (response === 'delivered') return { said: 'The run will pause before it begins with another machine' };
  if (response === 'paused') return { said: 'The run is paused until you resume it' };
  if (response === 'cancelled') throw new CommandRefusedError('the run is being cancelled', '', 'wait for it to end');
  throw new CommandRefusedError('the run cannot be paused, because it is already paused or was interrupted', '', 'resume or cancel it');
}

/**
 * Resumes a run on request from the web UI.
 *
 * @throws CommandRefusedError if the run has paused again since the page was loaded, because resuming would accept a problem that the user
 * has not seen.
 */
async function resume(
  session: CliSession,
  { run, pausedAtMs, ignoreWindows, accept }: Extract<WebUiAction, { wish: 'resume' }>,
): Promise<WebUiActionResult> {
  const actions = await session.connect();
  const { isServiceActive, state } = await readRunToResume(session, actions, () => getUnfinishedRunById(session, run));
  if (isServiceActive) return { said: 'The run is already in progress' };
  if (state.phase === 'paused' && state.paused?.atMs !== pausedAtMs)
    throw new CommandRefusedError(
      'the run has paused again since you loaded the page',
      state.paused?.headline ?? '',
      'read why the run paused this time before you resume it',
    );
  const accepted = accept === undefined || state.phase !== 'paused' ? [] : (state.paused?.acceptable ?? []);
  if (accepted.length > 0) session.setRunScope({ accept: accepted.map(({ id }) => id) });
  await (accepted.length > 0 ? await session.connect() : actions).startService({ nodes: [], run, ...toWindowOverride(ignoreWindows) });
  return { said: ['The run continues', ...listProblemsIgnoredAfterResume(state)].join('. ') };
}

/**
 * Starts a run from the web UI. It first checks whether the run may start, so that a refusal can be shown with its reason. The service
 * repeats that check once it holds the cluster lock.
 *
 * @throws CommandRefusedError if the run may not start.
 */
async function start(
  session: CliSession,
  { plan: digest, ignoreWindows, reason }: Extract<WebUiAction, { wish: 'start' }>,
): Promise<WebUiActionResult> {
  // The user's privileges were checked for the saved plan, so the schedule and the targets come from there too.
  const saved = await (await session.connectForControl()).readSavedPlan(digest);
  const schedule = saved?.schedule?.name;
  session.setRunScope(omitUndefined({ schedule }), schedule === undefined ? saved?.targets?.requested : []);
  const actions = await session.connect();
  const blockingRun = await findBlockingRun(actions);
  if (blockingRun !== undefined) throw toStartRefusal(blockingRun.finding);
  const { findings, plan } = await buildFreshPlan(actions, schedule);
  const request = { plan: digest, ...toWindowOverride(ignoreWindows) };
  const preview = await predictWhetherRunMayStart(session, actions, { kind: 'operator', ...request }, { findings, plan });
  const blocker = preview.kind === 'blocked' ? preview.findings.find(isBlockingFinding) : undefined;
  if (blocker !== undefined) throw toStartRefusal(blocker);
  if (preview.kind === 'plan-changed') {
    const { headline, evidence } = await buildPlanChangedError(actions, digest, plan, { nodes: [] }, false);
    throw new CommandRefusedError(headline, evidence, 'review the new plan, then start it');
  }
  await actions.startService({ nodes: [], ...request, ...omitUndefined({ reason: sanitizeRunReason(reason) }) });
  return { said: 'The run is starting' };
}

function toWindowOverride(field: 'yes' | undefined): { readonly ignoreWindows?: true } {
  return field === 'yes' ? { ignoreWindows: true } : {};
}

function toStartRefusal({ headline, evidence, advice }: Finding): CommandRefusedError {
  return new CommandRefusedError(`nothing was started: ${headline}`, evidence, advice);
}

async function approve(session: CliSession, { plan, reason }: Extract<WebUiAction, { wish: 'approve' }>): Promise<WebUiActionResult> {
  const actions = await session.connectForRecords();
  const { schedule } = await approveSavedPlan(actions, plan, await session.config(), sanitizeRunReason(reason));
  const { requiresApproval, nextRunAtMs, isOnHold } = await readScheduleTiming(session, schedule?.name);
  if (!requiresApproval)
    return {
      said: 'The plan is approved, but scheduled runs start without approval anyway; to require approval, set timer: approved-plans in the configuration',
    };
  if (nextRunAtMs === undefined) return { said: 'The plan is approved, but the timer is off; turn it on with: proxroll setup' };
  const start = `the scheduled run at ${formatDateTime(nextRunAtMs)}`;
  return { said: isOnHold === true ? `The plan is approved, but a hold skips ${start}` : `The plan is approved for ${start}` };
}

/**
 * Returns the state of the unfinished run with this id.
 *
 * @throws CommandRefusedError if that run has already ended.
 */
async function getUnfinishedRunById(session: CliSession, run: string): Promise<RunState> {
  const state = await findCurrentRun(await session.connectForControl());
  if (state?.pausedRuns?.includes(run) === true)
    throw new CommandRefusedError(`run ${state.run} has begun since you loaded the page`, '', 'reload the page');
  if (state?.run !== run) throw new CommandRefusedError(`run ${run} has already ended`, '', 'reload the page');
  return state;
}

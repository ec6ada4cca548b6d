/** Holds back the messages of scheduled work that would only repeat what the receivers know, and reports changes of open problems. */
import { hasRunFailures } from '../../../engine/outcome/outcome.ts';
import { wasRolledBack } from '../../../engine/turns/machine-changes.ts';
import { hasTurnFailed } from '../../../engine/outcome/outcome.ts';
import type { RunState, StepState } from '../../../engine/journal/run-state.ts';
import { hasUpdateCommandChangedNothing } from '../../../engine/turns/remaining-work.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { isAnnouncedWithoutWork } from '../../../engine/schedules/advance-notice.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { computePlanDigest } from '../../../model/plan/plan-digest.ts';
import { isEmptyPlan, type Plan } from '../../../model/plan/plan.ts';
import { isBlockingFinding, type Finding } from '../../../model/run/finding.ts';
import { defaultScheduleName, getScheduleName } from '../../../model/schedules/run-schedule.ts';
import { addEndedAlerts, buildAlertNotifications } from '../../../notifications/alert-messages.ts';
import { type Alert, type AlertChanges, type AlertObservation, getAlertMachine } from '../../../notifications/news-and-reminders.ts';
import { markLeftOutByRun } from '../../../notifications/left-out-machines.ts';
import { buildUpcomingRunNotification, type UpcomingRun } from '../../../notifications/upcoming-run-message.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { AlarmLog, MachineConditions } from './alarm-log.ts';
import { isWaitingWorkDone, listRemarks, waitingWorkTopic } from '../../../notifications/remarks.ts';
import { listMachinesLackingApproval, listUpdatesLeftByApproval } from '../../../model/plan/left-by-approval.ts';
import { formatHookRecordTitle } from '../../../model/hooks/hook.ts';
import { findNodeLimit } from '../../../model/run/node-limit.ts';
import type { StepKind, StepName } from '../../../model/plan/step.ts';
import { emphasizeNews } from '../../../notifications/plain/result.ts';
import { needsAttention } from '../../../model/notifications/paragraph.ts';
import { addDismissAdvice } from '../../../notifications/dismiss-advice.ts';
import { addWaitingMachines } from '../../../notifications/exposure-messages.ts';
import type { MachineRef } from '../../../model/guests/guest-identities.ts';

type Changes = AlertChanges & { readonly waitingMachines?: readonly MachineRef[] };
type Messages = Promise<readonly NotificationMessage[]>;

/** Each method returns the messages to send. From then on, the outbox sees to it that they arrive. */
export interface NewsFilter {
  filterNotice(message: NotificationMessage, run: UpcomingRun): Messages;
  filterStart(message: NotificationMessage, plan: Plan): Messages;
  /** @param keys - They identify the reasons why the timer has started no run. */
  filterRefusal(message: NotificationMessage, source: 'start' | 'pause' | 'notice', keys: readonly string[]): Messages;
  /** A retry that has changed nothing, and ends for the same cause as before, is no news. */
  filterPostponement(message: NotificationMessage, state: RunState, delivery: 'due' | 'if-news'): Messages;
  /** @param delivery - An `unfiltered` result keeps its severity. A `due` result is expected, so it is sent even without news. */
  filterResult(message: NotificationMessage, state: RunState, delivery: 'unfiltered' | 'due' | 'if-news'): Messages;
  listProblemMessages(origin: Pick<NotificationMessage, 'cluster' | 'host'>): Messages;
}

export interface NewsFilterOptions {
  readonly alarms: AlarmLog;
  readonly clock: Clock;
  /** The names of all schedules, if the configuration has named ones. */
  readonly schedules: readonly string[];
  readonly runsMoreThanWeekly: (schedule: string) => boolean;
  readonly getTimes: (schedule: string) => readonly string[];
  /** Returns true if the schedule's own settings ask for its notices. */
  readonly asksForNotices: (schedule: string) => boolean;
  readonly recheck: (alert: Alert, keys: readonly string[]) => Promise<Alert | undefined>;
  readonly isQuietenedByHold: (alert: Alert) => Promise<boolean>;
}

/** A schedule that has not run for this long is announced once, whatever its plan. */
const recentRunMs = 6 * 86_400_000;
const badTimePrefix = 'missed/';

export function createNewsFilter({
  alarms,
  clock,
  schedules,
  runsMoreThanWeekly,
  getTimes,
  asksForNotices,
  recheck,
  isQuietenedByHold,
}: NewsFilterOptions): NewsFilter {
  const existing = schedules.length === 0 ? [defaultScheduleName] : schedules;
  let isStartReported = false;
  let isResultReported = false;
  /** @param isSilent - Selects the new alerts that get no message. */
  const compare = async (observation: AlertObservation, isSilent?: (alert: Alert) => boolean): Promise<Changes> => {
    const covers = (alert: Alert): boolean =>
      observation.covers(alert) || (alert.schedule !== undefined && !existing.includes(alert.schedule));
    const changes = await alarms.claimAlerts({ ...observation, covers }, clock);
    const named = changes.begun.filter((alert) => isOfMachine(alert) && isSilent?.(alert) !== true);
    if (named.length > 0) await alarms.noteNewProblems(named, clock);
    // A schedule with a new reason for not starting gets its own message at this very moment.
    const refused = changes.begun.filter(({ source }) => source === 'start').map(({ schedule }) => schedule);
    const due = changes.reminders.filter(({ source, schedule }) => source !== 'start' || !refused.includes(schedule));
    const reminders = omitSecondAccounts(await recheckReminders(due, observation.current, { recheck, isQuietenedByHold }));
    // Somebody who has just taken an update back needs no mail when they let it in again.
    const ended = changes.ended.filter(({ isTakenBack, sinceMs }) => isTakenBack !== true || clock.now() - sinceMs >= recentRunMs);
    return {
      ...changes,
      ended,
      reminders,
      waitingMachines: reminders.length === 0 ? [] : await alarms.claimWaitingMachines(reminders, clock),
    };
  };
  const describe = (origin: Pick<NotificationMessage, 'cluster' | 'host'>, { reminders, waitingMachines = [], ...changes }: Changes) => [
    ...buildAlertNotifications(origin, clock.now(), {
      ...changes,
      begun: changes.begun.filter(isOfMachine),
      ended: changes.ended.filter(isOfMachine),
      reminders: [],
    }),
    ...buildAlertNotifications(origin, clock.now(), { begun: [], ended: [], unwatched: [], reminders }).map((reminder) =>
      // A pause or a blocked schedule cannot be dismissed, so dismissing the machines that wait for it would stop no reminder.
      addDismissAdvice(
        addWaitingMachines(reminder, waitingMachines),
        reminders.filter(isOfMachine).map(getAlertMachine),
        reminders.every(isOfMachine) ? 'all' : 'machines',
      ),
    ),
  ];
  const filter = async (
    message: NotificationMessage,
    source: Alert['source'],
    keys: readonly string[],
    isDue = false,
    named: readonly string[] = [],
  ): Messages => {
    const { schedule = defaultScheduleName } = message;
    const covers = (alert: Alert): boolean => alert.source === source && alert.schedule === schedule;
    const changes = await compare({ current: toAlerts(message, source, keys), covers, reminder: 'unreviewed' });
    const begun = changes.begun.filter(
      ({ subject, run, alarm }) => run !== message.run || alarm.severity === 'error' || !named.includes(subject),
    );
    const own = changes.begun.filter((alert) => alert.source === source);
    const waiting = source === 'start' && own.length > 0 ? await alarms.claimWaitingMachines(own, clock) : [];
    return [...(isDue || own.length > 0 ? [addWaitingMachines(message, waiting)] : []), ...describe(message, { ...changes, begun })];
  };
  return {
    filterRefusal: filter,
    filterPostponement: (message, state, delivery) => {
      const hasEffects = hasChangedMachine(state) || hasBrokenMachine(state) || state.temporaryChanges.length > 0;
      // The message already lists the nodes that stay unpatched.
      const nodes = state.plan?.nodePlans.map(({ node }) => node);
      return filter(message, 'start', [`postponed/${state.postponed?.code}`], delivery === 'due' || hasEffects, nodes);
    },
    listProblemMessages: async (origin) => {
      // Right after a result, only a new problem is worth another message.
      const scope = isResultReported ? { defersEnds: true } : ({ reminder: 'reviewed' } as const);
      return describe(origin, await compare({ current: [], covers: () => false, ...scope }));
    },
    filterStart: async (message, plan) => {
      isStartReported = !hasNoNewWork(plan, await alarms.readMachines());
      return isStartReported ? [{ ...message, isRoutine: true }] : [];
    },
    filterNotice: async (message, upcoming) => {
      const { plan, findings, startsMs, earlier } = upcoming;
      const schedule = getScheduleName(plan);
      const hasBadTime = (alert: Alert): boolean => alert.schedule === schedule && alert.key === getBadTimeKey(getTimes(schedule));
      if ((await alarms.readAlerts()).some(hasBadTime)) return [];
      if (isEmptyPlan(plan)) return filter({ ...message, hadEmptyPlan: true }, 'notice', listEmptyPlanKeys(plan, findings));
      if (findings.some(isBlockingFinding)) return filter(message, 'notice', listBlockerKeys(findings));
      if (message.code === 'approval') return filter(message, 'notice', [computePlanDigest(plan)]);
      const hasRunRecently = earlier.some(
        (run) => run.trigger === 'timer' && getScheduleName(run) === schedule && startsMs - run.beganAtMs < recentRunMs,
      );
      const disruptsNode = plan.nodePlans.some(({ drained, rebootReasons }) => drained || rebootReasons.length > 0);
      const isRoutine = runsMoreThanWeekly(schedule) && !disruptsNode && !asksForNotices(schedule);
      const obstacles = findings.map(getFindingKey).filter(isSkippedWorkKey);
      // A notice warns of an obstacle once, and leaves the rest to the weekly reminder.
      const warnsOnce = obstacles.length > 0 && !hasOtherWarning(message, upcoming);
      const keys = [...obstacles, ...listSuspectKeys(plan), ...(hasRunRecently || !isRoutine ? [] : ['first-run'])];
      if (message.severity !== 'info' && !warnsOnce) return filter(message, 'notice', keys, true);
      const news = await filter(message, 'notice', keys);
      if (news.includes(message) || (hasRunRecently ? hasNoNewWork(plan, await alarms.readMachines()) : isRoutine)) return news;
      return [{ ...message, severity: 'info', ...(isRoutine ? { isRoutine } : {}) }, ...news];
    },
    filterResult: async (message, state, delivery) => {
      const current = state.trigger === 'timer' ? listRemarkAlerts(message, state, await alarms.readMachines()) : [];
      const found = await compare({ current, covers: (alert) => isSettledByRun(alert, state) }, (alert) =>
        followsKnownProblem(alert, state),
      );
      const changes = { ...found, ended: markLeftOutByRun(found.ended, state) };
      // Its turns have left nothing, so the result of a run that has missed a start would otherwise read like an all-clear.
      const addsProblems = state.hasMissedStart === true && delivery !== 'unfiltered';
      const isShown = ({ run, source }: Alert): boolean =>
        source === 'result' || (run === state.run && (addsProblems || message.severity !== 'info'));
      const others = { ...changes, begun: changes.begun.filter((alert) => !isShown(alert)) };
      const send = (result: NotificationMessage): readonly NotificationMessage[] => {
        isResultReported = result.isRoutine !== true || changes.ended.length > 0;
        return [addEndedAlerts(result, changes.ended), ...describe(message, { ...others, ended: [] })];
      };
      if (isRequestedRollbackDone(state)) {
        // Its owner has asked for it and seen it end. It is news only if it has opened or ended a problem.
        const begun = others.begun.filter(({ run }) => run !== state.run);
        const result: NotificationMessage = {
          ...message,
          severity: 'info',
          ...(changes.begun.some(({ run }) => run === state.run) ? {} : { isRoutine: true }),
        };
        return [addEndedAlerts(result, changes.ended), ...describe(message, { ...others, begun, ended: [] })];
      }
      if (delivery === 'unfiltered') return send(message);
      const shown = changes.begun.filter((alert) => isShown(alert) && !followsKnownProblem(alert, state));
      const hasNewError = hasBrokenMachine(state) || shown.some((alert) => isOfMachine(alert) && alert.alarm.severity === 'error');
      const isPlain = delivery === 'if-news' && !hasNewError && shown.length === 0;
      if (isPlain && !isStartReported && !hasChangedMachine(state) && changes.ended.every(isOfMachine)) return describe(message, others);
      const isFrequent = runsMoreThanWeekly(getScheduleName(state));
      const isStillBlocked = state.nodeLimits !== undefined && !hasChangedMachine(state) && changes.ended.length === 0;
      const news = shown.map(({ subject }) => subject);
      const added = addsProblems ? describe(message, { begun: shown, ended: [], unwatched: [], reminders: [] }) : [];
      const result: NotificationMessage = {
        ...message,
        facts: [...added.flatMap(({ facts }) => facts), ...message.facts],
        // A known problem is still listed, but alarms nobody again.
        severity: hasNewError ? message.severity : shown.length > 0 ? 'warning' : 'info',
        ...(hasNewError || message.plain === undefined ? {} : { plain: emphasizeNews(message.plain, news, state) }),
        ...(isPlain && (isFrequent || isStillBlocked) && !hasRebootedNode(state) ? { isRoutine: true } : {}),
      };
      return send(result);
    },
  };
}

function isRequestedRollbackDone(state: RunState): boolean {
  const { guestRollback, phase } = state;
  return guestRollback !== undefined && phase === 'finished' && wasRolledBack(guestRollback.title, state) && !hasRunFailures(state);
}

/** The problems of machines and the `current` alerts have just been observed. A schedule or a paused run gets one line for all its alerts. */
async function recheckReminders(
  reminders: readonly Alert[],
  current: readonly Alert[],
  { recheck, isQuietenedByHold }: Pick<NewsFilterOptions, 'recheck' | 'isQuietenedByHold'>,
): Promise<readonly Alert[]> {
  const getGroup = ({ source, schedule, run }: Alert): string => `${source}/${schedule ?? run}`;
  const checked: Alert[] = [];
  for (const alert of reminders.filter(isOfMachine)) if (!(await isQuietenedByHold(alert))) checked.push(alert);
  for (const [group, alert] of new Map(reminders.filter((one) => !isOfMachine(one)).map((one) => [getGroup(one), one]))) {
    const isInGroup = (other: Alert): boolean => getGroup(other) === group;
    const keys = reminders.filter(isInGroup).map(({ key }) => key);
    const isFresh = alert.source === 'start' && current.some(isInGroup) && !alert.key.startsWith(badTimePrefix);
    const now = isFresh ? alert : await recheck(alert, keys);
    if (now !== undefined) checked.push(now);
  }
  return checked;
}

/** One missed start is one problem: a paused run stands for the starts that it holds up, and a missed start for a timer that fired late. */
function omitSecondAccounts(reminders: readonly Alert[]): readonly Alert[] {
  const isMiss = ({ source, key }: Alert): boolean => source === 'start' && key === 'missed';
  if (reminders.some(({ source }) => source === 'pause')) return reminders.filter((alert) => !isMiss(alert));
  const isUnmatched = ({ schedule, key }: Alert): boolean => schedule === defaultScheduleName && key === 'schedule/cluster';
  return reminders.some(isMiss) ? reminders.filter((alert) => !isUnmatched(alert)) : reminders;
}

/** The key has the times that are always missed, so that the notices return once those are changed. */
export function getBadTimeKey(times: readonly string[] = []): string {
  return `${badTimePrefix}${times.join()}`;
}

/** Returns true if the notice would also be a warning without its obstacles. */
function hasOtherWarning(message: NotificationMessage, upcoming: UpcomingRun): boolean {
  const findings = upcoming.findings.filter((finding) => !isSkippedWorkKey(getFindingKey(finding)));
  return buildUpcomingRunNotification(message, message.atMs, { ...upcoming, findings }).severity !== 'info';
}

/** A version that has broken another machine is news, because the owner may want to reject it before the run. */
function listSuspectKeys({ machines = [] }: Plan): readonly string[] {
  return machines.flatMap(({ machine, suspects = [] }) =>
    suspects.flatMap(({ name, to, brokenMachines }) => (brokenMachines.includes(machine) ? [] : `suspect/${name}=${to}`)),
  );
}

export function getFindingKey({ check, subject }: Finding): string {
  return `${check}/${subject}`;
}

function isSkippedWorkKey(key: string): boolean {
  return key.startsWith('skipped-work/');
}

export function listBlockerKeys(findings: readonly Finding[]): readonly string[] {
  return findings.filter(isBlockingFinding).map(getFindingKey);
}

/** An empty plan is announced for a kernel that waits, for work that an obstacle blocks, or for updates that its approval leaves out. */
function listEmptyPlanKeys(plan: Plan, findings: readonly Finding[]): readonly string[] {
  return [
    ...findings.filter((finding) => isAnnouncedWithoutWork(finding) || finding.check === 'lead-node').map(getFindingKey),
    ...listMachinesLackingApproval(plan).map((subject) => `not-approved/${subject}`),
    ...listUpdatesLeftByApproval(plan).flatMap(({ subject, withheld }) => withheld.map(({ cause }) => `${cause}/${subject}`)),
  ];
}

/** Such a skip shows only on the first night with an update. The weekly reminder lists it beside its likely cause. */
function followsKnownProblem({ subject, alarm }: Alert, { plan, trigger }: RunState): boolean {
  const skip = plan?.skippedMachines.find((other) => other.subject === subject);
  return trigger === 'timer' && alarm.severity !== 'error' && skip?.followsOfflineNode === true;
}

function isOfMachine({ source }: Alert): boolean {
  return source === 'machine';
}

function toAlerts(message: NotificationMessage, source: Alert['source'], keys: readonly string[]): readonly Alert[] {
  const { schedule = defaultScheduleName, run, outcome, facts, atMs, kind, severity } = message;
  // The steps of a blocker begin with its cause.
  const [cause, ...steps] = facts.slice(0, 3).flatMap((fact) => fact.steps ?? []);
  return keys.map((key) => ({
    source,
    // A pause belongs to its run, which may have no schedule.
    ...(source === 'pause' ? omitUndefined({ run }) : { schedule }),
    subject: source === 'pause' || message.schedule === undefined ? 'the scheduled run' : `schedule ${schedule}`,
    key,
    label: outcome,
    plain: message.plain?.filter(needsAttention),
    detail: cause?.text ?? '',
    steps,
    sinceMs: atMs,
    alarm: { kind, severity },
  }));
}

/** Returns true for the alerts that the end of this run re-evaluates. A run of everything makes up for the start of any schedule. */
function isSettledByRun({ source, schedule, run, subject, key }: Alert, state: RunState): boolean {
  if (source === 'pause')
    return run === state.run || (state.trigger === 'timer' && state.resumes === 0 && state.pausedRuns?.includes(run ?? '') !== true);
  const { trigger, only, targets, stages, manualNode, rollback, rebootOnly, plan, refused } = state;
  if (refused !== undefined || (source === 'result' && state.completedMachines?.includes(subject) === true)) return false;
  const isOwn = schedule === getScheduleName(state) && (trigger === 'timer' || state.schedule !== undefined);
  if (source === 'result') return schedule === undefined ? isWaitingWorkDone(subject, state) : isOwn && trigger === 'timer';
  // A run that has patched around an obstacle has not ended it.
  if (source === 'notice' && isSkippedWorkKey(key) && state.nodeLimits !== undefined) return false;
  if (source === 'notice') return isOwn && plan !== undefined && !isEmptyPlan(plan);
  return isOwn || (only.length === 0 && (state.schedule ?? targets ?? stages ?? manualNode ?? rollback ?? rebootOnly) === undefined);
}

/** Lists the warnings and the remaining work of a run, apart from what an open problem already stands for. */
function listRemarkAlerts(
  { atMs, kind, severity }: NotificationMessage,
  state: RunState,
  { problems }: MachineConditions,
): readonly Alert[] {
  const known = problems.filter((problem) => problem.run === state.run || ['damage', 'repository'].includes(problem.kind));
  return listRemarks(state)
    .filter(({ subject, needsUnlock }) => needsUnlock === true || !known.some(({ machine }) => machine === subject))
    .map(({ subject, topic, text }) => ({
      source: 'result',
      // A restart waits whichever schedule has installed the fix.
      ...(topic === waitingWorkTopic ? {} : { schedule: getScheduleName(state) }),
      subject,
      key: `${subject}/${topic}`,
      label: '',
      detail: text,
      sinceMs: atMs,
      alarm: { kind, severity },
    }));
}

/** Returns true if a plan only asks `update` commands for a new version, and tries again what is known to fail. */
function hasNoNewWork({ nodePlans, machines = [] }: Plan, { problems, rolledBack }: MachineConditions): boolean {
  return (
    nodePlans.length === 0 &&
    machines.every(({ machine: title, steps, set }) => {
      const isRetry =
        !rolledBack.includes(title) &&
        problems.some(({ machine, kind }) => machine === title && (kind === 'failure' || kind === 'unpatched'));
      const has = (kind: StepName): boolean => steps.some((step) => isStepOfKind(step, kind));
      return isRetry || (has('update-app') && !has('restart') && (set?.changes.length ?? 0) === 0);
    })
  );
}

function hasChangedMachine(state: RunState): boolean {
  return state.nodesDone.some((turn) => {
    if (turn.packages + (turn.restartedCephDaemons ?? 0) > 0 || turn.rebooted) return true;
    if (turn.stage === undefined) return findNodeLimit(state, turn.machine) === undefined || hasMovedGuest(state);
    if (turn.ranUpdateCommand === true) return !hasUpdateCommandChangedNothing(turn.machine, state);
    return !hasTurnFailed(turn) && turn.left.length === 0;
  });
}

function hasMovedGuest({ guests, haActions }: RunState): boolean {
  return haActions.length > 0 || guests.some(({ end }) => end !== 'stayed');
}

/** A rollback loses data and a failed verification is fresh damage, so both are news even on a machine with an open problem. */
function hasBrokenMachine({ steps, droppedSteps, hooks, unhealthy = [] }: RunState): boolean {
  const isRolledBack = [...steps.values()].some(({ step }) => isStepOfKind(step, 'roll-back'));
  const runHooks = hooks.flatMap(({ hook, subject }) => (subject.kind === 'run' ? formatHookRecordTitle(hook) : []));
  return isRolledBack || unhealthy.some(({ subject }) => !runHooks.includes(subject)) || droppedSteps.some(showsDamage);
}

/** A guest that has ignored its shutdown runs as it did before. */
function showsDamage(failed: StepState): boolean {
  if (failed.step.kind === 'guests:restart') return 'wentDown' in failed;
  const kinds: readonly StepKind[] = ['guests:prove', 'machines:prove', 'machines:restart'];
  return kinds.includes(failed.step.kind);
}

/** A receiver that was notified of a reboot also needs the result, which says that the node is back. */
function hasRebootedNode({ nodesDone }: RunState): boolean {
  return nodesDone.some(({ stage, rebooted }) => stage === undefined && rebooted);
}

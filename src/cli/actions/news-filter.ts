/** Holds back the messages of scheduled work that would only repeat what the receivers know, and reports changes of open problems. */
import { hasTurnFailed } from '../../engine/journal/outcome.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { omitExpectedWork } from '../../engine/journal/unpatched-machines.ts';
import { hasUpdateCommandChangedNothing } from '../../engine/machines/remaining-work.ts';
import { isStepOfKind } from '../../engine/machines/turn-progress.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { computePlanDigest } from '../../model/plan/plan-facts.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import { findMachineRecord, type MachineRecord } from '../../model/records/machine-record.ts';
import { listOpenProblems } from '../../model/records/open-problems.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { defaultScheduleName, getScheduleName } from '../../model/run/run-schedule.ts';
import { addEndedAlerts, buildAlertNotifications } from '../../notifications/alert-messages.ts';
import type { Alert, AlertChanges, AlertObservation } from '../../notifications/alerts.ts';
import type { UpcomingRun } from '../../notifications/upcoming-run-message.ts';
import type { Clock } from '../../ports/clock.ts';
import type { AlarmLog } from './alarm-log.ts';

type Messages = Promise<readonly NotificationMessage[]>;

/** Each method returns the messages to send, and counts them as sent. */
export interface NewsFilter {
  filterNotice(message: NotificationMessage, run: UpcomingRun): Messages;
  filterStart(message: NotificationMessage, plan: Plan): Messages;
  /** @param keys - They identify the reasons why the timer has started no run. */
  filterRefusal(message: NotificationMessage, source: 'start' | 'pause', keys: readonly string[]): Messages;
  /** @param delivery - A result may be `sent` already, or be `due` even without news because somebody is waiting for it. */
  filterResult(message: NotificationMessage, left: readonly string[], state: RunState, delivery: 'sent' | 'due' | 'if-news'): Messages;
  listProblemMessages(origin: Pick<NotificationMessage, 'cluster' | 'host'>): Messages;
}

/** A schedule that runs weekly or less often is announced every time. */
const frequentWithinMs = 6 * 86_400_000;

/** @param schedules - The names of all schedules, if the configuration has named ones. */
export function createNewsFilter(alarms: AlarmLog, clock: Clock, schedules: readonly string[]): NewsFilter {
  const existing = schedules.length === 0 ? [defaultScheduleName] : schedules;
  let isStartReported = false;
  const compare = ({ current, covers }: AlertObservation): Promise<AlertChanges> =>
    alarms.claimAlerts(
      { current, covers: (alert) => covers(alert) || (alert.schedule !== undefined && !existing.includes(alert.schedule)) },
      clock,
    );
  const describe = (origin: Pick<NotificationMessage, 'cluster' | 'host'>, { begun, ended, reminders }: AlertChanges) =>
    buildAlertNotifications(origin, clock.now(), { begun: begun.filter(isOfMachine), ended: ended.filter(isOfMachine), reminders });
  const filter = async (message: NotificationMessage, source: Alert['source'], keys: readonly string[], isDue = false): Messages => {
    const { schedule = defaultScheduleName } = message;
    const covers = (alert: Alert): boolean => source !== 'pause' && alert.source === source && alert.schedule === schedule;
    const changes = await compare({ current: toAlerts(message, source, keys), covers });
    return [...(isDue || changes.begun.some((alert) => alert.source === source) ? [message] : []), ...describe(message, changes)];
  };
  return {
    filterRefusal: filter,
    listProblemMessages: async (origin) => describe(origin, await compare({ current: [], covers: () => false })),
    filterStart: async (message, plan) => {
      isStartReported = !isRoutinePlan(plan, await alarms.readRecords());
      return isStartReported ? [message] : [];
    },
    filterNotice: async (message, { plan, findings, startsMs, earlier }) => {
      if (isEmptyPlan(plan))
        return filter(
          message,
          'notice',
          message.facts.map(({ name, value }) => omitCounts(`${name}: ${value}`)),
        );
      if (findings.some(isBlockingFinding)) return filter(message, 'notice', listBlockerKeys(findings));
      if (message.code === 'approval') return filter(message, 'notice', [computePlanDigest(plan)]);
      const isFrequent = earlier.some(
        (run) => run.trigger === 'timer' && getScheduleName(run) === getScheduleName(plan) && startsMs - run.beganAtMs < frequentWithinMs,
      );
      return filter(message, 'notice', [], !isFrequent || message.severity !== 'info' || !isRoutinePlan(plan, await alarms.readRecords()));
    },
    filterResult: async (message, left, state, delivery) => {
      const records = await alarms.readRecords();
      const current = state.trigger === 'timer' ? toAlerts(message, 'result', listRemarks(left, state, records)) : [];
      const changes = await compare({ current, covers: (alert) => isSettledByRun(alert, state) });
      const isShown = ({ run, source }: Alert): boolean => source === 'result' || (run === state.run && message.severity !== 'info');
      const others = { ...changes, begun: changes.begun.filter((alert) => !isShown(alert)) };
      if (delivery === 'sent') return describe(message, others);
      const shown = changes.begun.filter(isShown);
      const hasNewError = hasBrokenMachine(state) || shown.some((alert) => isOfMachine(alert) && alert.alarm.severity === 'error');
      if (
        delivery === 'if-news' &&
        !hasNewError &&
        shown.length === 0 &&
        !isStartReported &&
        !hasChangedMachine(state) &&
        changes.ended.every(isOfMachine)
      )
        return describe(message, others);
      // A known problem is still listed, but alarms nobody again.
      const severity = hasNewError ? message.severity : shown.length > 0 ? 'warning' : 'info';
      return [addEndedAlerts({ ...message, severity }, changes.ended), ...describe(message, { ...others, ended: [] })];
    },
  };
}

export function listBlockerKeys(findings: readonly Finding[]): readonly string[] {
  return findings.filter(isBlockingFinding).map(({ check, subject }) => `${check}/${subject}`);
}

function isOfMachine({ source }: Alert): boolean {
  return source === 'machine';
}

function toAlerts(message: NotificationMessage, source: Alert['source'], keys: readonly string[]): readonly Alert[] {
  const { schedule = defaultScheduleName, run, outcome, facts, atMs, kind, severity } = message;
  const hasReminder = source === 'start' || source === 'pause';
  return keys.map((key) => ({
    source,
    // A pause belongs to its run, which may have no schedule.
    ...(source === 'pause' ? omitUndefined({ run }) : { schedule }),
    subject: source === 'pause' || message.schedule === undefined ? 'the scheduled run' : `schedule ${schedule}`,
    key,
    label: hasReminder ? outcome : '',
    detail: hasReminder
      ? facts
          .slice(0, 3)
          .map(({ name, value }) => `${name}: ${value}`)
          .join('; ')
      : '',
    sinceMs: atMs,
    alarm: { kind, severity },
  }));
}

/** Returns true for the alerts that the end of this run re-evaluates. A run of everything makes up for the start of any schedule. */
function isSettledByRun({ source, schedule, run }: Alert, state: RunState): boolean {
  if (source === 'pause') return run === state.run || state.trigger === 'timer';
  const { trigger, only, targets, stages, manualNode, rollback, rebootOnly, plan, refused } = state;
  if (refused !== undefined) return false;
  const isOwn = schedule === getScheduleName(state) && (trigger === 'timer' || state.schedule !== undefined);
  if (source === 'result') return isOwn && trigger === 'timer';
  if (source === 'notice') return isOwn && plan !== undefined && !isEmptyPlan(plan);
  return isOwn || (only.length === 0 && (state.schedule ?? targets ?? stages ?? manualNode ?? rollback ?? rebootOnly) === undefined);
}

/** Lists the warnings and the remaining work of a run, apart from what an open problem already stands for. */
function listRemarks(left: readonly string[], state: RunState, records: readonly MachineRecord[]): readonly string[] {
  const known = listOpenProblems(records).filter(({ run, kind }) => run === state.run || kind === 'damage' || kind === 'repository');
  return [...omitExpectedWork(left, state), ...state.warnings.map(({ subject, headline }) => `${subject}: ${headline}`)]
    .filter((text) => !known.some(({ machine }) => text.startsWith(`${machine}: `)))
    .map(omitCounts);
}

/** A count or an age changes from night to night without making a remark new. The digits within a name, such as pve2, do count. */
function omitCounts(text: string): string {
  return text.replaceAll(/(?<![\w.:+~-])\d+(\.\d+)? (%|[a-zA-Z]+)/g, '#');
}

/** Returns true if a plan only asks `update` commands for a new version, and tries again what is known to fail. */
function isRoutinePlan({ nodePlans, machines = [] }: Plan, records: readonly MachineRecord[]): boolean {
  return (
    nodePlans.length === 0 &&
    machines.every(({ node, steps, set }) => {
      const record = findMachineRecord(records, node);
      const isRetry =
        record?.lastTurn?.result !== 'rolled-back' &&
        listOpenProblems(record === undefined ? [] : [record]).some(({ kind }) => kind === 'failure' || kind === 'unpatched');
      const has = (kind: string): boolean => steps.some((step) => isStepOfKind(step, kind));
      return isRetry || (has('update-app') && !has('restart') && (set?.changes.length ?? 0) === 0);
    })
  );
}

function hasChangedMachine(state: RunState): boolean {
  return state.nodesDone.some((turn) => {
    if (turn.packages + (turn.restartedCephDaemons ?? 0) > 0 || turn.rebooted || turn.stage === undefined) return true;
    if (turn.ranUpdateCommand === true) return !hasUpdateCommandChangedNothing(turn.node, state);
    return !hasTurnFailed(turn) && turn.left.length === 0;
  });
}

/** A rollback loses data and a failed verification is fresh damage, so both are news even on a machine with an open problem. */
function hasBrokenMachine({ steps, droppedSteps, unhealthy = [] }: RunState): boolean {
  const isRolledBack = [...steps.values()].some(({ step }) => isStepOfKind(step, 'roll-back'));
  return isRolledBack || unhealthy.length > 0 || droppedSteps.some(({ step }) => /^(guests|machines):(prove|restart)$/.test(step.kind));
}

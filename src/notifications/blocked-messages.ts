/** Builds the notifications that a run could not start, or that a paused run holds up later ones. */
import { isBlockingFinding, type Finding } from '../model/run/finding.ts';
import type { NotificationFact, NotificationMessage } from '../model/notifications/message.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import {
  type MissedStart,
  describeHoldingRun,
  formatScheduleNames,
  getHoldUpAdvice,
  isScheduleHeldUp,
  type HoldingRun,
} from '../model/schedules/schedule-status.ts';
import {
  addNotificationFact,
  getNotificationRunFields,
  toNotificationFacts,
  summarizeTemporaryChangeNotificationFacts,
  type NameValuePair,
} from './message-facts.ts';
import { getDrainStatus } from '../report/status/drain-status.ts';
import { buildDrainReminderNotification } from './drain-messages.ts';
import type { ReminderOccasion } from './run-listener.ts';
import { formatScheduleOption } from '../model/schedules/run-schedule.ts';
import { toAdviceSteps } from '../model/text/advice-steps.ts';
import { cmd, joinText, rich, type RichText } from '../model/text/rich-text.ts';
import { addParagraphs, buildParagraph } from './plain/sentences.ts';
import { describeBlockers, describeLastingPause } from './plain/pause.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';

/**
 * Builds the notification for a run that was not allowed to start.
 *
 * @param cause - The findings that block the run, or a description of the run that holds the cluster lock.
 */
export function buildRunBlockedNotification(
  origin: Pick<NotificationMessage, 'cluster' | 'host' | 'schedule'>,
  atMs: number,
  cause: readonly Finding[] | string,
): NotificationMessage {
  const base = { ...origin, atMs, kind: 'blocked' as const };
  if (typeof cause === 'string')
    return {
      ...base,
      severity: 'warning',
      outcome: 'not started: another run is in progress',
      text: '',
      code: '5',
      plain: [buildParagraph('important', 'Patching did not start, because another run is in progress', [`the lock is held by ${cause}`])],
      facts: toNotificationFacts(['held by', cause]),
    };
  const blockers = cause.filter(isBlockingFinding);
  return {
    ...base,
    severity: 'error',
    outcome: `not started: ${blockers[0]?.headline ?? ''}${blockers.length < 2 ? '' : `, and ${blockers.length - 1} more`}`,
    text: rich`Nothing was changed. To see all problems, run: ${origin.schedule === undefined ? cmd`proxroll check` : cmd`proxroll check --schedule ${origin.schedule}`}`,
    code: blockers[0]?.check ?? '3',
    facts: blockers.slice(0, 12).flatMap(toBlockerFacts),
    plain: [...describeBlockers('Patching did not start', blockers, origin.schedule), buildParagraph('success', 'Nothing was changed')],
  };
}

function toBlockerFacts({ subject, headline, evidence, advice }: Finding): readonly NotificationFact[] {
  const join = (...parts: readonly RichText[]): RichText =>
    joinText(
      parts.filter((part) => part !== ''),
      '; ',
    );
  const steps = [{ text: String(join(headline, evidence)) }, ...toAdviceSteps(advice)];
  return toNotificationFacts([subject, join(headline, evidence, advice)]).map((fact) => ({ ...fact, steps }));
}

export function buildMissedStartNotification(
  origin: Pick<NotificationMessage, 'cluster' | 'host'>,
  atMs: number,
  { schedule, dueAtMs, finding, isOutage }: MissedStart,
): NotificationMessage {
  return {
    ...origin,
    schedule,
    atMs,
    kind: 'blocked',
    severity: 'warning',
    outcome: `not started: ${finding.headline}`,
    text: `Schedule ${schedule} was due on ${formatDateTime(dueAtMs)}.`,
    code: finding.check,
    plain: [
      buildParagraph(
        'important',
        `Patching did not start on ${formatDateTime(dueAtMs)}`,
        [finding.headline, isOutage === true ? 'that is over: proxroll runs again, and its configuration is valid' : ''],
        finding.advice,
      ),
    ],
    facts: toNotificationFacts(['next', finding.advice]),
  };
}

function listCatchUpFacts(schedules: readonly string[]): readonly NameValuePair[] {
  return schedules.map((name) => [
    `if ${name} has missed its start`,
    rich`run it afterwards: ${cmd`proxroll run${formatScheduleOption(name)}`}`,
  ]);
}

function describeHeldUpSchedules(names: readonly string[]): readonly Paragraph[] {
  if (names.length === 0) return [];
  const headline = `Until this run ends, ${formatScheduleNames(names)} cannot start`;
  return [buildParagraph('important', headline, [], rich`to end it now, run: ${cmd`proxroll cancel`}`)];
}

/** Adds to the notification about a pause which schedules cannot start until that run has ended. */
export function addHeldUpSchedules(
  message: NotificationMessage,
  run: HoldingRun | undefined,
  schedules: readonly string[],
): NotificationMessage {
  const names = run === undefined ? [] : schedules.filter((name) => isScheduleHeldUp(name, run));
  if (run === undefined || names.length === 0) return message;
  return addNotificationFact(addParagraphs(message, ...describeHeldUpSchedules(names)), {
    name: 'holds up',
    value: rich`${formatScheduleNames(names)}; ${getHoldUpAdvice(run)}`,
  });
}

/** Builds the notification that schedules are due, but the previous run is waiting for its next maintenance window. */
export function buildHeldUpByWindowNotification(
  state: RunState,
  run: HoldingRun,
  schedules: readonly string[],
  atMs: number,
): NotificationMessage {
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'blocked',
    severity: 'warning',
    outcome: `${formatScheduleNames(schedules)} not started: the last run waits for its window`,
    text: `No other run starts during ${describeHoldingRun(run)}, because it has stopped in the middle of its work.`,
    code: 'window.closed',
    plain: [
      buildParagraph('important', 'Patching did not start, because the last run waits for its window', [], state.paused?.advice),
      ...describeHeldUpSchedules(schedules),
    ],
    facts: toNotificationFacts(
      ['next', state.paused?.advice ?? ''],
      ['or cancel it with', cmd`proxroll cancel`],
      ...listCatchUpFacts(schedules),
    ),
  };
}

/** Builds the notification that the timer started no run because the previous one is still paused, or that a node is still drained. */
export function buildStillPausedNotification(
  state: RunState,
  atMs: number,
  occasion: ReminderOccasion = 'timer-start',
  heldUp: readonly string[] = [],
  awaitsLateNode = false,
): NotificationMessage {
  const drain = getDrainStatus(state);
  if (drain !== undefined) return buildDrainReminderNotification(state, drain, occasion, atMs);
  const { headline = 'unknown reason', evidence = '', advice = '' } = state.paused ?? {};
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'blocked',
    severity: 'error',
    outcome: `${heldUp.length === 0 ? '' : `${formatScheduleNames(heldUp)} `}not started: the last run is paused`,
    text: `It has been paused since ${formatDateTime(state.paused?.atMs ?? state.lastAtMs)}: ${headline}.`,
    code: state.paused?.code ?? '4',
    plain: [describeLastingPause(state, atMs, awaitsLateNode), ...describeHeldUpSchedules(heldUp)],
    facts: toNotificationFacts(
      ['seen', evidence],
      ['next', advice],
      ['or cancel it with', cmd`proxroll cancel`],
      ...listCatchUpFacts(heldUp),
      ...summarizeTemporaryChangeNotificationFacts(state),
    ),
  };
}

/** The journal does not know which guests the node's boot has started, so this lists none. */
export function buildNodeReturnedNotification(
  state: RunState,
  node: string,
  atMs: number,
  isContinuedByTimer = false,
): NotificationMessage {
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'paused',
    severity: 'warning',
    outcome: `${node} is back, but the run is still paused`,
    text: 'Until the run continues, it neither checks the node nor brings back the guests and shares that are still missing.',
    code: 'reboot.deadline',
    plain: [
      buildParagraph(
        isContinuedByTimer ? 'important' : 'urgent',
        `${node} is back, ${isContinuedByTimer ? 'and the timer will continue the run' : 'but the run still waits for you'}`,
        ['some guests and shares may be missing until the run continues'],
        state.paused?.advice,
      ),
    ],
    facts: toNotificationFacts(['next', state.paused?.advice ?? '']),
  };
}

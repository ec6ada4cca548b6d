/** Builds the notifications that problems have begun, are still open, or have ended. */
import type { Alarm, NotificationFact, NotificationMessage } from '../model/notifications/message.ts';
import { formatAdviceLine } from '../model/text/advice-steps.ts';
import { formatShortList, pluralize } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { formatProblemAge } from '../report/status/open-problems.ts';
import type { Alert, AlertChanges } from './news-and-reminders.ts';
import { addNotificationFact } from './message-facts.ts';
import { cmd, rich } from '../model/text/rich-text.ts';

type Origin = Pick<NotificationMessage, 'cluster' | 'host'>;

/** Chat services limit the number of fields in a message. */
const maxBriefAlerts = 10;
const maxCauseLength = 80;

export function buildAlertNotifications(
  { cluster, host }: Origin,
  atMs: number,
  { begun, ended, unwatched, reminders }: AlertChanges,
): readonly NotificationMessage[] {
  /** @param describeEnd - Is given if the message is the last about these alerts. */
  const build = (prefix: string, alerts: readonly Alert[], describeEnd?: (label: string) => string): readonly NotificationMessage[] => {
    const [first, second] = alerts;
    if (first === undefined) return [];
    const isOpen = describeEnd === undefined;
    const facts = alerts.map((alert) =>
      isOpen ? describeOpenAlert(alert, atMs) : { name: alert.subject, value: describeEnd(alert.label) },
    );
    const severity = alerts.some(({ alarm }) => alarm.severity === 'error') ? 'error' : 'warning';
    const state = prefix === 'resolved' ? `formerly "${first.label}"` : first.label;
    const outcome = `${prefix}: ${second === undefined ? `${first.subject}, ${state}` : pluralize(alerts.length, 'problem')}`;
    return [
      {
        cluster,
        host,
        atMs,
        ...(isOpen && alerts.every(({ alarm }) => alarm.kind === 'unhealthy')
          ? { kind: 'unhealthy', code: 'node-health' }
          : { kind: 'problems' }),
        severity: isOpen ? severity : 'info',
        outcome: `${outcome}${formatRemaining(alerts)}`,
        ...(second === undefined ? {} : { news: `${outcome} of ${formatSubjects(alerts)}${formatRemaining(alerts)}` }),
        text: rich`To see all open problems, run: ${cmd`proxroll status`}`,
        facts,
        ...(facts.length > maxBriefAlerts ? { brief: facts.slice(0, maxBriefAlerts) } : {}),
        followsUp: listAlarms(alerts),
      },
    ];
  };
  return [
    ...build('resolved', ended, (label) => `no longer open: ${label}`),
    ...build('no longer watched', unwatched, (label) => `${label}; it is excluded from patching, so no reminders follow`),
    ...build('new', begun),
    ...build('still open', reminders),
  ];
}

function describeOpenAlert({ subject, label, sinceMs, detail, steps = [] }: Alert, atMs: number): NotificationFact {
  const cause = `${label}, ${formatProblemAge(sinceMs, atMs)}${detail === '' ? '' : `: ${detail}`}`;
  const advice = steps.length === 0 ? '' : `; next: ${formatAdviceLine(steps)}`;
  return { name: subject, value: toSingleLine(`${cause}${advice}`), steps: [{ text: cause }, ...steps] };
}

function formatSubjects(alerts: readonly Alert[]): string {
  return formatShortList([...new Set(alerts.map(({ subject }) => subject))]);
}

/** Keeps the end of one problem from reading like an all-clear for a machine that has another. */
function formatRemaining(ended: readonly Alert[]): string {
  const [first, ...others] = new Set(
    ended.flatMap(({ subject, remaining }) => (remaining === undefined ? [] : `${subject}, ${remaining}`)),
  );
  return first === undefined ? '' : `; remaining: ${first}${others.length === 0 ? '' : `, and ${others.length} more`}`;
}

/** Builds the headline of a result from the first alert that it begins, or else from those that it ends. */
export function formatNews(begun: readonly Alert[], ended: readonly Alert[]): string | undefined {
  const first = begun.find(({ source }) => source === 'machine') ?? begun[0];
  if (first === undefined) return ended.length === 0 ? undefined : `resolved: ${formatSubjects(ended)}${formatRemaining(ended)}`;
  // The evidence and the advice are left to the body.
  const [cause = ''] = first.detail.split(/; |(?<!\b(?:vm|ct) \d+) \(/, 1);
  const more = begun.length === 1 ? '' : `, and ${begun.length - 1} more`;
  return `${`${first.subject} ${first.label}`.trim()}: ${toSingleLine(cause, maxCauseLength)}${more}`;
}

/** Lets the result of a run report the problems that it has ended, also to those who only heard of their beginning. */
export function addEndedAlerts(message: NotificationMessage, ended: readonly Alert[]): NotificationMessage {
  if (ended.length === 0) return message;
  const value = [...new Set(ended.map(({ subject, label }) => `${subject}, ${label}`))].join('; ');
  return { ...addNotificationFact(message, { name: 'resolved', value }), followsUp: [...(message.followsUp ?? []), ...listAlarms(ended)] };
}

function listAlarms(alerts: readonly Alert[]): readonly Alarm[] {
  return [...new Map(alerts.map(({ alarm }) => [`${alarm.kind}/${alarm.severity}`, alarm])).values()];
}

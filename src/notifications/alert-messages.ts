/** Builds the notifications that problems have begun, are still open, or have ended. */
import type { Alarm, NotificationFact, NotificationMessage } from '../model/notifications/message.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { findHowTo, type HowTo } from '../model/records/how-to.ts';
import { formatAdviceLine } from '../model/text/advice-steps.ts';
import { pluralize } from '../model/text/format.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { formatProblemAge } from '../report/status/open-problems.ts';
import type { Alert, AlertChanges } from './news-and-reminders.ts';
import { addNotificationFact } from './message-facts.ts';
import { cmd, rich } from '../model/text/rich-text.ts';
import {
  describeEndedAlerts,
  describeOpenAlerts,
  describeReminders,
  describeResolution,
  describeUnwatchedAlerts,
  listLeftSnapshots,
} from './plain/problems.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { describeLeftSnapshot } from '../model/copies/copy-text.ts';

type Origin = Pick<NotificationMessage, 'cluster' | 'host'>;

export function buildAlertNotifications(
  { cluster, host }: Origin,
  atMs: number,
  { begun, ended, unwatched, reminders }: AlertChanges,
): readonly NotificationMessage[] {
  /** @param describeEnd - Is given if the message is the last about these alerts. */
  const build = (
    prefix: string,
    alerts: readonly Alert[],
    plain: readonly Paragraph[],
    describeEnd?: (label: string) => string,
  ): readonly NotificationMessage[] => {
    const [first, second] = alerts;
    if (first === undefined) return [];
    const isOpen = describeEnd === undefined;
    const facts = alerts.map((alert) =>
      isOpen
        ? describeOpenAlert(alert, atMs)
        : { name: alert.subject, value: `${describeEnd(alert.label)}${formatLeftSnapshots([alert])}` },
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
        text: rich`To see all open problems, run: ${cmd`proxroll status`}`,
        facts,
        plain,
        ...omitUndefined({ howTo: isOpen ? findHowToOfAlerts(alerts) : undefined }),
        followsUp: listAlarms(alerts),
      },
    ];
  };
  return [
    ...build('resolved', ended, describeResolution(ended, atMs), (label) => `no longer open: ${label}`),
    ...build(
      'no longer watched',
      unwatched,
      describeUnwatchedAlerts(unwatched),
      (label) => `${label}; it is excluded from patching, so no reminders follow`,
    ),
    ...build('new', begun, describeOpenAlerts(begun, atMs)),
    ...build('still open', reminders, describeReminders(reminders, atMs)),
  ];
}

function findHowToOfAlerts(alerts: readonly Alert[]): HowTo | undefined {
  const hasPause = alerts.some(({ source }) => source === 'pause');
  return findHowTo(alerts.flatMap(({ problem }) => problem ?? [])) ?? (hasPause ? 'run-has-paused' : undefined);
}

function describeOpenAlert({ subject, label, sinceMs, detail, steps = [] }: Alert, atMs: number): NotificationFact {
  const cause = `${label}, ${formatProblemAge(sinceMs, atMs)}${detail === '' ? '' : `: ${detail}`}`;
  const advice = steps.length === 0 ? '' : `; next: ${formatAdviceLine(steps)}`;
  return { name: subject, value: toSingleLine(`${cause}${advice}`), steps: [{ text: cause }, ...steps] };
}

/** Keeps the end of one problem from reading like an all-clear for a machine that has another. */
function formatRemaining(ended: readonly Alert[]): string {
  const [first, ...others] = new Set(
    ended.flatMap(({ subject, remaining }) => (remaining === undefined ? [] : `${subject}, ${remaining}`)),
  );
  return first === undefined ? '' : `; remaining: ${first}${others.length === 0 ? '' : `, and ${others.length} more`}`;
}

/** Lets the result of a run report the problems that it has ended, also to those who only heard of their beginning. */
export function addEndedAlerts(message: NotificationMessage, ended: readonly Alert[]): NotificationMessage {
  if (ended.length === 0) return message;
  const value = [...new Set(ended.map(({ subject, label }) => `${subject}, ${label}`))].join('; ');
  return {
    ...addNotificationFact(message, { name: 'resolved', value: `${value}${formatLeftSnapshots(ended)}` }),
    ...(message.plain && { plain: [...describeEndedAlerts(ended), ...message.plain] }),
    followsUp: [...(message.followsUp ?? []), ...listAlarms(ended)],
  };
}

function formatLeftSnapshots(ended: readonly Alert[]): string {
  return listLeftSnapshots(ended)
    .map((left) => `. ${describeLeftSnapshot(left)}`)
    .join('');
}

function listAlarms(alerts: readonly Alert[]): readonly Alarm[] {
  return [...new Map(alerts.map(({ alarm }) => [`${alarm.kind}/${alarm.severity}`, alarm])).values()];
}

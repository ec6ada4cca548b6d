/**
 * Decides what is news. An alert is a condition that the receivers have been told about. It is reported when it begins, in one weekly
 * reminder for all, and when it ends.
 */
import { z } from 'zod';
import { notificationKinds, notificationSeverities } from '../model/notifications/message.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { isWorsening, type MachineRecord } from '../model/records/machine-record.ts';
import { listOpenProblems, problemLabels } from '../model/records/open-problems.ts';

const alertSchema = z.object({
  /**
   * - `machine`: an open problem in a machine's record.
   * - `start`: the timer cannot start a schedule.
   * - `pause`: a paused run holds up the timer.
   * - `result`, `notice`: a remark in such a message. It is only kept from repeating, and has no reminder and no end.
   */
  source: z.enum(['machine', 'start', 'pause', 'result', 'notice']),
  schedule: z.string().optional(),
  run: z.string().optional(),
  subject: z.string(),
  /** It identifies the alert within its source and schedule, and stays the same while its texts change. */
  key: z.string(),
  label: z.string(),
  detail: z.string(),
  sinceMs: z.number(),
  /** A receiver that accepts such a message also gets the reminders and the end. */
  alarm: z.object({ kind: z.enum(notificationKinds), severity: z.enum(notificationSeverities) }),
});

export const alertStateSchema = z.object({ alerts: z.array(alertSchema).readonly(), remindedAtMs: z.number().optional() });

export type Alert = Readonly<z.infer<typeof alertSchema>>;
export type AlertState = Readonly<z.infer<typeof alertStateSchema>>;

export interface AlertObservation {
  readonly current: readonly Alert[];
  /** Selects the earlier alerts that would be among the current ones if they still held. */
  readonly covers: (alert: Alert) => boolean;
}

export interface AlertChanges {
  readonly begun: readonly Alert[];
  readonly ended: readonly Alert[];
  /** Everything that is open, if the weekly reminder is due. */
  readonly reminders: readonly Alert[];
}

/** It is an hour short of a week, because runs and refreshes do not end at the same minute each day. */
const reminderIntervalMs = 167 * 3_600_000;

export function compareAlerts(
  before: AlertState,
  { current, covers }: AlertObservation,
  nowMs: number,
): AlertChanges & { readonly state: AlertState } {
  const known = new Map(before.alerts.map((alert) => [getAlertId(alert), alert]));
  const seen = new Map(current.map((alert) => [getAlertId(alert), alert]));
  const unseen = before.alerts.filter((alert) => !seen.has(getAlertId(alert)));
  const begun = [...seen].flatMap(([id, alert]) => (known.has(id) ? [] : alert));
  const alerts = [
    ...unseen.filter((alert) => !covers(alert)),
    ...[...seen].map(([id, alert]) => ({ ...alert, sinceMs: known.get(id)?.sinceMs ?? alert.sinceMs })),
  ];
  const lasting = alerts.filter(isLasting);
  const lastMs = lasting.some((alert) => known.has(getAlertId(alert))) ? (before.remindedAtMs ?? nowMs) : nowMs;
  // A reminder far in the future comes from a wrong clock, and must not suppress the next one.
  const isDue = Math.abs(nowMs - lastMs) >= reminderIntervalMs;
  // A problem that has only turned into another one is not resolved.
  const isReplaced = ({ source, subject }: Alert): boolean =>
    (source === 'machine' ? begun : current).some((other) => other.source === source && other.subject === subject);
  return {
    begun,
    ended: unseen.filter((alert) => covers(alert) && isLasting(alert) && !isReplaced(alert)),
    reminders: isDue ? lasting : [],
    state: lasting.length === 0 ? { alerts } : { alerts, remindedAtMs: isDue ? nowMs : lastMs },
  };
}

function getAlertId({ source, schedule = '', key }: Alert): string {
  return `${source}/${schedule}/${key}`;
}

function isLasting({ source }: Alert): boolean {
  return source !== 'result' && source !== 'notice';
}

/** The possible damage of a failed upgrade becomes an alert of its own only once somebody has seen it. */
export function listMachineAlerts(records: readonly MachineRecord[]): readonly Alert[] {
  return listOpenProblems(records)
    .filter(({ isUnconfirmed }) => isUnconfirmed !== true)
    .map(({ machine, vmid, kind, summary, evidence, remedy, sinceMs, run }): Alert => ({
      source: 'machine',
      ...omitUndefined({ run }),
      subject: machine,
      key: `${vmid ?? machine}/${kind}`,
      label: problemLabels[kind],
      detail: [
        summary,
        ...(evidence === undefined || summary.includes(evidence) ? [] : [`now: ${evidence}`]),
        ...(remedy === undefined ? [] : [`next: ${remedy}`]),
      ].join('; '),
      sinceMs,
      alarm: {
        kind: isWorsening(kind) ? 'unhealthy' : 'finished',
        severity: kind === 'damage' || kind === 'worse' || kind === 'failure' ? 'error' : 'warning',
      },
    }));
}

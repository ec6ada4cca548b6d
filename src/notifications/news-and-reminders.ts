/**
 * Decides what is news. An alert is a condition that the receivers have been told about. It is reported when it begins, in one weekly
 * reminder for all, and when it ends.
 */
import { z } from 'zod';
import { notificationKinds, notificationSeverities } from '../model/notifications/message.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { isWorsening, type ProblemKind } from '../model/records/machine-record.ts';
import { getProblemLabel, type MachineProblem } from '../model/records/open-problems.ts';
import type { AdviceStep } from '../model/text/advice-steps.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import type { LeftSnapshot } from '../model/copies/copy-text.ts';
import type { MachineRef } from '../model/guests/guest-identities.ts';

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
  /** Only the alert of a guest has these two. */
  vmid: z.number().optional(),
  name: z.string().optional(),
  /** It identifies the alert within its source and schedule, and stays the same while its texts change. */
  key: z.string(),
  label: z.string(),
  detail: z.string(),
  sinceMs: z.number(),
  /** True once the receivers know that the machine is excluded from patching. */
  isUnwatched: z.literal(true).optional(),
  /** True if nothing has failed, but a person has taken the update back. */
  isTakenBack: z.literal(true).optional(),
  /** True if its end has been seen but not reported yet. If it returns meanwhile, that is news. */
  hasEnded: z.literal(true).optional(),
  /** A receiver that accepts such a message also gets the reminders and the end. */
  alarm: z.object({ kind: z.enum(notificationKinds), severity: z.enum(notificationSeverities) }),
});

export const alertStateSchema = z.object({ alerts: z.array(alertSchema).readonly(), remindedAtMs: z.number().optional() });

/** The advice is never read from the stored state, because it may be out of date. */
export type Alert = Readonly<z.infer<typeof alertSchema>> & {
  readonly steps?: readonly AdviceStep[];
  readonly problem?: MachineProblem;
  /** What people read about an alert that is not a machine's. */
  readonly plain?: readonly Paragraph[] | undefined;
  /** True if its beginning is no news, because it only follows from another alert. */
  readonly isConsequence?: true;
  /** If this alert has ended, the label of the most serious problem that its machine still has. */
  readonly remaining?: string;
  readonly remainingProblem?: MachineProblem;
  /** If this alert has ended, the reason why runs now leave its machine out. */
  readonly whyLeftOut?: string | undefined;
  /** If this alert has ended, the snapshot that its guest keeps nevertheless. */
  readonly leftSnapshot?: LeftSnapshot;
};
export type AlertState = Readonly<z.infer<typeof alertStateSchema>>;

export function getAlertMachine({ subject, vmid, name }: Alert): MachineRef {
  return { machine: subject, vmid, name };
}

export interface AlertObservation {
  readonly current: readonly Alert[];
  /** Selects the earlier alerts that would be among the current ones if they still held. */
  readonly covers: (alert: Alert) => boolean;
  /** Leaves the ended problems of machines to the next observation. */
  readonly defersEnds?: boolean;
  /** Allows the weekly reminder, and says whether the machines have just been inspected. */
  readonly reminder?: 'reviewed' | 'unreviewed';
}

export interface AlertChanges {
  readonly begun: readonly Alert[];
  readonly ended: readonly Alert[];
  /** The problems of machines that have been excluded from patching since the last message. */
  readonly unwatched: readonly Alert[];
  /** Everything that is open, if the weekly reminder is due. */
  readonly reminders: readonly Alert[];
}

/** It is an hour short of a week, because runs and refreshes do not end at the same minute each day. */
const reminderIntervalMs = 167 * 3_600_000;
/** A reminder waits this long for the daily refresh, which may find a machine repaired. */
const reviewWaitMs = 25 * 3_600_000;

export function compareAlerts(
  before: AlertState,
  { current, covers, reminder, defersEnds }: AlertObservation,
  nowMs: number,
): AlertChanges & { readonly state: AlertState } {
  // A dismissed problem is forgotten without a word, so it is news again when its dismissal ends or no longer covers it.
  const dismissed = new Set(current.flatMap((alert) => (alert.problem?.dismissal === undefined ? [] : getAlertId(alert))));
  const known = new Map(before.alerts.filter(({ hasEnded }) => hasEnded !== true).map((alert) => [getAlertId(alert), alert]));
  const seen = new Map(current.filter((alert) => !dismissed.has(getAlertId(alert))).map((alert) => [getAlertId(alert), alert]));
  const unseen = before.alerts.filter((alert) => !seen.has(getAlertId(alert)) && !dismissed.has(getAlertId(alert)));
  const begun = [...seen].flatMap(([id, alert]) => (known.has(id) || !isWatched(alert) ? [] : alert));
  const alerts = [
    ...unseen
      .filter((alert) => !covers(alert))
      .map((alert): Alert => (defersEnds === true && alert.source === 'machine' ? { ...alert, hasEnded: true } : alert)),
    ...[...seen].map(([id, alert]) => ({ ...alert, sinceMs: known.get(id)?.sinceMs ?? alert.sinceMs })),
  ];
  const lasting = alerts.filter(isLasting).filter(isWatched);
  const waitMs = reminder === 'unreviewed' && lasting.some(({ source }) => source === 'machine') ? reviewWaitMs : 0;
  const lastMs = lasting.some((alert) => known.has(getAlertId(alert))) ? (before.remindedAtMs ?? nowMs) : nowMs;
  // A reminder far in the future comes from a wrong clock, and must not suppress the next one.
  const isWeekOld = (atMs: number): boolean => Math.abs(nowMs - atMs) >= reminderIntervalMs + waitMs;
  // The problem that began this week may have ended, and left only younger ones.
  const isDue = reminder !== undefined && isWeekOld(lastMs) && lasting.some(({ sinceMs }) => isWeekOld(sinceMs));
  // A problem that has only turned into another one is not resolved.
  const isReplaced = ({ source, subject }: Alert): boolean =>
    (source === 'machine' ? begun : current).some((other) => other.source === source && other.subject === subject);
  const findRemaining = ({ subject }: Alert): Alert | undefined =>
    [...lasting, ...current.filter(isWatched)].find((other) => other.source === 'machine' && other.subject === subject);
  const excluded = new Set(current.flatMap((alert) => (isWatched(alert) ? [] : alert.subject)));
  return {
    begun: begun.filter((alert) => alert.isConsequence !== true && !repeatsRepositoryAlert(alert, [...seen.values()], known)),
    ended: unseen
      .filter((alert) => covers(alert) && isLasting(alert) && isWatched(alert) && !isReplaced(alert) && !excluded.has(alert.subject))
      .map((alert) => ({
        ...alert,
        ...omitUndefined({ remaining: findRemaining(alert)?.label, remainingProblem: findRemaining(alert)?.problem }),
      })),
    unwatched: [...seen].flatMap(([id, alert]) => (isWatched(alert) || known.get(id)?.isUnwatched === true ? [] : alert)),
    reminders: isDue ? lasting : [],
    state: lasting.length === 0 ? { alerts } : { alerts, remindedAtMs: isDue ? nowMs : lastMs },
  };
}

/** A broken repository and the run that it has stopped are one cause. Whichever is seen first has the message, and in a tie the run. */
function repeatsRepositoryAlert({ problem }: Alert, open: readonly Alert[], known: ReadonlyMap<string, Alert>): boolean {
  const twin = open.find(
    ({ problem: other }) => other !== problem && other?.machine === problem?.machine && other?.summary === problem?.summary,
  );
  return twin !== undefined && (problem?.kind === 'repository' || (twin.problem?.kind === 'repository' && known.has(getAlertId(twin))));
}

function getAlertId({ source, schedule = '', key }: Alert): string {
  return `${source}/${schedule}/${key}`;
}

function isWatched({ isUnwatched }: Alert): boolean {
  return isUnwatched !== true;
}

function isLasting({ source }: Alert): boolean {
  return source !== 'result' && source !== 'notice';
}

/** The possible damage of a failed upgrade becomes an alert of its own only once somebody has seen it. */
export function listMachineAlerts(problems: readonly MachineProblem[]): readonly Alert[] {
  return problems
    .filter(({ isUnconfirmed }) => isUnconfirmed !== true)
    .map(
      (
        { machine, vmid, name, kind, summary, evidence, steps, sinceMs, run, isUnwatched, faultyPool, facts = {} },
        index,
        confirmed,
      ): Alert => ({
        source: 'machine',
        ...omitUndefined({ vmid, name, run, isUnwatched, isTakenBack: facts.isTakenBack, problem: confirmed[index] }),
        ...(followsFailedUpgrade(machine, kind, problems) || (kind === 'unpatched' && isKnownPoolFault(faultyPool, run, problems))
          ? { isConsequence: true }
          : {}),
        subject: machine,
        key: `${vmid ?? machine}/${kind}`,
        label: getProblemLabel({ kind, facts }),
        detail: [summary, ...(evidence === undefined || summary.includes(evidence) ? [] : [`now: ${evidence}`])].join('; '),
        steps,
        sinceMs,
        alarm: {
          kind: isWorsening(kind) ? 'unhealthy' : 'finished',
          severity: kind === 'damage' || kind === 'worse' || kind === 'failure' ? 'error' : 'warning',
        },
      }),
    );
}

/** A failed package script leaves dpkg unfinished, and later runs skip the machine for that. A service that is down is still news. */
function followsFailedUpgrade(machine: string, kind: ProblemKind, problems: readonly MachineProblem[]): boolean {
  const [failure, damage] = ['failure', 'damage'].map((wanted) => problems.find((one) => one.machine === machine && one.kind === wanted));
  if (failure === undefined || damage === undefined || failure.run !== damage.run) return false;
  return kind === 'unpatched' || (kind === 'damage' && damage.isOnlyHalfInstalled === true);
}

/** A full pool is reported once, although each later run skips all guests on it. */
function isKnownPoolFault(pool: string | undefined, run: string | undefined, problems: readonly MachineProblem[]): boolean {
  return pool !== undefined && problems.some((other) => other.faultyPool === pool && other.run !== run);
}

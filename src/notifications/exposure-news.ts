/**
 * Decides which exposures are news: an overdue one at first, weekly and at its end, and a choice at first and monthly. If another problem
 * explains an exposure, the weekly reminder of that problem stands in. If no such reminder goes out, the exposure gets its own after all.
 */
import { z } from 'zod';
import { isSameMachine, type ExposureCause, type ExposureVerdict } from '../model/inventory/exposure-verdict.ts';
import type { Dismissal } from '../model/records/dismissal.ts';

export const reportedExposureSchema = z.object({
  key: z.string(),
  machine: z.string(),
  vmid: z.number().optional(),
  name: z.string().optional(),
  /** True if no other problem explains it, although one may explain a further exposure of the machine. */
  hasOwnCause: z.boolean().optional(),
  /** The last time at which it had its level. A fix that appears later is another exposure. */
  seenAtMs: z.number(),
  /** The time of the last message that named it, or else of its first sighting. */
  atMs: z.number(),
  /** `explained`: only the messages of another problem have stood for it. */
  state: z.enum(['waiting', 'explained', 'reported']),
});
export type ReportedExposure = Readonly<z.infer<typeof reportedExposureSchema>>;

export interface ExposureGroup {
  readonly verdicts: readonly ExposureVerdict[];
  readonly isReminder: boolean;
}

export interface ExposureNews {
  /** Each group has one cause, and makes one message. */
  readonly groups: readonly ExposureGroup[];
  readonly ended: readonly ReportedExposure[];
  readonly reported: readonly ReportedExposure[];
}

const dayMs = 86_400_000;
/** The daily refresh does not end at the same time each day. */
const toleranceMs = 2 * 3_600_000;
/** The owner has just set a hold, and a run has just warned of a waiting restart. */
const daysBeforeFirstMessage: Partial<Record<ExposureCause, number>> = {
  'cluster-hold': 3,
  'schedule-hold': 3,
  'machine-hold': 3,
  rejected: 3,
  'manual-restart': 30,
};

/** An overdue machine is no news again when its cause changes. */
function getKey({ machine, vmid, level, cause }: ExposureVerdict): string {
  return `${level === 'overdue' ? level : cause}/${vmid ?? machine}`;
}

function isOverdue({ key }: ReportedExposure): boolean {
  return key.startsWith('overdue/');
}

/** Whatever a dismissal does not cover is news, even if it appears before the next check has seen the dismissal. */
export function forgetDismissed(before: readonly ReportedExposure[], dismissals: readonly Dismissal[]): readonly ReportedExposure[] {
  return before.filter((entry) => !dismissals.some((one) => isSameMachine(one, entry) && one.note.atMs > entry.seenAtMs));
}

export function compareExposures(
  before: readonly ReportedExposure[],
  verdicts: readonly ExposureVerdict[],
  isExplained: (verdict: ExposureVerdict) => boolean,
  nowMs: number,
): ExposureNews {
  const known = new Map(before.map((entry) => [entry.key, entry]));
  const open = new Map<string, ReportedExposure & { readonly verdict: ExposureVerdict }>();
  for (const verdict of verdicts.filter(({ level, dismissal }) => (level === 'overdue' || level === 'choice') && dismissal === undefined)) {
    const { machine, vmid, name } = verdict;
    const key = getKey(verdict);
    const { atMs = nowMs, state = isExplained(verdict) ? 'explained' : 'waiting' } = known.get(key) ?? {};
    // No other problem's message has said that the timer is off.
    const isNews = state === 'explained' && verdict.cause === 'timer-off';
    const entry = { key, machine, vmid, name, hasOwnCause: !isExplained(verdict), seenAtMs: nowMs, atMs, verdict };
    if (!open.has(key)) open.set(key, { ...entry, state: isNews ? 'waiting' : state });
  }
  const isDue = ({ state, atMs }: ReportedExposure, verdict: ExposureVerdict): boolean => {
    const intervalDays = verdict.level === 'choice' ? 30 : isExplained(verdict) ? 9 : 7;
    const days = state === 'waiting' ? (daysBeforeFirstMessage[verdict.cause] ?? 0) : intervalDays;
    // A time far in the future comes from a wrong clock, and must not suppress the next message.
    return Math.abs(nowMs - atMs) >= days * dayMs - toleranceMs;
  };
  const entries = [...open.values()];
  const causes = new Set(entries.flatMap((entry) => (isDue(entry, entry.verdict) ? entry.verdict.cause : [])));
  const named = entries.filter((entry) => isDue(entry, entry.verdict) || (causes.has(entry.verdict.cause) && !isExplained(entry.verdict)));
  // A fix that is only excused, for example by a new hold, or that now waits for a restart, is still missing.
  const dismissed = new Set(verdicts.flatMap((verdict) => (verdict.dismissal === undefined ? [] : getKey(verdict))));
  const closed = before.filter(
    (entry) => !open.has(entry.key) && !dismissed.has(entry.key) && isOverdue(entry) && entry.state === 'reported',
  );
  // An end would also read as an all-clear while a known problem keeps a newer fix away.
  const lasts = (entry: ReportedExposure): boolean =>
    verdicts.some((one) => isSameMachine(one, entry) && (one.sinceMs <= entry.seenAtMs || isExplained(one)) && !isSeparate(one));
  return {
    groups: [...causes].map((cause) => {
      const members = named.filter(({ verdict }) => verdict.cause === cause);
      return { verdicts: members.map(({ verdict }) => verdict), isReminder: members.every(({ state }) => state === 'reported') };
    }),
    ended: closed.filter((entry) => !lasts(entry)),
    reported: [
      ...entries.map((entry): ReportedExposure => {
        const { verdict: _, ...stored } = entry;
        return named.includes(entry) ? { ...stored, atMs: nowMs, state: 'reported' } : stored;
      }),
      ...closed.filter(lasts),
    ],
  };
}

/** No run ends such an exposure, and it has its own reminder. */
function isSeparate({ cause }: ExposureVerdict): boolean {
  return ['out-of-support', 'package-hold', 'rejected', 'kernel-pin', 'setting'].includes(cause);
}

/** Notes that the reminder of other problems has named these exposures. */
export function markAsReminded(
  before: readonly ReportedExposure[],
  named: readonly ExposureVerdict[],
  nowMs: number,
): readonly ReportedExposure[] {
  // A verdict may not be overdue at this moment, although its machine was at the last refresh and will be at the next.
  const keys = new Set(named.flatMap((verdict) => [getKey(verdict), getKey({ ...verdict, level: 'overdue' })]));
  return before.map((entry) => (keys.has(entry.key) && entry.hasOwnCause !== true ? { ...entry, atMs: nowMs } : entry));
}

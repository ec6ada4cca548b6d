/** Defines what the root helper reports about each schedule, and selects the schedule that a page is about. */
import { z } from 'zod';
import { omitUndefined } from '../model/omit-undefined.ts';
import { defaultScheduleName } from '../model/schedules/run-schedule.ts';
import { isScheduleSuccess, type ScheduleStatus } from '../model/schedules/schedule-status.ts';
import { describeLastResult, describeScheduleSettings, listScheduleProblems } from '../report/status/schedules.ts';
import type { MachineProblem } from '../model/records/open-problems.ts';
import { richTextSchema } from '../model/text/command-ranges.ts';

export const scheduleNameSchema = z.string().regex(/^[a-z][a-z0-9_-]{0,39}$/);

/** The digest of the plan that is approved for scheduled runs, who approved it, when and why. */
export const approvalFactsSchema = z.strictObject({
  digest: z.string(),
  by: z.string().optional(),
  atMs: z.number().optional(),
  reason: z.string().optional(),
});

export const scheduleFactsSchema = z.strictObject({
  name: scheduleNameSchema,
  settings: z.string(),
  nextRunAtMs: z.number().optional(),
  isRetry: z.literal(true).optional(),
  isOnHold: z.literal(true).optional(),
  /** When its own window opens next. This is missing if a run may start now. */
  nextWindowAtMs: z.number().optional(),
  isQueued: z.boolean(),
  lastRun: z.strictObject({ run: z.string(), result: z.string(), atMs: z.number(), isSuccess: z.boolean() }).optional(),
  lastSuccessAtMs: z.number().optional(),
  requiresApproval: z.boolean(),
  approved: approvalFactsSchema.optional(),
  problems: z.array(z.strictObject({ kind: z.string(), text: richTextSchema, advice: richTextSchema })).readonly(),
});

export type ScheduleFacts = Readonly<z.infer<typeof scheduleFactsSchema>>;

export function toScheduleFacts(
  status: ScheduleStatus,
  nowMs: number,
  open: readonly MachineProblem[],
  nextWindowAtMs?: number,
): ScheduleFacts {
  const { name, nextRunAtMs, queuedSinceMs, lastRun, lastSuccessAtMs, requiresApproval, approval } = status;
  return {
    name,
    settings: describeScheduleSettings(status),
    isQueued: queuedSinceMs !== undefined,
    requiresApproval,
    problems: listScheduleProblems(status, nowMs, open),
    ...omitUndefined({
      nextRunAtMs,
      isRetry: status.isRetry,
      isOnHold: status.isOnHold,
      nextWindowAtMs,
      lastRun: lastRun && {
        run: lastRun.run,
        result: describeLastResult(lastRun),
        atMs: lastRun.atMs,
        isSuccess: isScheduleSuccess(lastRun),
      },
      lastSuccessAtMs,
      approved: approval,
    }),
  };
}

type TimerFacts = Partial<Pick<ScheduleFacts, 'nextRunAtMs' | 'approved'>> & { readonly requiresApproval?: boolean | undefined };

/** Returns the next run and the approval that apply to a plan. The plan of all machines belongs to the default schedule, if there is one. */
export function selectTimerFacts(
  facts: (TimerFacts & { readonly schedules?: readonly ScheduleFacts[] | undefined }) | undefined,
  schedule = defaultScheduleName,
): TimerFacts {
  if (facts?.schedules !== undefined) return facts.schedules.find(({ name }) => name === schedule) ?? {};
  return schedule === defaultScheduleName ? (facts ?? {}) : {};
}

/** Returns the schedule that starts first, or `undefined` if the timer is off. */
export function findNextSchedule(schedules: readonly ScheduleFacts[] = []): ScheduleFacts | undefined {
  const firstMs = Math.min(...schedules.flatMap(({ nextRunAtMs }) => nextRunAtMs ?? []));
  return schedules.find(({ nextRunAtMs }) => nextRunAtMs === firstMs);
}

/** Describes the JSON of the state of a schedule. */
import { runOutcomes } from '../../model/run/outcome.ts';
import type {
  FailedScheduleStart,
  HoldingRun,
  LastScheduleRun,
  ScheduleStatus,
  UnpatchedMachine,
} from '../../model/schedules/schedule-status.ts';
import { approvalRecord } from './audit.ts';
import { explanationFields, findings } from './findings.ts';
import { boolean, flag, list, named, number, object, oneOf, optional, text, texts } from './json-type.ts';
import type { Postponement } from '../../model/run/pause.ts';
import type { ScheduleHold } from '../../model/holds-and-freezes/schedule-hold.ts';
import { machineTitle } from './machines.ts';

export const scheduleNameField = [optional(text), 'The named schedule whose settings the run uses.'] as const;

const unpatchedMachine = object<UnpatchedMachine>({
  subject: [machineTitle, 'The name in plans and logs.'],
  why: [text, 'Why it is not fully patched.', { as: 'reason' }],
  remedy: [optional(text), 'What would get it patched.'],
  preventsSuccess: [boolean, 'False for an ordinary cause, such as a hold or a stopped guest.'],
  isResolved: [flag, 'True if a later run or refresh has ended the problem.'],
});

const postponement = object<Postponement>({
  code: [text, 'The code of the blocker, for `proxroll explain`.'],
  ...explanationFields,
});

const lastRun = object<LastScheduleRun>({
  run: [text, "The run's id."],
  outcome: [
    oneOf(...runOutcomes),
    'The outcome, as in `history`. A `finished` run is a success unless an entry of `unpatched` prevents that.',
  ],
  atMs: [number, 'When its last event happened.'],
  hadNothingToDo: [flag, 'True if every machine was up to date.'],
  postponed: [optional(postponement), 'The blocker at which it has ended.'],
  unpatched: [optional(list(unpatchedMachine)), 'The machines that still have work after it.'],
});

const failedStart = object<FailedScheduleStart>({
  state: [oneOf('waiting', 'refused', 'interrupted'), 'What became of the attempt.'],
  atMs: [number, 'When it was made.'],
  findings: [findings, 'What prevents the run.'],
});

const holdingRun = object<HoldingRun>({
  run: [text, "The run's id."],
  schedule: [optional(text), 'Its schedule.'],
  waitsFor: [oneOf('operator', 'window', 'undrain'), 'What it is waiting for.'],
  drainedNode: [optional(text), 'The node that it has drained.'],
});

const scheduleHold = object<ScheduleHold>({
  fromMs: [number, 'When it begins.'],
  untilMs: [optional(number), 'When it ends. It is missing if the hold lasts until it is released.'],
  reason: [optional(text), 'The reason that was given.'],
  by: [optional(text), 'Who has set it.'],
  isNameShared: [flag, 'True if it was set with `--schedule`.'],
});

export const scheduleStatus = named(
  'ScheduleStatus',
  'The state of a schedule.',
  object<ScheduleStatus>({
    name: [text, 'Its name. Without any schedule, the Sunday of the timer is called `default`.'],
    times: [texts, 'Its start times, as they are written in the configuration.'],
    targets: [optional(texts), 'The targets that limit its runs.'],
    stages: [optional(texts), 'The stages that limit its runs.'],
    nextRunAtMs: [optional(number), 'When it starts next. It is missing if the timer is off.'],
    isRetry: [flag, 'True if that run makes up for an earlier start, whose work is still due.'],
    completedMachines: [optional(texts), 'The machines that this retry skips.'],
    blockers: [optional(findings), 'Why the timer will refuse that run, whatever the state of the cluster.'],
    missesWindow: [flag, 'True if none of its windows is open at that time.'],
    isOnHold: [flag, 'True if the cluster or this schedule is on hold at that time.'],
    holds: [optional(list(scheduleHold)), 'Its own holds, including those that have ended in about the last year.'],
    queuedSinceMs: [optional(number), 'The time of a start that waits for another run to end.'],
    resumesAtMs: [optional(number), 'When the timer continues its last run, which waits for a window.'],
    lastRun: [optional(lastRun), 'Its last run.'],
    lastSuccessAtMs: [optional(number), 'When one of its runs last had the outcome `finished`.'],
    staleAtMs: [optional(number), 'When it becomes stale, unless it succeeds before.'],
    requiresApproval: [boolean, 'True if it runs only approved plans.'],
    approval: [optional(approvalRecord), 'The approval for its next run.'],
    notStarted: [optional(failedStart), "The timer's last attempt, if it started no run."],
    heldUpBy: [optional(holdingRun), 'The paused run that keeps it from starting.'],
  }),
);

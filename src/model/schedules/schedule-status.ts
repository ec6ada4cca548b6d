/** The state of a schedule, as `proxroll status`, the web UI and the metrics show it. */
import { formatList } from '../text/format.ts';
import type { ApprovalRecord } from '../run/audit.ts';
import type { Finding } from '../run/finding.ts';
import type { RunOutcome } from '../run/outcome.ts';
import type { Postponement } from '../run/pause.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import type { ScheduleHold } from '../holds-and-freezes/schedule-hold.ts';

export interface ScheduleStatus {
  readonly name: string;
  /** The start times, as they are written in the configuration. */
  readonly times: readonly string[];
  readonly targets?: readonly string[];
  readonly stages?: readonly string[];
  /** This is missing if the timer is off or could not be read. */
  readonly nextRunAtMs?: number;
  /** True if that run makes up for an earlier start, whose work is still due. */
  readonly isRetry?: true;
  /** The machines that this retry leaves out. */
  readonly completedMachines?: readonly string[];
  /** Why the timer will refuse that run, whatever the state of the cluster. */
  readonly blockers?: readonly Finding[];
  /** True if that run will not start, because none of the schedule's windows is open then. */
  readonly missesWindow?: true;
  /** True if that run will not start, because the cluster or this schedule is on hold then. */
  readonly isOnHold?: true;
  /** Its own holds, including those that have ended. */
  readonly holds?: readonly ScheduleHold[];
  /** The time of a start that is due, and waits for another run to end. */
  readonly queuedSinceMs?: number;
  /** When the timer continues its last run, which waits for a window. */
  readonly resumesAtMs?: number;
  readonly lastRun?: LastScheduleRun;
  readonly lastSuccessAtMs?: number;
  /** The schedule is stale from this time on, unless it succeeds before. */
  readonly staleAtMs?: number;
  readonly requiresApproval: boolean;
  readonly approval?: ApprovalRecord;
  /** The timer's last attempt, if it has started no run. */
  readonly notStarted?: FailedScheduleStart;
  readonly heldUpBy?: HoldingRun;
}

export interface LastScheduleRun {
  readonly run: string;
  readonly outcome: RunOutcome;
  /** The time of its last event. */
  readonly atMs: number;
  readonly hadNothingToDo?: true;
  /** The obstacle at which it has ended. */
  readonly postponed?: Postponement;
  /** This is missing if it would be empty, or if the run has not reached its end. */
  readonly unpatched?: readonly UnpatchedMachine[];
}

/** A machine that still has work after a run, or whose state is unknown. */
export interface UnpatchedMachine {
  readonly subject: string;
  readonly why: RichText;
  readonly remedy?: RichText;
  /** False if the cause is an ordinary one, such as a hold or a stopped guest. */
  readonly preventsSuccess: boolean;
  /** True if a later run or refresh has ended the problem. */
  readonly isResolved?: true;
}

export interface FailedScheduleStart {
  readonly state: 'waiting' | 'refused' | 'interrupted';
  readonly atMs: number;
  readonly findings: readonly Finding[];
}

/** A start of a schedule that has begun no run. */
export interface MissedStart {
  readonly schedule: string;
  readonly dueAtMs: number;
  readonly finding: Finding;
  /** True if the service could not run. Only the service sends the message about it, so the cause is over by then. */
  readonly isOutage?: true;
  /** True if another time would have avoided the cause. */
  readonly isBadTime?: true;
  /** True if that holds, and the start before it was missed too. */
  readonly isRepeated?: true;
  /** True if it is not made up for, because a drop-in has given the timer other times. */
  readonly isFinal?: true;
}

/** A paused run that keeps schedules from beginning another. */
export interface HoldingRun {
  readonly run: string;
  /** This is missing if the run belongs to no schedule. */
  readonly schedule?: string;
  readonly waitsFor: 'operator' | 'window' | 'undrain';
  readonly drainedNode?: string;
}

/** A run that skips a broken machine has finished, but that machine must not stay unpatched behind a row of successes. */
export function isScheduleSuccess({ outcome, unpatched = [] }: Pick<LastScheduleRun, 'outcome' | 'unpatched'>): boolean {
  return outcome === 'finished' && !unpatched.some(({ preventsSuccess }) => preventsSuccess);
}

export function isScheduleStale({ staleAtMs }: Pick<ScheduleStatus, 'staleAtMs'>, nowMs: number): boolean {
  return staleAtMs !== undefined && nowMs > staleAtMs;
}

/** A schedule continues its own run in the next window, so that run does not hold it up. */
export function isScheduleHeldUp(name: string, { schedule, waitsFor }: HoldingRun): boolean {
  return waitsFor !== 'window' || schedule !== name;
}

/** Returns a phrase such as `the paused run of schedule monthly`. */
export function describeHoldingRun({ run, schedule, drainedNode }: HoldingRun): string {
  if (drainedNode !== undefined) return `the drain of ${drainedNode}`;
  return schedule === undefined ? `the paused run ${run}` : `the paused run of schedule ${schedule}`;
}

export function formatFinishCommand({ waitsFor, drainedNode = '' }: HoldingRun): RichText {
  if (waitsFor === 'undrain') return cmd`proxroll undrain ${drainedNode}`;
  return waitsFor === 'window' ? cmd`proxroll resume --now` : cmd`proxroll resume`;
}

export function getHoldUpAdvice(run: HoldingRun): RichText {
  const command = formatFinishCommand(run);
  if (run.waitsFor === 'undrain') return rich`when the work is done: ${command}`;
  return rich`${run.waitsFor === 'window' ? 'to finish it now' : 'to continue it'}: ${command}; to end it: ${cmd`proxroll cancel`}`;
}

/** Returns a phrase such as `schedules nightly and monthly`. */
export function formatScheduleNames(names: readonly string[]): string {
  return `${names.length === 1 ? 'schedule' : 'schedules'} ${formatList(names)}`;
}

/**
 * Types and helpers for hooks. A hook is a pair of commands that the administrator configures to run before and after a whole run, or
 * before and after a machine is patched or shut down.
 */
import { describeArgv } from '../secrets/public-form.ts';
import { formatDuration } from '../text/format.ts';
import type { TimeInterval } from '../time/active-duration.ts';
import type { DisruptedMachine, DisruptionOutcome } from '../run/disruption.ts';
import type { RunSchedule } from '../schedules/run-schedule.ts';

export const hookScopes = ['run', 'nodes', 'guests', 'machines'] as const;
export type HookScope = (typeof hookScopes)[number];
export type HookPhase = 'before' | 'after';

/**
 * The placeholder that hooks for the whole run use instead of a machine title. It cannot collide with a real title, because machine names
 * cannot contain a slash.
 */
const runTurn = '/run';
export const wholeRunSubject = { kind: 'run', title: 'the run', turn: runTurn } as const;

/** The machine, or the whole run, before and after which a hook's commands are executed. */
export type HookSubject = DisruptedMachine | typeof wholeRunSubject;

/** Everything that is needed to execute one of a hook's commands. */
export interface HookCall {
  /** The hook's name in the configuration. */
  readonly hook: string;
  readonly phase: HookPhase;
  readonly subject: HookSubject;
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** The result of the work on the machine, or of the whole run. It is passed only to a hook's "after" command. */
  readonly outcome?: DisruptionOutcome;
}

/** What a hook is told about its run. */
export interface HookRun {
  readonly run?: string;
  readonly schedule?: RunSchedule | undefined;
  readonly trigger?: 'timer' | undefined;
}

export type HookResult =
  | { readonly kind: 'exited'; readonly exitCode: number }
  | { readonly kind: 'timed-out' | 'too-much-output' }
  /** The command has no exit status, because it never started, the node rebooted, or someone stopped the command's systemd unit. */
  | { readonly kind: 'interrupted' };

export interface HookCompletion {
  readonly result: HookResult;
  /** The last lines that the command printed, without its arguments and likely secrets. */
  readonly output: readonly string[];
  /** The names of the processes that were still running after the command had exited, and were stopped. */
  readonly leftovers: readonly string[];
}

/** One execution of a hook's command, as the journal records it. */
export interface HookExecution extends HookCall {
  /** The position of this command among all hook commands of the run, starting at 1. The name of its systemd unit contains this number. */
  readonly number: number;
  readonly startedAtMs: number;
  /** How often the run had been resumed from a pause when the command started. */
  readonly resumedPauses: number;
  /** The command's result and end time. The field is missing while the command is still running. */
  readonly end?: HookCompletion & { readonly atMs: number };
}

/** A hook as it appears in a plan. `subjects` lists the machines (or the whole run) for which the hook is expected to be executed. */
export interface PlannedHook {
  readonly name: string;
  readonly before?: readonly string[];
  readonly after?: readonly string[];
  /** These identify the real commands if `before` or `after` has a placeholder for the arguments. */
  readonly beforeSha256?: string;
  readonly afterSha256?: string;
  readonly subjects: readonly string[];
  /** The node on which its commands run. */
  readonly node?: string;
}

/** `EX_TEMPFAIL` from sysexits.h, with which a command asks to be run again later. */
export const hookRetryExitCode = 75;
export const maxHookOutputBytes = 1_000_000;

/**
 * Returns a stable id for the machine or run for which a hook is executed. A guest is identified by its VMID, because its name may change
 * or be unknown for a while.
 */
export function getHookSubjectId(subject: HookSubject): string {
  if (subject.kind === 'run') return 'run';
  return `${subject.kind}/${subject.guest?.vmid ?? subject.title}`;
}

/** Returns a title such as `hook drain before vm 201 (k8s1)`. */
export function formatHookTitle({ hook, phase, subject }: Pick<HookCall, 'hook' | 'phase' | 'subject'>): string {
  return `hook ${hook} ${phase} ${subject.title}`;
}

/** Returns the name under which a failed "after" command is an open problem. */
export function formatHookRecordTitle(hook: string): string {
  return `hook ${hook}`;
}

export function hasHookSucceeded({ end }: HookExecution): boolean {
  return end?.result.kind === 'exited' && end.result.exitCode === 0;
}

/** Returns true if the hook's "before" command has failed every time, so that the run has left its machine alone. */
export function hasHookRefused({ hook, subject }: Pick<HookCall, 'hook' | 'subject'>, executions: readonly HookExecution[]): boolean {
  const own = executions.filter(
    (other) => other.hook === hook && other.phase === 'before' && getHookSubjectId(other.subject) === getHookSubjectId(subject),
  );
  return own.length > 0 && !own.some(hasHookSucceeded);
}

/** Describes the result of a hook command as a phrase that follows the hook's name, such as `failed with exit code 1`. */
export function describeHookResult(result: HookResult, timeoutMs: number): string {
  switch (result.kind) {
    case 'exited':
      if (result.exitCode === 0) return 'succeeded';
      return result.exitCode === hookRetryExitCode ? 'is not ready yet' : `failed with exit code ${result.exitCode}`;
    case 'timed-out':
      return `did not finish within ${formatDuration(timeoutMs)} and was stopped`;
    case 'too-much-output':
      return `printed more than ${maxHookOutputBytes / 1_000_000} MB and was stopped`;
    case 'interrupted':
      return 'was interrupted';
    default:
      return result satisfies never;
  }
}

/** Joins the last three lines of a command's output into one. */
export function summarizeHookOutput({ output }: Pick<HookCompletion, 'output'>): string {
  return output.slice(-3).join(' / ');
}

/** Describes a planned hook in one line, such as `on pve1, around pve1, pve2; before: /usr/local/sbin/drain`. */
export function describePlannedHook({ before, after, beforeSha256, afterSha256, subjects, node }: PlannedHook): string {
  return [
    `${node === undefined ? '' : `on ${node}, `}around ${subjects.join(', ')}`,
    ...(before === undefined ? [] : [`before: ${describeArgv(before, beforeSha256)}`]),
    ...(after === undefined ? [] : [`after: ${describeArgv(after, afterSha256)}`]),
  ].join('; ');
}

export function countResumedPauses({ pauses }: { readonly pauses: readonly TimeInterval[] }): number {
  return pauses.filter(({ endedAtMs }) => endedAtMs !== undefined).length;
}

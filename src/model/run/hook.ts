/** A hook is a pair of commands that the administrator has configured to run before and after the run, or the disruption of a machine. */
import { formatDuration } from '../text/format.ts';
import type { TimeInterval } from '../time/active-duration.ts';
import { posixQuoteAll } from '../text/posix-quote.ts';
import { redactLikelySecrets } from '../text/redact.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import type { DisruptedMachine, DisruptionOutcome } from './disruption.ts';

export const hookScopes = ['run', 'nodes', 'guests', 'machines'] as const;
export type HookScope = (typeof hookScopes)[number];
export type HookPhase = 'before' | 'after';

/** No machine can have this title, because machine names cannot contain a slash. */
const runTurn = '/run';
export const wholeRunSubject = { kind: 'run', title: 'the run', turn: runTurn } as const;

/** What a hook surrounds. */
export type HookSubject = DisruptedMachine | typeof wholeRunSubject;

/** Everything that is needed to execute one of a hook's commands. */
export interface HookCall {
  /** The hook's name in the configuration. */
  readonly hook: string;
  readonly phase: HookPhase;
  readonly subject: HookSubject;
  readonly command: readonly string[];
  readonly timeoutMs: number;
  /** Only an "after" command gets an outcome. */
  readonly outcome?: DisruptionOutcome;
}

export type HookResult =
  | { readonly kind: 'exited'; readonly exitCode: number }
  | { readonly kind: 'timed-out' | 'too-much-output' }
  /** The command left no result: it never started, its node rebooted, or someone stopped its unit. */
  | { readonly kind: 'interrupted' };

export interface HookCompletion {
  readonly result: HookResult;
  /** The last lines that the command printed, with likely secrets redacted. */
  readonly output: readonly string[];
  /** The names of the processes that were still running after the command had exited, and were stopped. */
  readonly leftovers: readonly string[];
}

/** One execution of a hook's command, as the journal records it. */
export interface HookExecution extends HookCall {
  /** Counts the executions of the run, starting at 1. The number is part of the name of the command's systemd unit. */
  readonly number: number;
  readonly startedAtMs: number;
  /** How often the run had been resumed from a pause when the command started. */
  readonly resumedPauses: number;
  /** This is missing while the command runs. */
  readonly end?: HookCompletion & { readonly atMs: number };
}

/** A hook as a plan lists it. `subjects` has the titles of everything that the hook is expected to surround. */
export interface PlannedHook {
  readonly name: string;
  readonly before?: readonly string[];
  readonly after?: readonly string[];
  readonly subjects: readonly string[];
}

/** `EX_TEMPFAIL` from sysexits.h, with which a command asks to be run again later. */
export const hookRetryExitCode = 75;
export const maxHookOutputBytes = 1_000_000;

/** A guest is identified by its VMID, because its name may change or be unknown for a while. */
export function getHookSubjectId(subject: HookSubject): string {
  if (subject.kind === 'run') return 'run';
  return `${subject.kind}/${subject.guest?.vmid ?? subject.title}`;
}

/** Returns a title such as `hook drain before vm 201 (k8s1)`. */
export function formatHookTitle({ hook, phase, subject }: Pick<HookCall, 'hook' | 'phase' | 'subject'>): string {
  return `hook ${hook} ${phase} ${subject.title}`;
}

/** Returns a phrase that completes a sentence whose subject is the hook. */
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

/** Returns the variables that tell a command what it surrounds. Names are passed only here, so that no shell can mistake them for code. */
export function buildHookEnvironment({ hook, phase, subject, outcome }: HookCall): Readonly<Record<string, string>> {
  const machine = subject.kind === 'run' ? undefined : subject;
  const values = {
    PROXROLL_HOOK: hook,
    PROXROLL_PHASE: phase,
    PROXROLL_KIND: subject.kind,
    PROXROLL_NAME: machine?.name,
    PROXROLL_VMID: machine?.guest?.vmid.toString(),
    PROXROLL_NODE: machine?.kind === 'node' ? machine.name : machine?.guest?.node,
    PROXROLL_CAUSE: machine === undefined || machine.turn === machine.title ? undefined : machine.turn,
    PROXROLL_OUTCOME: outcome,
  };
  return Object.fromEntries(Object.entries(values).flatMap(([name, value]) => (value === undefined ? [] : [[name, toSingleLine(value)]])));
}

/** Formats a command line with which the administrator can repeat the call in a shell. */
export function formatHookCommandLine(call: HookCall): string {
  const variables = Object.entries(buildHookEnvironment(call)).map(([name, value]) => `${name}=${posixQuoteAll([value])}`);
  return [...variables, formatRedactedCommand(call.command)].join(' ');
}

/** Describes a planned hook in one line, such as `around pve1, pve2; before: /usr/local/sbin/drain`. */
export function describePlannedHook({ before, after, subjects }: PlannedHook): string {
  return [
    `around ${subjects.join(', ')}`,
    ...(before === undefined ? [] : [`before: ${formatRedactedCommand(before)}`]),
    ...(after === undefined ? [] : [`after: ${formatRedactedCommand(after)}`]),
  ].join('; ');
}

/** Commands are shown to accounts that cannot read the configuration, and an argument may hold a secret such as a ping URL. */
function formatRedactedCommand(command: readonly string[]): string {
  return posixQuoteAll(command.map(redactLikelySecrets));
}

export function countResumedPauses({ pauses }: { readonly pauses: readonly TimeInterval[] }): number {
  return pauses.filter(({ endedAtMs }) => endedAtMs !== undefined).length;
}

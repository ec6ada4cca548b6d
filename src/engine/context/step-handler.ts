/** Defines the contract between the step executor and the stages, which implement one handler for each kind of step. */
import type { MachineDependency } from '../../gates/disruption/disruption.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { StepKindProperties } from '../../model/plan/step-traits.ts';
import type { MachineStep, NodeStep, NodeStepKind, Step } from '../../model/plan/step.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { HaManagedGuest, PartialStepResult, StepCrashRecoveryData } from '../../model/run/event.ts';
import type { PauseCode, PauseReasonTemplate } from '../../model/run/pause.ts';
import type { RunContext } from './run-context.ts';
import { buildMachineStepId } from '../turns/step-ids.ts';
import type { AcceptableFinding } from '../../model/run/acceptance.ts';
import type { PackageSet } from '../../model/packages/package-set.ts';
import type { MachineStageName, MachineStepName } from '../../model/plan/machine-steps.ts';
import { isRichText, type RichText } from '../../model/text/rich-text.ts';
import type { UpdateCommandResult } from '../../model/run/update-command-result.ts';

/**
 * Implements one kind of step. The executor in `execute-step.ts` calls these methods, and `step-timeouts-and-attempts.ts` provides the timeouts and retry
 * limits.
 */
export interface StepHandler<S, R extends StepCrashRecoveryData = StepCrashRecoveryData> {
  /** Reads the values that `probe` later needs to tell whether the step took effect. They are journaled before `run` is called. */
  remember?(step: S, context: RunContext): Promise<R>;
  /**
   * Lists what currently depends on the machines that the step takes down. The list is empty if they have already restarted. The executor
   * calls this before each attempt, so every step for which `isGatedStep` is true must implement it.
   *
   * @param hadNoEffect - True if the step has started, but is known to have changed nothing.
   */
  dependencies?(step: S, remembered: R, context: RunContext, hadNoEffect?: boolean): Promise<readonly QueryResult<MachineDependency>[]>;
  /** Waits before each attempt, outside the step's deadline, until the machine can accept it. Returns true if it had to wait. */
  waitUntilReady?(step: S, context: RunContext): Promise<boolean>;
  /** Repeats the checks that came before the step, if its start was delayed by more than a minute or `needsRecheck` says so. */
  recheck?(step: S, context: RunContext): Promise<unknown>;
  /** A cheap query after a shorter delay, which returns whether something has happened that `recheck` must look at. */
  needsRecheck?(context: RunContext): Promise<boolean>;
  /**
   * Performs the step. It is called again after a transient error if `probe` says that the goal is not reached, so it must be safe to
   * repeat. If it waits before it disrupts anything, it must call `confirmStepAllowed` after the wait.
   *
   * @throws PauseError if an administrator has to decide how to continue.
   */
  run(step: S, remembered: R, context: RunContext): Promise<void>;
  /**
   * Checks whether the step's goal is reached. After a transient error it is called again.
   *
   * @throws PauseError if the goal can never be reached.
   */
  probe(step: S, remembered: R, context: RunContext): Promise<StepProbeResult>;
  /** True if `run` begins with checks that may refuse. The step counts as begun only once `run` has journaled `step.acting`. */
  preparesFirst?(step: S, context: RunContext): boolean;
  /** Reads how far an unfinished step has got, when the run gives up on it. Returns `undefined` if that cannot be told. */
  readPartialResult?(step: S, remembered: R, context: RunContext): Promise<PartialStepResult | undefined>;
  /** The initial interval between probes, which defaults to one second. It grows during long waits. */
  readonly pollMs?: number;
  /**
   * Returns the pause to report when the step times out or runs out of attempts.
   *
   * @param evidence - The last probe result or error.
   * @param advice - The advice from `probe`, if it gave any.
   * @param limit - The limit that the step has reached, by default its deadline.
   * @param code - The `timeoutCode` from `probe`, if it gave one.
   */
  onTimeout(
    step: S,
    evidence: string,
    advice?: RichText,
    limit?: StepLimit,
    code?: PauseCode,
  ): { readonly code: PauseCode; readonly reason: PauseReasonTemplate };
  /** Replaces `onTimeout` if the step's last attempt is known to be over, so that there is nothing to wait for. */
  onAttemptsExhausted?(step: S, evidence: string): { readonly code: PauseCode; readonly reason: PauseReasonTemplate };
}

export type StepLimit = 'deadline' | 'attempts';

/** Returns the words with which a headline such as "the upgrade did not finish" ends. */
export function formatInTime(limit: StepLimit = 'deadline'): string {
  return limit === 'deadline' ? ' in time' : '';
}

/** Describes a step that has not reached its goal yet. */
export interface PendingStepStatus {
  readonly evidence: string;
  readonly advice?: RichText;
  /** If the step runs out of time or attempts in this state, the run reports this instead of the handler's general reason. */
  readonly reason?: PauseReasonTemplate;
  /** If the step times out in this state, the run pauses with this code instead of the code that `onTimeout` returns. */
  readonly timeoutCode?: PauseCode;
  /** The problems that the administrator may override with `--accept` if the step times out while they persist. */
  readonly acceptable?: readonly AcceptableFinding[];
}

export type StepProbeResult =
  | {
      readonly yes: true;
      readonly detail?: string;
      readonly kernel?: string;
      readonly managed?: readonly HaManagedGuest[];
      readonly installed?: PackageSet;
      readonly watchedMs?: number;
      readonly commandResult?: UpdateCommandResult;
    }
  /**
   * The step's goal is not reached yet. `alsoMs` extends the timeout, for an operation that is expected to finish on its own. `afterMs`
   * delays the next probe. `isInterruptible` means that the change is complete and only a long recovery remains, which a request to pause or
   * cancel ends.
   */
  | (PendingStepStatus & { readonly yes: false; readonly alsoMs?: number; readonly afterMs?: number; readonly isInterruptible?: boolean })
  /**
   * The step should be retried after `afterMs` if it has attempts left. `underWay` means that the attempt has to finish operations that are
   * in progress, so it runs even after a request to pause or outside a maintenance window. `hadNoEffect` means that the earlier attempts
   * have changed nothing.
   */
  | (PendingStepStatus & {
      readonly yes: false;
      readonly again: true;
      readonly afterMs?: number;
      readonly underWay?: boolean;
      readonly hadNoEffect?: boolean;
    });

/** Builds a handler's `onTimeout` method from a pause code, a headline and advice. */
export function createPauseOnTimeoutHandler(
  code: PauseCode,
  headline: (node: string, inTime: string) => string,
  advice: RichText | ((node: string, retryCommand: RichText) => RichText),
): StepHandler<Pick<Step, 'machine'>>['onTimeout'] {
  return ({ machine }, evidence, _probeAdvice, limit) => ({
    code,
    reason: {
      headline: headline(machine, formatInTime(limit)),
      evidence,
      advice: isRichText(advice) ? advice : (retry) => advice(machine, retry),
    },
  });
}

export type NodeStepHandlers = { readonly [K in NodeStepKind]: StepHandler<Extract<NodeStep, { kind: K }>> };

export interface MachineStepHandler extends StepHandler<MachineStep> {
  readonly traits: StepKindProperties;
}

/** A stage has handlers only for the steps that it plans. Declare them with `satisfies`, which also refuses an unknown name. */
export type MachineStepHandlers = Readonly<Partial<Record<MachineStepName, MachineStepHandler>>>;

export function createMachineStep(
  stage: MachineStageName,
  machine: string,
  name: MachineStepName,
  { traits }: MachineStepHandler,
  why: string,
): MachineStep {
  const { awaited, usuallyS } = traits;
  return {
    id: buildMachineStepId(stage, machine, name),
    kind: `${stage}:${name}`,
    machine,
    why,
    awaited,
    ...omitUndefined({ usuallyS }),
  };
}

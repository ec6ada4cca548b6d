/** The options and outcomes of the scenario runner. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { FaultContext, OperatorAction } from '../faults/fault.ts';
import type { PrintedProblem } from '../operator/advice.ts';
import type { CallReplayCache } from '../runtime/replay-cache.ts';
import type { ShellHooks } from '../runtime/shell.ts';
import type { World } from '../world/world.ts';

/** How one agent process ended. `leaving` means that it is waiting for its own node to reboot. */
export interface AgentExit {
  readonly kind: 'finished' | 'paused' | 'abandoned' | 'blocked' | 'busy' | 'leaving';
  /** The pause code, if the run paused. */
  readonly code?: string;
  /** The pause message, if the run paused. */
  readonly headline?: string;
  /** The advice of the pause, or of the findings that blocked the start. */
  readonly advice?: string;
  /** The messages of the findings that blocked the start. */
  readonly blockers?: readonly string[];
  /** The named schedule whose start was refused. */
  readonly schedule?: string;
  /** True if the timer has fired although no schedule was due. */
  readonly isIdle?: true;
  /** True if the process left a paused run as it was, because only an operator may resume it. */
  readonly needsOperator?: true;
  /** The node that is drained, if the run is waiting for `proxroll undrain`. */
  readonly drainedNode?: string;
  /** The ids of the differences that `proxroll undrain` has offered for acceptance. */
  readonly differences?: readonly string[];
}

/** `failed` means that the process exited with an error. `away` means that its node never came back. */
export type ScenarioEnding = AgentExit | { readonly kind: 'stuck' | 'failed' | 'away'; readonly why: string };

export interface ScenarioRunOptions {
  /** Shell hooks that run before the scenario's own faults. Sweeps use them to kill the agent and cut links. */
  readonly hooks?: readonly ((context: FaultContext) => ShellHooks)[];
  /** Called after each journal event of the agent. */
  readonly onRunEvent?: (event: RunEvent, context: FaultContext) => void;
  readonly limitMs?: number;
  readonly seed?: number;
  /** The start time of the simulation, in milliseconds since the epoch. */
  readonly startMs?: number;
  /** A cache shared by runs that differ only in their faults. */
  readonly replayCache?: CallReplayCache;
  /** When and how often a simulated operator restarts the agent after it paused, failed or was blocked. */
  readonly resumePolicy?: ResumePolicy;
  /** How long the world keeps running after the end before it is checked. */
  readonly settleMs?: number;
}

/** `start-over` cancels the run and starts a new one. An action resumes the run with an option. */
export type OperatorDecision = 'resume' | 'start-over' | Extract<OperatorAction, { kind: 'accepts' | 'ignores-windows' | 'rolls-back' }>;

export interface ResumePolicy {
  readonly afterMs: number;
  readonly times: number;
  /** Restarts before this time do not count towards `times`. */
  readonly gracePeriodMs?: number;
  /** Responds to the problems that proxroll has printed, and decides how to continue. Without it, the run is resumed. */
  readonly repair?: (
    context: FaultContext,
    ending: ScenarioEnding,
    problems: readonly PrintedProblem[],
  ) => OperatorDecision | Promise<OperatorDecision>;
  /** Returns whether a finished run has left the operator something to do. `repair` is then asked what that is. */
  readonly hasFollowUp?: () => boolean;
  /** Lists what was wrong with the advice. `unanswered` holds the problems with which the scenario has ended. */
  readonly judge?: (world: World, unanswered: readonly PrintedProblem[]) => readonly string[];
  /**
   * Returns the time until the next maintenance window, if that is all that this ending waits for. The timer then resumes a paused run
   * without the operator.
   */
  readonly getWindowWaitMs?: (context: FaultContext, ending: ScenarioEnding) => number | undefined;
  /** Returns whether the configuration asks for this pause. The operator then resumes it even if `times` is used up. */
  readonly isExpected?: (ending: ScenarioEnding) => boolean;
}

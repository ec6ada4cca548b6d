/** Looks up a step's handler, and derives its limits from the `deadlines` and `attempts` settings. */
import type { Config } from '../../config/schema.ts';
import { propertiesByStepKind, type StepKindProperties } from '../../model/plan/step-traits.ts';
import { isMachineStep, getStepKindWithoutStage, getStepStageName, type Step } from '../../model/plan/step.ts';
import type { StepHandler } from '../context/step-handler.ts';
import type { Stages } from '../context/runtime.ts';

interface ResolvedStepHandler {
  readonly handler: StepHandler<Step>;
  readonly traits: StepKindProperties;
}

/** Returns `undefined` for a step that was planned by a different release and is unknown to this one. */
export function findStepHandler(step: Step, { nodes, later }: Stages): ResolvedStepHandler | undefined {
  if (!isMachineStep(step)) {
    if (!Object.hasOwn(nodes.steps, step.kind)) return undefined;
    return { handler: nodes.steps[step.kind], traits: propertiesByStepKind[step.kind] };
  }
  const steps = later.find(({ name }) => name === getStepStageName(step))?.steps ?? {};
  const word = getStepKindWithoutStage(step.kind);
  const handler = Object.hasOwn(steps, word) ? steps[word] : undefined;
  return handler === undefined ? undefined : { handler, traits: handler.traits };
}

/**
 * Returns the step's handler, and throws if there is none. A missing handler is a bug, because unknown steps are rejected when a run is
 * resumed.
 */
export function getStepHandler(step: Step, stages: Stages): ResolvedStepHandler {
  const resolved = findStepHandler(step, stages);
  if (resolved === undefined) throw new Error(`no handler is registered for step ${step.id}`);
  return resolved;
}

export interface StepTimeoutAndRetryLimits {
  /** The run pauses if the step takes longer than this, counted from its start in the current process. */
  readonly deadlineMs: number;
  /** The maximum number of attempts. A step is retried only if it clearly did not take effect. */
  readonly attempts: number;
  /**
   * The run pauses if the machine is unreachable for longer than this. Undefined for steps such as a reboot, during which the machine is
   * expected to be unreachable.
   */
  readonly silenceMs?: number;
}

export function getStepTimeoutAndRetryLimits(
  { deadlineKeys: mayTake, attempts: attemptsKey, mustStayReachable: answers }: StepKindProperties,
  { deadlines, attempts }: Config,
): StepTimeoutAndRetryLimits {
  return {
    deadlineMs: minutesToMs(mayTake.reduce((minutes, key) => minutes + deadlines[key], 0)),
    attempts: attempts[attemptsKey],
    ...(answers === true ? { silenceMs: minutesToMs(deadlines.rejoin) } : {}),
  };
}

export function minutesToMs(minutes: number): number {
  return minutes * 60_000;
}

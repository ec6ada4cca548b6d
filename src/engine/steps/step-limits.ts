/** The handler of a step, and its limits by `deadlines` and `attempts` of the configuration. */
import type { Config } from '../../config/schema.ts';
import { traitsByStepKind, type StepTraits } from '../../model/plan/step-traits.ts';
import { isMachineStep, getShortStepKind, type Step } from '../../model/plan/step.ts';
import type { StepHandler } from '../run-context.ts';
import type { Stages } from '../runtime.ts';

interface ResolvedStepHandler {
  readonly handler: StepHandler<Step>;
  readonly traits: StepTraits;
}

/** @returns nothing for a step that only another release knows */
export function findStepHandler(step: Step, { nodes, later }: Stages): ResolvedStepHandler | undefined {
  if (!isMachineStep(step)) {
    if (!Object.hasOwn(nodes.steps, step.kind)) return undefined;
    return { handler: nodes.steps[step.kind], traits: traitsByStepKind[step.kind] };
  }
  const steps = later.find(({ name }) => step.kind.startsWith(`${name}:`))?.steps ?? {};
  const word = getShortStepKind(step.kind);
  const handler = Object.hasOwn(steps, word) ? steps[word] : undefined;
  return handler === undefined ? undefined : { handler, traits: handler.traits };
}

/** For a step of this release: `assertKnownSteps` has checked those of a journal. @throws a bug */
export function getStepHandler(step: Step, stages: Stages): ResolvedStepHandler {
  const known = findStepHandler(step, stages);
  if (known === undefined) throw new Error(`no stage knows how to do ${step.id}`);
  return known;
}

export interface StepLimits {
  /** From the step's start in this process until the run pauses. */
  readonly deadlineMs: number;
  /** How often the step is run in all. It is run again only if it clearly did not happen. */
  readonly attempts: number;
  /** How long the machine may be silent before the run pauses. Missing if silence is part of the step, as in a reboot. */
  readonly silenceMs?: number;
}

export function getStepLimits(
  { deadlineKeys: mayTake, attempts: of, mustStayReachable: answers }: StepTraits,
  { deadlines, attempts }: Config,
): StepLimits {
  return {
    deadlineMs: minutesToMs(mayTake.reduce((minutes, key) => minutes + deadlines[key], 0)),
    attempts: attempts[of],
    ...(answers === true ? { silenceMs: minutesToMs(deadlines.rejoin) } : {}),
  };
}

export function minutesToMs(minutes: number): number {
  return minutes * 60_000;
}

/** Decides which conditions must hold before a step may act. */
import { isDisruptiveStep, isGatedStep } from '../../model/plan/step-disruption.ts';
import { isMachineStep, findStepDefinition, type Step } from '../../model/plan/step.ts';

export interface StepSituation {
  readonly step: Step;
  /** True if the step brings a machine back into service. */
  readonly restoresService: boolean;
  /**
   * `without-effect` means that the step has started, but is known to have changed nothing. `under-way` means that an earlier attempt may
   * still be taking effect, so the next one may only have to follow it.
   */
  readonly progress: 'not-started' | 'without-effect' | 'started' | 'under-way';
  /** The steps of the run that have started or finished. */
  readonly startedSteps: readonly Step[];
}

export interface StepConditions {
  /** The requests that stop the step from acting. */
  readonly requests: 'none' | 'pause' | 'pause-and-cancel';
  readonly needsOpenWindow: boolean;
  readonly waitsForAlerts: boolean;
  /** True if the nodes that the run has patched must still be healthy. */
  readonly needsHealthyNodes: boolean;
  /** True if the guests that the step interrupts must be in the admitted plan. A machine's step names its guests itself. */
  readonly needsAdmission: boolean;
  readonly asksDisruptionGate: boolean;
}

export function getStepConditions({ step, restoresService, progress, startedSteps }: StepSituation): StepConditions {
  const isNewWork = !restoresService && progress !== 'under-way';
  const isNewDisruption = isNewWork && isDisruptiveStep(step);
  const isNewNodeDisruption = isNewDisruption && !isMachineStep(step);
  const effectiveSteps = startedSteps.filter(({ id }) => id !== step.id || progress !== 'without-effect');
  return {
    requests: isNewWork ? 'pause-and-cancel' : progress === 'not-started' ? 'pause' : 'none',
    needsOpenWindow: isNewDisruption && !(isMachineStep(step) && effectiveSteps.some((other) => commitsToTurn(other, step.machine))),
    waitsForAlerts: isNewNodeDisruption,
    needsHealthyNodes: isNewNodeDisruption,
    needsAdmission: isNewNodeDisruption,
    asksDisruptionGate: isGatedStep(step),
  };
}

/**
 * A guest or another machine finishes its turn once its snapshot or upgrade has begun. Until the next window it would otherwise stay
 * unverified, possibly offline, and its snapshot would be too old for a rollback.
 */
function commitsToTurn(step: Step, machine: string): boolean {
  return step.machine === machine && findStepDefinition(step)?.commitsTurn === true;
}

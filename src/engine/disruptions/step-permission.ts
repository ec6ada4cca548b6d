/**
 * Decides when a step may act: no request to pause or cancel, an open maintenance window, an admitted plan, no blocking alert, healthy
 * nodes, and the consent of the hooks and the disruption gate. A wait makes the other answers stale, so all are asked again after it.
 */
import { getStepConditions, type StepConditions, type StepSituation } from '../../gates/run-control/step-conditions.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import type { Step, StepId } from '../../model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../model/run/event.ts';
import { getStepRecoveryData } from '../journal/run-state.ts';
import {
  ignoringCancellation,
  ignoringControlRequests,
  ProcessStoppedError,
  throwIfPauseOrCancelRequested,
} from '../requests/control-requests.ts';
import type { RunContext } from '../context/run-context.ts';
import { getStepHandler } from '../waiting/step-timeouts-and-attempts.ts';
import { StepNotAllowedError } from '../errors/transient-errors.ts';
import { areGuestsDownForNode, findAlertObstacle, maxAlertWaitInStepMs } from './alert-gate.ts';
import { findDependencyObstacle } from './disruption-gate.ts';
import { beginStepDisruptions } from './disruptions.ts';
import { waitForObstaclesToClear, type Obstacle } from './obstacles.ts';
import { assertWindowOpen } from '../time-budget/time-left.ts';
import { assertNotTooLate } from '../time-budget/late-start.ts';
import { admitGuestsOfStep } from '../approval/admit-step.ts';
import { recordLateGuestBaselines } from '../health/recovery-gate.ts';
import { isDisruptiveStep } from '../../model/plan/step-disruption.ts';
import { assertClusterNotOnHold } from '../turn-permission/turn-permission.ts';

export interface StepAttempt {
  readonly step: Step;
  readonly progress: StepSituation['progress'];
  /** Reads the values that the step is going to journal, or returns those that it has journaled. */
  readMemo(): Promise<StepCrashRecoveryData>;
  /** Verifies the step's own preconditions after a wait. */
  recheck(): Promise<void>;
}

/**
 * Waits until all conditions of the step hold at the same moment.
 *
 * @returns The result of the last call of `readMemo`.
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function waitUntilStepAllowed(attempt: StepAttempt, context: RunContext): Promise<StepCrashRecoveryData> {
  const { step } = attempt;
  const conditions = getConditions(step, attempt.progress, context);
  const hadNoEffect = attempt.progress === 'without-effect';
  const waitFor = (memo: StepCrashRecoveryData | undefined): Promise<boolean> =>
    waitForObstaclesToClear(
      step.machine,
      () => findObstacle(step, conditions, memo, context, hadNoEffect),
      withAllowedRequests(conditions, context),
    );
  const confirm = async (isStale: boolean): Promise<StepCrashRecoveryData> => {
    if (isStale) {
      await assertNotHalted(step, conditions, context);
      if (conditions.needsOpenWindow && !hasDisruptionBegun(step.machine, context)) await assertClusterNotOnHold(step.machine, context);
      await attempt.recheck();
    }
    const memo = await attempt.readMemo();
    return (await waitFor(memo)) || (await probeLateGuests(step, conditions, context)) ? confirm(true) : memo;
  };
  const { handler } = getStepHandler(step, context.runtime.stages);
  const wasBusy = (await handler.waitUntilReady?.(step, withAllowedRequests(conditions, context))) === true;
  // The alerts come before the hooks, so that a hook does not take its machine out of service for the whole wait.
  const hasWaited = await waitFor(undefined);
  const hasHookRun = await beginStepDisruptions(step, withAllowedRequests(conditions, context));
  return confirm(wasBusy || hasWaited || hasHookRun);
}

/**
 * Asks all conditions of a started step once more, without waiting. A handler calls this if it has waited itself, before it acts.
 *
 * @throws StepNotAllowedError if the executor has to wait again.
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function confirmStepAllowed(step: Step, context: RunContext): Promise<void> {
  const memo = getStepRecoveryData(context.state(), step.id) ?? {};
  const conditions = getConditions(step, 'started', context);
  const obstacle = await findObstacle(step, conditions, memo, context);
  if (obstacle !== undefined) throw new StepNotAllowedError(obstacle.pause.reason.headline);
  if (await probeLateGuests(step, conditions, context)) throw new StepNotAllowedError(`a guest has just been started on ${step.machine}`);
}

/**
 * Asks only for the requests and the window of a started step that has changed nothing yet, which needs no other machine. A handler calls
 * this after slow queries.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function confirmStepNotHalted(stepId: StepId, context: RunContext): Promise<void> {
  const step = context.state().steps.get(stepId)?.step;
  if (step !== undefined) await assertNotHalted(step, getConditions(step, 'without-effect', context), context);
}

/**
 * The requests and the window are read first, so that they end a wait, and last, because the other queries take time.
 *
 * @param memo - If it is missing, the disruption gate is not asked yet.
 */
async function findObstacle(
  step: Step,
  conditions: StepConditions,
  memo: StepCrashRecoveryData | undefined,
  context: RunContext,
  hadNoEffect?: boolean,
): Promise<Obstacle | undefined> {
  await assertNotHalted(step, conditions, context);
  if (conditions.needsAdmission) await admitGuestsOfStep(step, context.getClusterState(), context);
  const alert = conditions.waitsForAlerts ? await findBlockingAlert(step, context) : undefined;
  const obstacle =
    alert ??
    (conditions.needsHealthyNodes ? await context.runtime.stages.nodes.findUnhealthyNode(step, context) : undefined) ??
    (conditions.asksDisruptionGate && memo !== undefined ? await findDependencyObstacle(step, memo, context, hadNoEffect) : undefined);
  await assertNotHalted(step, conditions, context);
  return obstacle;
}

async function probeLateGuests(step: Step, { needsAdmission }: StepConditions, context: RunContext): Promise<boolean> {
  return needsAdmission && recordLateGuestBaselines(step, context.getClusterState(), context);
}

async function findBlockingAlert({ machine }: Step, context: RunContext): Promise<Obstacle | undefined> {
  const alert = await findAlertObstacle(areGuestsDownForNode(machine, context), context);
  const hasStepBegun = [...context.state().steps.values()].some(({ step, status }) => step.machine === machine && status === 'in-flight');
  return alert !== undefined && hasStepBegun ? { ...alert, timeoutMs: Math.min(alert.timeoutMs, maxAlertWaitInStepMs) } : alert;
}

async function assertNotHalted(step: Step, conditions: StepConditions, context: RunContext): Promise<void> {
  const title = formatStepTitle(step.id);
  await throwIfPauseOrCancelRequested(`the next step is "${title}"`, withAllowedRequests(conditions, context));
  // The process is also stopped when it loses the cluster lock. It still undoes its changes, but must not begin anything new.
  if (conditions.requests === 'pause-and-cancel' && context.stop.aborted) throw new ProcessStoppedError(step);
  if (!conditions.needsOpenWindow) return;
  assertWindowOpen(`the step "${title}" was not started`, context);
  assertNotTooLate(step.machine, context);
}

function hasDisruptionBegun(machine: string, context: RunContext): boolean {
  return [...context.state().steps.values()].some(
    ({ step, status }) => step.machine === machine && status !== 'waiting' && isDisruptiveStep(step),
  );
}

function getConditions(step: Step, progress: StepSituation['progress'], context: RunContext): StepConditions {
  const { traits } = getStepHandler(step, context.runtime.stages);
  const startedSteps = [...context.state().steps.values()].flatMap((state) => (state.status === 'waiting' ? [] : [state.step]));
  return getStepConditions({ step, restoresService: traits.restoresNode === true, progress, startedSteps });
}

function withAllowedRequests({ requests }: StepConditions, context: RunContext): RunContext {
  if (requests === 'none') return ignoringControlRequests(context);
  return requests === 'pause' ? ignoringCancellation(context) : context;
}

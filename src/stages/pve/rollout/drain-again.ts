/**
 * Empties a node once more when a run resumes before its upgrade or reboot: a power cut or a person may have started guests there, and a pause has
 * removed its guards.
 */
import { upgradeUnitName } from '../../../clients/linux/unit-names.ts';
import { getNodeBootId, getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { Step, StepKind } from '../../../model/plan/step.ts';
import { planStepsToRepeat } from '../plan/node-steps.ts';
import { isGuestShutdownPending, skipShutdownInDrains, repeatGuestShutdown, findEarlyShutdownReason } from '../plan/guest-shutdown.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { freshStateMaxAgeMs, waitForNodeFacts } from '../steps/wait-for-checks.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import type { PlannedWave } from '../../../engine/journal/run-state.ts';

/**
 * Nothing when the upgrade is over or at work, or when the node is still being emptied for it.
 * @param afterPause a person has looked at a node that was booted in the middle of its upgrade; until then the upgrade itself pauses
 * @throws PauseError, ProcessStoppedError
 */
export async function drainAgainBeforeUpgrade(node: string, before: PlannedWave, context: RunContext, afterPause: boolean): Promise<void> {
  const upgrade = findStepOfKind(before, 'upgrade');
  const drain = findStepOfKind(before, 'drain');
  if (upgrade === undefined || isStepDone(upgrade, context) || (drain !== undefined && !isStepDone(drain, context))) return;
  const snapshot = await waitForNodeFacts(node, context, freshStateMaxAgeMs);
  if (listOwnUnits(node, snapshot).some((unit) => unit.startsWith(upgradeUnitName(context.state().run)))) return;
  const booted = hasBootedSinceStepStart(upgrade, snapshot, context);
  if (booted && !afterPause) return;
  const emptied = drain === undefined ? [] : planRepeatedDrain(node, snapshot, before, context);
  await executeRepeatedSteps(node, booted ? [...emptied, buildRepeatedUpgradeStep(upgrade, context)] : emptied, context);
}

/** @throws PauseError, ProcessStoppedError */
export async function drainAgainBeforeReboot(node: string, after: PlannedWave, context: RunContext): Promise<void> {
  const reboot = findStepOfKind(after, 'reboot');
  if (reboot === undefined || isStepDone(reboot, context)) return;
  const snapshot = await waitForNodeFacts(node, context);
  if (hasBootedSinceStepStart(reboot, snapshot, context)) return;
  await executeRepeatedSteps(node, planRepeatedDrain(node, snapshot, after, context), context);
}

function planRepeatedDrain(node: string, snapshot: ClusterState, wave: PlannedWave, context: RunContext): readonly Step[] {
  const { steps: known, loans } = context.state();
  const isSpared =
    isGuestShutdownPending(wave.steps, (step) => isStepDone(step, context)) ||
    sparesNewlyStartedGuests(findStepOfKind(wave, 'upgrade'), context);
  const again = planStepsToRepeat(node, snapshot, context.runtime.config, wave.steps, loans, isSpared);
  const last = findStepOfKind(wave, 'stop-guests');
  const steps = isSpared ? skipShutdownInDrains(again) : last === undefined ? again : repeatGuestShutdown(again, last);
  return steps.filter(({ id }) => known.get(id)?.status !== 'waiting');
}

/** No guest could be spared when the node was emptied for this upgrade. */
function sparesNewlyStartedGuests(upgrade: Step | undefined, { runtime: site }: RunContext): boolean {
  return upgrade?.kind === 'upgrade' && site.config.drain !== 'always' && findEarlyShutdownReason(upgrade.set) === undefined;
}

async function executeRepeatedSteps(node: string, steps: readonly Step[], context: RunContext): Promise<void> {
  if (steps.length > 0) await context.record({ type: 'steps.planned', wave: `again:${node}`, steps });
  for (const step of steps) await executeStep(step, context);
}

/** It begins anew, and may find packages half installed by itself. */
function buildRepeatedUpgradeStep(upgrade: Step, context: RunContext): Step {
  const state = context.state().steps.get(upgrade.id);
  const whole = state?.status === 'in-flight' && state.remembered['whole'] === true;
  return upgrade.kind === 'upgrade' && whole ? { ...upgrade, wholeBefore: true } : upgrade;
}

/** Whether the node has booted since this step began. */
function hasBootedSinceStepStart(step: Step, snapshot: ClusterState, context: RunContext): boolean {
  const state = context.state().steps.get(step.id);
  // Early journals do not have it with an upgrade.
  const bootId = state?.status === 'in-flight' ? state.remembered['bootId'] : undefined;
  return bootId !== undefined && bootId !== getNodeBootId(snapshot, step.node);
}

function findStepOfKind(wave: PlannedWave, kind: StepKind): Step | undefined {
  return wave.steps.find((step) => step.kind === kind);
}

function isStepDone(step: Step, context: RunContext): boolean {
  return context.state().steps.get(step.id)?.status === 'done';
}

function listOwnUnits(node: string, snapshot: ClusterState): readonly string[] {
  const { host } = getNodeOrThrow(snapshot, node);
  return host.answered && host.facts.ourUnits.known ? host.facts.ourUnits.value : [];
}

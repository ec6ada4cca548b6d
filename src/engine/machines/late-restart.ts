/** Handles a restart that turns out to be due only after a machine's upgrade, such as one that a package's script asks for. */
import type { MachinePlan } from '../../model/plan/plan.ts';
import type { RunContext } from '../run-context.ts';
import { catchAsSkipReason } from '../steps/failures.ts';
import { getMachineTurnSteps, isTurnReplanned } from './turn-steps.ts';
import type { MachineStage } from '../runtime.ts';

/**
 * Adds a restart to the turn if the machine asks for one and proxroll may restart it.
 *
 * @returns whether the machine answered that no restart is due.
 */
export async function planRestartAfterUpgrade(machinePlan: MachinePlan, stage: MachineStage, context: RunContext): Promise<boolean> {
  const { node, lateRestart } = machinePlan;
  const state = context.state();
  const { rest } = getMachineTurnSteps(node, state);
  const hasRestBegun = rest.some(({ id }) => state.steps.get(id)?.status !== 'waiting');
  if (lateRestart === undefined || isTurnReplanned(node, state) || hasRestBegun) return false;
  const reasons = await readReasons(machinePlan, stage, context);
  // If the machine cannot be queried, the verification step deals with that. The machine is asked again after that step.
  if ('why' in reasons) return false;
  if (reasons.length === 0) return true;
  await context.record({ type: 'steps.planned', wave: `after:${node}`, steps: [{ ...lateRestart, why: reasons.join('; ') }, ...rest] });
  return false;
}

/** Returns a note for the user if a machine that was patched without a restart needs one, or if that cannot be determined. */
export async function listPendingRestartNotes(
  machinePlan: MachinePlan,
  stage: MachineStage,
  context: RunContext,
): Promise<readonly string[]> {
  const reasons = await readReasons(machinePlan, stage, context);
  if ('why' in reasons) return [`whether it needs a restart is unknown: ${reasons.why}; next: proxroll plan`];
  return reasons.length === 0 ? [] : [`a restart is due (${reasons.join('; ')}); next: restart it`];
}

function readReasons({ node, steps: [step] }: MachinePlan, stage: MachineStage, context: RunContext) {
  return catchAsSkipReason(node, context.runtime, () => (step === undefined ? [] : (stage.readRestartReasons?.(step, context) ?? [])));
}

/** Predicts whether a manually requested run would be allowed to start. The service repeats this check once it holds the cluster lock. */
import { admitRun, mayIgnoreMaintenanceWindows, type OperatorTrigger, type RunAdmissionVerdict } from '../gates/admission.ts';
import { listClosedWindowFindings } from '../engine/safety/time-left.ts';
import type { CliActions, PlanResult } from './interfaces.ts';
import type { CliSession } from './session.ts';

/**
 * Checks whether a run with this plan would be allowed to start. The saved plan that has the requested digest is also loaded, because a
 * plan saved by an earlier release can only be compared by content and not by digest.
 */
export async function predictWhetherRunMayStart(
  session: CliSession,
  actions: CliActions,
  trigger: OperatorTrigger,
  { findings, plan }: Pick<PlanResult, 'findings' | 'plan'>,
): Promise<RunAdmissionVerdict> {
  const config = await session.config();
  const closedWindow = mayIgnoreMaintenanceWindows(trigger) ? [] : listClosedWindowFindings(config, session.environment.clock.now());
  const requestedPlan = trigger.plan === undefined ? undefined : await actions.readSavedPlan(trigger.plan);
  return admitRun({ trigger, config, findings: [...closedWindow, ...findings], plan, requestedPlan });
}

/** Predicts whether a manually requested run would be allowed to start. The service repeats this check once it holds the cluster lock. */
import {
  admitRun,
  limitAdmittedPlan,
  mayIgnoreMaintenanceWindows,
  type OperatorTrigger,
  type RunAdmissionVerdict,
} from '../gates/admission/admission.ts';
import { listClosedWindowFindings } from '../engine/time-budget/time-left.ts';
import type { Plan } from '../model/plan/plan.ts';
import type { CliActions, PlanResult } from './interfaces.ts';
import type { CliSession } from './session.ts';

/**
 * Checks whether a run with this plan would be allowed to start. If a plan digest was requested, the saved plan with that digest is loaded
 * too, because it says which restarts were shown.
 */
export async function predictWhetherRunMayStart(
  session: CliSession,
  actions: CliActions,
  trigger: OperatorTrigger,
  { findings, plan }: Pick<PlanResult, 'findings' | 'plan'>,
): Promise<RunAdmissionVerdict & { readonly admittedPlan: Plan }> {
  const config = await session.config();
  const closedWindow = mayIgnoreMaintenanceWindows(trigger) ? [] : listClosedWindowFindings(config, session.environment.clock.now());
  const requestedPlan = trigger.plan === undefined ? undefined : await actions.readSavedPlan(trigger.plan);
  const verdict = admitRun({ trigger, config, findings: [...closedWindow, ...findings], plan, requestedPlan });
  return { ...verdict, admittedPlan: verdict.kind === 'admit' ? limitAdmittedPlan(plan, { trigger, config, requestedPlan }) : plan };
}

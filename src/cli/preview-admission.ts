/** Predicts whether a manually requested run would be allowed to start. The service repeats this check once it holds the cluster lock. */
import { admitRun, type RunAdmissionVerdict } from '../gates/admission.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { CliActions, PlanResult } from './interfaces.ts';
import type { CliSession } from './session.ts';

/**
 * Checks whether a run with this plan would be allowed to start. The saved plan that has the requested digest is also loaded, because a
 * plan saved by an earlier release can only be compared by content and not by digest.
 *
 * @param digest - The digest of the plan that the operator asked for, if any.
 */
export async function predictWhetherRunMayStart(
  session: CliSession,
  actions: CliActions,
  digest: string | undefined,
  { findings, plan }: Pick<PlanResult, 'findings' | 'plan'>,
): Promise<RunAdmissionVerdict> {
  const trigger = { kind: 'operator', ...omitUndefined({ plan: digest }) } as const;
  const requestedPlan = digest === undefined ? undefined : await actions.readSavedPlan(digest);
  return admitRun({ trigger, config: await session.config(), findings, plan, requestedPlan });
}

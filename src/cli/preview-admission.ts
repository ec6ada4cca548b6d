/** Predicts whether a run that an operator requests would be admitted. The service repeats the check once it holds the cluster lock. */
import { admitRun, type AdmissionVerdict } from '../gates/admission.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { CliActions, PlanResult } from './interfaces.ts';
import type { CliSession } from './session.ts';

/**
 * The plan that was saved under the digest is passed to the gate, because a digest of an earlier release can only be matched by content.
 *
 * @param digest - The digest of the plan that the operator asked for, if any.
 */
export async function previewAdmission(
  session: CliSession,
  actions: CliActions,
  digest: string | undefined,
  { findings, plan }: Pick<PlanResult, 'findings' | 'plan'>,
): Promise<AdmissionVerdict> {
  const trigger = { kind: 'operator', ...omitUndefined({ plan: digest }) } as const;
  const requestedPlan = digest === undefined ? undefined : await actions.readSavedPlan(digest);
  return admitRun({ trigger, config: await session.config(), findings, plan, requestedPlan });
}

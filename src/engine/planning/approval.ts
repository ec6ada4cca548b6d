/** Stores which plan an administrator has approved for the timer. */
import { z } from 'zod';
import { triggerRequiresPlanApproval, type StoredPlanApproval } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { computePlanDigest } from '../../model/plan/plan-facts.ts';
import type { Plan } from '../../model/plan/plan.ts';
import { restoreLegacyRestartCauses } from '../../model/plan/possible-restarts.ts';
import { sanitizeRunReason, type ApprovalRecord } from '../../model/run/audit.ts';
import type { StateStore } from '../../ports/store.ts';
import { findPlanByDigest } from './saved-plans.ts';
import type { Config } from '../../config/schema.ts';

const path = 'approved.json';

const approvalSchema = z.object({
  digest: z.string().regex(/^[0-9a-f]{12}$/),
  by: z.string().optional(),
  atMs: z.number(),
  reason: z.string().optional(),
});

export type PlanApproval = ApprovalRecord;

export async function saveApproval(store: StateStore, approval: PlanApproval): Promise<void> {
  await store.write(path, `${JSON.stringify(approval)}\n`);
}

/** Returns `undefined` if there is no approval or its file is invalid. */
async function readApprovalFile(store: StateStore): Promise<PlanApproval | undefined> {
  const text = await store.read(path);
  // Stryker disable next-line ConditionalExpression,StatementDeletion: a missing file would also end as a syntax error.
  if (text === undefined) return undefined;
  try {
    const { data } = approvalSchema.safeParse(JSON.parse(text));
    return data && { digest: data.digest, atMs: data.atMs, ...omitUndefined({ by: data.by, reason: sanitizeRunReason(data.reason) }) };
  } catch (error) {
    // Stryker disable next-line ConditionalExpression: no file can cause another error here.
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * Returns the plan that was approved. The digests of release 0.5.0 did not cover possible restarts, so a plan that it saved again after the
 * approval may announce some that the approver has never seen.
 */
async function findApprovedPlan(store: StateStore, { digest, atMs }: PlanApproval): Promise<Plan | undefined> {
  const plan = await findPlanByDigest(store, digest);
  return plan !== undefined && plan.takenAtMs <= atMs ? restoreLegacyRestartCauses(plan) : plan;
}

/** Returns the stored approval. Its digest is recomputed from the saved plan, because an earlier release may have hashed it differently. */
export async function readApproval(store: StateStore): Promise<PlanApproval | undefined> {
  const approval = await readApprovalFile(store);
  if (approval === undefined) return undefined;
  const plan = await findApprovedPlan(store, approval);
  return plan === undefined ? approval : { ...approval, digest: computePlanDigest(plan) };
}

/** Returns the stored approval together with the plan that was approved. */
export async function readApprovedPlan(store: StateStore): Promise<(StoredPlanApproval & PlanApproval) | undefined> {
  const approval = await readApprovalFile(store);
  return approval === undefined ? undefined : { ...approval, ...omitUndefined({ plan: await findApprovedPlan(store, approval) }) };
}

/** Returns the targets of the approved plan, if it has any. They limit the next scheduled run, unless that run needs no approval. */
export async function readApprovedTargets(store: StateStore, config: Pick<Config, 'timer'>): Promise<readonly string[] | undefined> {
  return triggerRequiresPlanApproval({ kind: 'timer' }, config) ? (await readApprovedPlan(store))?.plan?.targets?.requested : undefined;
}

/** Deletes the stored plan approval. An approval given after `usedAtMs` is kept, because it is meant for the next run. */
export async function deleteApproval(store: StateStore, usedAtMs = Number.POSITIVE_INFINITY): Promise<void> {
  const { atMs = 0 } = (await readApprovalFile(store)) ?? {};
  if (atMs <= usedAtMs) await store.remove(path);
}

/** Determines which waits for new kernels apply to a run. */
import {
  getOriginalRunTrigger,
  mayIgnoreMaintenanceWindows,
  triggerRequiresPlanApproval,
  type RunTrigger,
  type UnfinishedRun,
} from '../../gates/admission/admission.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { KernelWaitPolicy } from '../../model/kernels/kernel-waits.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Plan } from '../../model/plan/plan.ts';
import type { Runtime } from '../context/runtime.ts';
import { readApprovedPlan } from './approval.ts';
import { findPlanByDigest } from './saved-plans.ts';
import { getAppliedScheduleName } from '../../config/schedules.ts';
import type { RunConfig } from '../../config/run-config.ts';

/**
 * Returns a copy of the runtime that plans kernels as this trigger must. A run that has a plan, is approved for one or was started for one
 * follows the decisions of that plan.
 *
 * @param run - The run that is resumed.
 * @param aheadMs - The time until the run starts, if it is planned in advance.
 */
export async function withKernelPolicy(runtime: Runtime, trigger: RunTrigger, run?: UnfinishedRun, aheadMs?: number): Promise<Runtime> {
  const origin = getOriginalRunTrigger(trigger, run);
  const plan = run?.plan ?? (await findRequiredPlan(runtime, origin));
  const skipsLeadNode = run?.plan === undefined ? mayIgnoreMaintenanceWindows(trigger, run) : run.ignoreWindows === true;
  const kernelPolicy: KernelWaitPolicy = {
    ...(origin.kind === 'timer' ? { waitsForSeries: true } : {}),
    ...(skipsLeadNode ? { skipsLeadNode } : {}),
    ...omitUndefined({ aheadMs, decided: plan?.kernelDecisions }),
  };
  return { ...runtime, config: { ...runtime.config, kernelPolicy } };
}

async function findRequiredPlan({ config, ports: { store } }: Runtime, origin: RunTrigger): Promise<Plan | undefined> {
  if (origin.kind === 'operator') return origin.plan === undefined ? undefined : findPlanByDigest(store, origin.plan);
  return triggerRequiresPlanApproval(origin, config) ? (await readApprovedPlan(store, getAppliedScheduleName(config)))?.plan : undefined;
}

/** Returns the policy for another look within one run, which must not change what an earlier look at the cluster has decided. */
export function continueKernelPolicy(
  { kernelPolicy }: Pick<RunConfig, 'kernelPolicy'>,
  earlier: ClusterState | undefined,
): KernelWaitPolicy {
  return { ...kernelPolicy, ...omitUndefined({ decided: earlier?.kernelDecisions }) };
}

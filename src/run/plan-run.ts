/** Makes the plan that a run will execute, and journals it only if the admission gate admits it. The cluster lock is held. */
import assert from 'node:assert/strict';
import { admitRun, getOrigin, requiresApproval, type Trigger, type Verdict } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import { Pause } from '../model/pause.ts';
import { planDigest } from '../model/plan-facts.ts';
import type { Plan } from '../model/plan.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { dropApproval, readApprovedPlan } from './approval.ts';
import { readHoldFor } from './cluster-hold.ts';
import type { Context } from './context.ts';
import { wholePlan } from './every-stage.ts';
import { saveBeside } from './runs.ts';
import { commandFor, differenceText, keepPlan } from './seen-plans.ts';
import type { Site } from './site.ts';
import type { RunState } from './state.ts';

/** The gate refused a run that has begun. Only package lists have changed, so the run is closed instead of paused. */
export class AdmissionRefusedError extends Error {
  override readonly name = 'AdmissionRefusedError';
  constructor(readonly verdict: Extract<Verdict, { kind: 'blocked' | 'held' }>) {
    super('the run was not admitted');
  }
}

/**
 * @param trigger who started this process, which need not be who began the run.
 * @throws AdmissionRefusedError, or Pause if an operator asked for another plan.
 */
export async function planRun(seen: Snapshot, context: Context, trigger: Trigger): Promise<void> {
  const { site } = context;
  const { config, ports } = site;
  const state = context.state();
  const { run, only } = state;
  const plan = await wholePlan(site, seen, only, new Set(state.nodesDone.map(({ node }) => node)));
  const findings = site.stages.nodes.check(seen, config, { run, only, refreshed: true });
  const [hold, approval] = [await readHoldFor(trigger, site), await readApprovedPlan(ports.store)];
  const verdict = admitRun({ trigger, config, hold, run: state, findings, plan, approval });
  if (verdict.kind !== 'admit') {
    await keepPlan(ports.store, plan);
    if (verdict.kind === 'plan-changed') throw await createPlanChangedPause(verdict.requested, plan, context);
    assert(verdict.kind === 'blocked' || verdict.kind === 'held', `the admission gate answered ${verdict.kind} to a complete request`);
    throw new AdmissionRefusedError(verdict);
  }
  await saveBeside(ports.store, run, 'snapshot.json', seen);
  await saveBeside(ports.store, run, 'plan.json', plan);
  await context.record({ type: 'plan.made', plan, findings });
  if (usesApproval(site, state, trigger)) await dropApproval(ports.store);
}

/** An approval counts for one run. A process that was killed right after it journaled the plan has not removed it yet. */
export async function dropUsedApproval(site: Site, state: RunState, trigger: Trigger): Promise<void> {
  if (state.plan !== undefined && usesApproval(site, state, trigger))
    await dropApproval(site.ports.store, Math.max(state.beganAtMs, state.plan.takenAtMs));
}

function usesApproval({ config }: Site, state: RunState, trigger: Trigger): boolean {
  return state.approved !== undefined || requiresApproval(getOrigin(trigger, state), config);
}

async function createPlanChangedPause(requested: string, plan: Plan, context: Context): Promise<Pause> {
  const { site } = context;
  const { only, rebootOnly } = context.state();
  const asked = {
    nodes: only,
    ...defined({ stages: site.onlyStages, renew: site.renew }),
    ...(rebootOnly === 'all' ? { rebootOnly: true as const } : {}),
  };
  return new Pause('plan.moved', {
    what: `the cluster is not as it was when plan ${requested} was approved`,
    seen: await differenceText(site.ports.store, requested, plan),
    next: `proxroll cancel; look at what would be done now: ${commandFor('plan', asked)}; then: ${commandFor('run', { ...asked, plan: planDigest(plan) })}`,
  });
}

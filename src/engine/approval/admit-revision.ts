/**
 * Enforces `admitPlanRevision` wherever a run plans again, and journals the revised plan before anything acts on it.
 *
 * A run plans again for its hooks when a process starts; for a node at the start of its turn, after its upgrade and after a pause; for Ceph
 * restarts; and for a machine whose turn was paused or falls into a later window.
 */
import assert from 'node:assert/strict';
import { admitPlanRevision, type PlanRevisionRequest } from '../../gates/approval/plan-revision.ts';
import type { PlanWidening } from '../../gates/approval/plan-differences.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { type Plan, listPlannedTurns, getTurnMachine } from '../../model/plan/plan.ts';
import { addDisruptedGuests, addHooks, removeHooks } from '../../model/plan/revise-plan.ts';
import type { Step } from '../../model/plan/step.ts';
import { wholeRunSubject } from '../../model/hooks/hook.ts';
import { PauseError } from '../../model/run/pause.ts';
import { formatList } from '../../model/text/format.ts';
import { listHooksOfSteps } from '../hooks/plan-hooks.ts';
import { createLostHookPause, giveUpAfterHook, listLostAfterCalls } from '../hooks/lost-hooks.ts';
import type { RunContext } from '../context/run-context.ts';
import { listGuestsDisruptedBySteps } from './disrupted-guests.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export function getAdmittedPlan(context: RunContext): Plan {
  const { plan } = context.state();
  assert(plan !== undefined, 'the run has no plan yet');
  return plan;
}

/**
 * Makes the revised plan the run's plan.
 *
 * @param withdrawnOn - The node whose repositories no longer offer a planned update.
 * @throws PauseError if the run may not widen its plan in this way.
 */
export function admitRevisedPlan(revised: Plan, context: RunContext, withdrawnOn?: string): Promise<void> {
  return enforceRevision({ revised, withdrawnOn }, context);
}

async function enforceRevision(
  revision: Pick<PlanRevisionRequest, 'revised' | 'withdrawnOn' | 'lostAfterCalls'>,
  context: RunContext,
): Promise<void> {
  const [admitted, { revised }] = [getAdmittedPlan(context), revision];
  const verdict = admitPlanRevision({ ...revision, admitted, run: context.state(), config: context.runtime.config });
  if (verdict.kind === 'pause') throw createWideningPause(verdict.widenings, verdict.id);
  if (verdict.widenings.length === 0 && computePlanDigest(revised) === computePlanDigest(admitted)) return;
  for (const { subject, what } of verdict.widenings.filter(isAboutPackages))
    await context.record({
      type: 'warned',
      subject,
      headline: `the available updates differ from the plan; ${what}`,
      advice: '',
      isPlanChange: true,
    });
  const added = verdict.widenings.filter((widening) => !isAboutPackages(widening)).map(formatWidening);
  await context.record({ type: 'plan.revised', plan: revised, added });
}

/** Returns the plan with the guests that a node's steps would now disrupt, and the hooks that they would run. */
export function addEffectsOfNodeSteps(plan: Plan, node: string, steps: readonly Step[], cluster: ClusterState, context: RunContext): Plan {
  const { config } = context.runtime;
  const revised = addDisruptedGuests(plan, node, listGuestsDisruptedBySteps(steps, plan, cluster, config));
  return addHooks(revised, listHooksOfSteps(steps, plan, cluster, context.runtime));
}

/**
 * Admits the guests that a node's steps would now disrupt, and the hooks that they would run.
 *
 * @throws PauseError
 */
export function admitNodeSteps(node: string, steps: readonly Step[], cluster: ClusterState, context: RunContext): Promise<void> {
  return admitRevisedPlan(addEffectsOfNodeSteps(getAdmittedPlan(context), node, steps, cluster, context), context);
}

/**
 * Admits the hooks of the configuration that this process has read, before any of them runs. A guest that the plan does not name yet is
 * admitted together with its hooks when its node's turn comes.
 *
 * @throws PauseError
 */
export async function admitConfiguredHooks(context: RunContext): Promise<void> {
  const plan = getAdmittedPlan(context);
  const done = new Set(context.state().nodesDone.map(({ machine }) => machine));
  const turns = listPlannedTurns(plan).filter((turn) => !done.has(getTurnMachine(turn)));
  const named = new Set([
    wholeRunSubject.title,
    ...turns.flatMap((turn) => [getTurnMachine(turn), ...listDisruptedGuests(turn).map(({ title }) => title)]),
  ]);
  const steps = turns.flatMap((turn): readonly Step[] => turn.steps);
  const hooks = listHooksOfSteps(steps, plan, context.getClusterState(), context.runtime, ({ title }) => named.has(title));
  const remaining = removeHooks(
    plan,
    ({ name, subjects }) => !Object.hasOwn(context.runtime.config.hooks, name) && subjects.some((title) => named.has(title)),
  );
  const lostAfterCalls = listLostAfterCalls(context);
  await enforceRevision({ revised: addHooks(remaining, hooks), lostAfterCalls }, context);
  for (const call of lostAfterCalls) await giveUpAfterHook(call, createLostHookPause(call), context);
}

function isAboutPackages({ kind }: PlanWidening): boolean {
  return kind === 'packages';
}

function formatWidening({ subject, what }: PlanWidening): string {
  return `${subject}: ${what}`;
}

function createWideningPause(widenings: readonly PlanWidening[], id: string): PauseError {
  const all = widenings.map(formatWidening).join('; ');
  const accept = rich`to continue with these changes: ${cmd`proxroll resume --accept ${id}`}`;
  const acceptable = [{ id, subject: 'plan', headline: all }];
  if (widenings.some(({ kind }) => kind === 'undo'))
    return new PauseError('plan.moved', {
      headline: 'the run can no longer undo what a hook has done',
      evidence: all,
      advice: rich`restore the hook in the configuration, then: ${cmd`proxroll resume`}; or undo it by hand, then: ${cmd`proxroll resume --accept ${id}`}`,
      acceptable,
    });
  if (!widenings.every(isAboutPackages))
    return new PauseError('plan.moved', {
      headline: 'the run would now do more than its plan announced',
      evidence: all,
      advice: rich`${accept}; or end the run: ${cmd`proxroll cancel`}`,
      acceptable,
    });
  return new PauseError('plan.moved', {
    headline: `the pending updates on ${formatList(widenings.map(({ subject }) => subject))} have changed since the plan was made`,
    evidence: widenings.length === 1 ? widenings.map(({ what }) => what).join() : all,
    advice: rich`${accept}; or, to always accept other packages, set "on_repository_change: continue", then: ${cmd`proxroll resume`}; or end the run: ${cmd`proxroll cancel`}`,
    acceptable,
  });
}

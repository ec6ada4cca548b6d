/** What a person reads before agreeing to a run: the plan, and what stands against it. */
import { pluralize } from '../model/text/format.ts';
import type { Finding } from '../model/run/finding.ts';
import { computePlanDigest } from '../model/plan/plan-facts.ts';
import { isEmptyPlan, type Plan } from '../model/plan/plan.ts';
import { formatFindings, type TextOutputOptions } from '../report/plan/findings.ts';
import { formatPlan, formatPlanSummary } from '../report/plan/plan.ts';
import type { RunRequest } from '../engine/lifecycle/run-request.ts';
import { formatProxrollCommand } from '../engine/planning/saved-plans.ts';
import type { RunState } from '../engine/journal/run-state.ts';
import type { CliActions } from './interfaces.ts';
import { Exit } from './exit-codes.ts';
import { CommandRefusedError } from './errors.ts';

/** It may take a while, and without a word people take that for hanging. */
export function formatRefreshNotice(machines: number): string {
  return `Refreshing the package lists of ${pluralize(machines, 'machine')} …`;
}

/** The findings come last: they decide, and the end is what stays on the screen. */
export function formatPlanWithFindings(
  findings: readonly Finding[],
  plan: Plan,
  options: TextOutputOptions,
  earlier: readonly RunState[] = [],
): string {
  const telling = findings.filter((finding) => finding.severity !== 'info');
  if (isEmptyPlan(plan) && telling.length === 0) return formatPlan(plan, options);
  return `${formatPlan(plan, options, earlier)}\n${formatFindings(telling, options, formatPlanSummary(plan, earlier))}`;
}

/**
 * @param asked what that plan was made for
 * @param isShown whether the new one was printed just before
 */
export async function buildPlanChangedError(
  actions: CliActions,
  approved: string,
  plan: Plan,
  asked: RunRequest,
  isShown: boolean,
): Promise<CommandRefusedError> {
  const look = isShown ? 'what would be done now is shown above; to do that' : `look at it: ${formatProxrollCommand('plan', asked)}; then`;
  return new CommandRefusedError(
    `plan ${approved} is not what would be done now, so nothing was started`,
    await actions.describePlanDifference(approved, plan),
    isEmptyPlan(plan)
      ? 'nothing is left to be done'
      : `${look}: ${formatProxrollCommand('run', { ...asked, plan: computePlanDigest(plan) })}`,
    Exit.blocked,
  );
}

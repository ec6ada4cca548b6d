/** Formats what the user reads before confirming a run: the plan and the findings. */
import { pluralize } from '../../model/text/format.ts';
import type { Finding } from '../../model/run/finding.ts';
import { computePlanDigest } from '../../model/plan/plan-digest.ts';
import { isEmptyPlan, type Plan } from '../../model/plan/plan.ts';
import { formatFindings, type TextOutputOptions } from '../../report/plan/findings.ts';
import { formatPlan, formatPlanSummary } from '../../report/plan/plan.ts';
import type { RunRequest } from '../../engine/service-options/run-request.ts';
import { formatProxrollCommand } from '../../engine/approval/saved-plans.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { CliActions } from '../interfaces.ts';
import { Exit } from '../errors/exit-codes.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { describeNodeLimit, type NodeLimit } from '../../model/run/node-limit.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import { rich } from '../../model/text/rich-text.ts';
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';

/**
 * Formats the notice that is shown while package lists are refreshed. The refresh can be slow, and the command would otherwise seem to
 * hang.
 */
export function formatPackageListReuseNotice(reused: readonly CompletedListRefresh[], nowMs: number): string {
  const minutes = Math.max(1, Math.ceil((nowMs - Math.min(...reused.map(({ atMs }) => atMs))) / 60_000));
  return `The package lists of ${pluralize(reused.length, 'machine')} are up to ${minutes} min old. To refresh them: proxroll updates --refresh`;
}

export function formatPackageListRefreshNotice(machines: number): string {
  return `Refreshing the package lists of ${pluralize(machines, 'machine')} …`;
}

/**
 * Formats a plan followed by the findings of the checks. The findings matter most, so they come last, where they stay visible on the
 * screen.
 */
export function formatPlanWithFindings(
  findings: readonly Finding[],
  plan: Plan,
  options: TextOutputOptions,
  earlier: readonly RunState[] = [],
): string {
  const relevant = findings.filter((finding) => finding.severity !== 'info');
  if (isEmptyPlan(plan) && relevant.length === 0) return formatPlan(plan, options);
  // An empty plan has just said that it is empty.
  const summary = isEmptyPlan(plan) ? 'nothing blocks a run' : formatPlanSummary(plan, earlier);
  return `${formatPlan(plan, options, earlier)}\n${formatFindings(relevant, options, summary)}`;
}

/**
 * Builds the error for `run --plan DIGEST` when the current plan no longer matches the digest.
 *
 * @param request The options that the plan was made with. The suggested commands repeat them.
 * @param isShown True if the new plan has just been printed.
 */
export async function buildPlanChangedError(
  actions: CliActions,
  approved: string,
  plan: Plan,
  request: RunRequest,
  isShown: boolean,
): Promise<CommandRefusedError> {
  const reviewHint = isShown
    ? 'the current plan is shown above; to run it'
    : rich`review the current plan: ${formatProxrollCommand('plan', request)}; then`;
  return new CommandRefusedError(
    `plan ${approved} is out of date, so nothing was started`,
    await actions.describePlanDifference(approved, plan),
    isEmptyPlan(plan)
      ? 'there is nothing left to do'
      : rich`${reviewHint}: ${formatProxrollCommand('run', { ...request, plan: computePlanDigest(plan) })}`,
    Exit.blocked,
  );
}

export function formatTimerLimits(limits: readonly NodeLimit[], width: number): string {
  const lines = [...limits.map((limit) => `While this lasts, ${describeNodeLimit(limit)}.`), 'It does the rest of the plan.'];
  return lines.flatMap((line) => wrapText(line, width)).join('\n');
}

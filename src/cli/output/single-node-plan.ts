/** Shows the plan of a drain or a rollback before it starts. */
import { listAcceptableFindings } from '../../gates/admission/acceptable-findings.ts';
import { isBlockingFinding } from '../../model/run/finding.ts';
import { describeAcceptancesOrThrow } from '../options/acceptances.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliActions, PlanResult } from '../interfaces.ts';
import { notStartedOutput } from '../json/status.ts';
import { formatPlanWithFindings } from './plan-output.ts';
import type { CliSession } from '../session.ts';
import { identifyClusterGuests } from '../../model/guests/guest-identities.ts';

/**
 * Prints the plan with its findings, and ends the command if they block it or it is a dry run.
 *
 * @throws CommandRefusedError if an accepted id matches none of the findings.
 */
export async function presentSingleNodePlan(
  session: CliSession,
  actions: CliActions,
  { cluster, plan, findings }: PlanResult,
  {
    accept = [],
    dryRun,
    json,
  }: { readonly accept: readonly string[] | undefined; readonly dryRun: true | undefined; readonly json: true | undefined },
): Promise<'may-start' | 'ended'> {
  const text = formatPlanWithFindings(findings, plan, session.textOptions(), await actions.readEarlierRuns(''));
  session.addGuestIdentities(identifyClusterGuests(cluster), plan);
  if (json) session.printNotice(text);
  else session.print(text);
  if (findings.some(isBlockingFinding)) {
    if (json) session.printJson(notStartedOutput, { outcome: 'blocked', findings });
    session.exit = Exit.blocked;
    return 'ended';
  }
  for (const notice of describeAcceptancesOrThrow(accept, listAcceptableFindings(findings))) session.printNotice(notice);
  if (!dryRun) return 'may-start';
  if (json) session.printJson(notStartedOutput, { outcome: 'dry-run', findings, plan });
  session.printNotice('Dry run: nothing was changed.');
  return 'ended';
}

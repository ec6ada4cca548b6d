/** Withdraws approvals for the command line and the web UI, and says what that has achieved. */
import { isRunOver } from '../engine/journal/run-state.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { defaultScheduleName, getScheduleName } from '../model/schedules/run-schedule.ts';
import { formatScheduleNames } from '../model/schedules/schedule-status.ts';
import type { CliActions } from './interfaces.ts';

export interface ApprovalWithdrawal {
  /** The schedules that had an approval. */
  readonly withdrawn: readonly string[];
  /** The unfinished run that has already used its approval. A withdrawal does not stop it. */
  readonly usedByRun?: string;
}

/** Without a name, no approval is left. */
export async function withdrawApproval(actions: CliActions, schedule: string | undefined): Promise<ApprovalWithdrawal> {
  const withdrawn = await actions.withdrawApprovals(schedule);
  const approvedRun = (await actions.readRuns())
    .flatMap((run) => (run.kind === 'read' && !isRunOver(run.state) ? run.state : []))
    .filter((state) => schedule === undefined || getScheduleName(state) === schedule)
    .find(({ approval }) => approval !== undefined);
  return { withdrawn, ...omitUndefined({ usedByRun: approvedRun?.run }) };
}

export function describeWithdrawal({ withdrawn, usedByRun }: ApprovalWithdrawal): string {
  const names = withdrawn.some((name) => name !== defaultScheduleName) ? ` for ${formatScheduleNames(withdrawn)}` : '';
  const result = withdrawn.length === 0 ? 'There was no approval to withdraw' : `The approval was withdrawn${names}`;
  return usedByRun === undefined
    ? result
    : `${result}. Run ${usedByRun} has already used its approval and can still continue. To end it: proxroll cancel`;
}

/** Reads the files that hold the approvals. Each schedule has its own. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { sanitizeRunReason, type ApprovalRecord } from '../../model/run/audit.ts';
import { getScheduleFilePath, listStoredScheduleNames } from '../../model/schedules/run-schedule.ts';
import type { StateStore } from '../../ports/store.ts';

/** A `used` approval belongs to an unfinished run of the timer. It becomes valid again if that run leaves its work due. */
type ApprovalState = 'valid' | 'used';

export function getApprovalPath(schedule: string, state?: ApprovalState): string {
  return getScheduleFilePath(schedule, state === 'used' ? 'used-approval.json' : 'approved.json');
}

const approvalSchema = z.object({
  digest: z.string().regex(/^[0-9a-f]{12}$/),
  by: z.string().optional(),
  atMs: z.number(),
  reason: z.string().optional(),
});

/** Returns `undefined` if there is no approval or its file is invalid. */
export async function readApprovalFile(store: StateStore, schedule: string, state?: ApprovalState): Promise<ApprovalRecord | undefined> {
  const text = await store.read(getApprovalPath(schedule, state));
  // Stryker disable next-line ConditionalExpression,StatementDeletion: a missing file would also end as a syntax error.
  if (text === undefined) return undefined;
  try {
    const { data } = approvalSchema.safeParse(JSON.parse(text));
    return data && { digest: data.digest, atMs: data.atMs, ...omitUndefined({ by: data.by, reason: sanitizeRunReason(data.reason) }) };
  } catch (error) {
    // Stryker disable next-line ConditionalExpression: no file can cause another error here.
    if (error instanceof SyntaxError) return undefined;
    // Stryker disable next-line StatementDeletion: for the same reason, this is never reached.
    throw error;
  }
}

export async function listApprovedDigests(store: StateStore): Promise<readonly string[]> {
  const approvals = await Promise.all(
    (await listStoredScheduleNames(store)).flatMap((schedule) => [
      readApprovalFile(store, schedule, 'used'),
      readApprovalFile(store, schedule),
    ]),
  );
  return approvals.flatMap((approval) => approval?.digest ?? []);
}

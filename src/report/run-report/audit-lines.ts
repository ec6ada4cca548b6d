/** Words who approved and started a run and why, for every view that shows it. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { ApprovalRecord } from '../../model/run/audit.ts';
import { formatDateTime } from '../terminal/time-format.ts';

export interface RunAudit extends Pick<RunState, 'by' | 'isDirectStart' | 'approval'> {
  readonly startReason?: string;
}

export function getRunAudit({ by, reason, isDirectStart, approval }: RunState): RunAudit {
  return omitUndefined({ by, startReason: reason, isDirectStart, approval });
}

/** The user who started the run and the time are part of the run's headline, so these lines only add to it. */
export function listAuditLines({
  startReason,
  isDirectStart,
  approval,
  cancelledBy,
}: RunAudit & { readonly cancelledBy?: string }): readonly string[] {
  return [
    ...(isDirectStart === true ? ['started with systemctl start, which does not record the user'] : []),
    ...(startReason === undefined ? [] : [`reason: ${startReason}`]),
    ...(approval === undefined ? [] : [describeApproval(approval)]),
    ...(cancelledBy === undefined ? [] : [`cancelled by ${cancelledBy}`]),
  ];
}

export function describeApproval({ digest, by, atMs, reason }: ApprovalRecord): string {
  return `plan ${digest} approved ${formatDateTime(atMs)}${by === undefined ? '' : ` by ${by}`}${formatReasonSuffix(reason)}`;
}

/** Returns a phrase such as `approved by anna, reason: CHG-1` for a list of runs. The list is empty if no person is known. */
export function listResponsiblePeople({
  by,
  trigger,
  reason,
  approval,
}: Pick<RunState, 'by' | 'trigger' | 'reason' | 'approval'>): readonly string[] {
  const describe = (verb: string, name: string | undefined, why: string | undefined) =>
    name === undefined && why === undefined ? [] : [`${verb}${name === undefined ? '' : ` by ${name}`}${formatReasonSuffix(why)}`];
  return [...describe('approved', approval?.by, approval?.reason), ...describe('started', trigger === 'timer' ? undefined : by, reason)];
}

export function formatReasonSuffix(reason: string | undefined): string {
  return reason === undefined ? '' : `, reason: ${reason}`;
}

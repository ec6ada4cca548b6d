/** Describes the JSON that says who approved and started a run, and why. */
import type { ApprovalRecord } from '../../model/run/audit.ts';
import type { RunAudit } from '../../report/run-report/audit-lines.ts';
import { flag, named, number, object, optional, text, type Fields } from './json-type.ts';

export const approvalRecord = named(
  'ApprovalRecord',
  'The approval of a plan.',
  object<ApprovalRecord>({
    digest: [text, 'The digest of the approved plan.'],
    by: [optional(text), 'Who approved it.'],
    atMs: [number, 'When.'],
    reason: [optional(text), 'The reason that they gave.'],
  }),
);

export const auditFields: Fields<RunAudit> = {
  by: [optional(text), 'Who started the run.'],
  startReason: [optional(text), 'The reason that they gave with `--reason` or in the web UI.'],
  isDirectStart: [flag, 'True if the run was started with `systemctl start`, which does not record the user.'],
  approval: [optional(approvalRecord), 'The approval that the run has used.'],
};

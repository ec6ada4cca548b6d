/** Renders the buttons that stop a machine's reminders, and bring them back. */
import { needsAttention, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { maxRunReasonLength } from '../../../model/run/audit.ts';
import { markup, type SafeHtml } from '../../../report/html/markup.ts';
import { findMissingPrivileges } from '../../auth/permissions.ts';
import { getTargetPermissionScope } from '../../auth/scope.ts';
import { renderButtons, type Button, type WebUiUser } from '../buttons.ts';
import { getMachineTarget } from './machine-run.ts';

export function renderDismissButtons({ row, summary, problems = [] }: SummarizedRow, account: WebUiUser): SafeHtml {
  const target = getMachineTarget(row);
  const viewer: WebUiUser = {
    ...account,
    findMissing: (action) => findMissingPrivileges(account.permissions, action, getTargetPermissionScope(target)),
  };
  const hasDoubt = row.kind !== 'node' && problems.some(({ kind }) => kind === 'doubt');
  const dismiss: Button = {
    action: 'dismiss',
    label: 'Dismiss',
    fields: { target },
    confirmation: {
      question: `Stop the reminders for ${row.title}?`,
      consequences: [
        'You still hear of any new cause. This page and the reports show your name and reason.',
        ...(hasDoubt
          ? [
              'Without an end date, it is accepted although it may be broken, and the copy from before its update is no longer kept for that.',
            ]
          : []),
      ],
      label: 'Stop the reminders',
      inputs: markup`<label class="reason">Reason<input type="text" name="reason" maxlength="${maxRunReasonLength}" placeholder="Optional"></label>
        <label class="reason">Until (optional)<input type="date" name="until"></label>`,
    },
  };
  const undo: Button = { action: 'undo-dismissal', label: 'Undo the dismissal', fields: { target } };
  const isDismissed = problems.some(({ dismissal }) => dismissal !== undefined);
  const isCovered = isDismissed && problems.every(({ dismissal, facts }) => dismissal !== undefined && facts?.hasOtherCause !== true);
  return renderButtons(viewer, needsAttention(summary.level) && !isCovered ? dismiss : undefined, isDismissed ? undo : undefined);
}

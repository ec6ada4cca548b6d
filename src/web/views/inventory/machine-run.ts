/** Renders the part of a machine's page that plans a run for this machine alone, and then starts it. */
import type { InventoryRow } from '../../../model/inventory/inventory.ts';
import { isEmptyPlan } from '../../../model/plan/plan.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { findMissingPrivileges, getClusterVisibility } from '../../auth/permissions.ts';
import { getPlanPermissionScope, getTargetPermissionScope } from '../../auth/scope.ts';
import { findUnfinishedDisplayedRun, listDisplayedRuns, type OfferedPlan, type WebUiViewData } from '../../page-data.ts';
import { renderButtons, type Button, type WebUiUser } from '../buttons.ts';
import { getMachineTarget } from './machine-link.ts';
import { createStartButton, describeLatestPlan } from '../plan/plan-buttons.ts';
import { renderTurns, renderWarnings } from '../plan/plan.ts';
import { findCurrentRequest, renderRequest } from '../start-notices.ts';
import { isLeftAlone } from '../../../model/inventory/machine-summary.ts';

/** Returns the digest of the plan that was last made for this target, unless a run has begun since. */
export function findTargetPlanDigest(target: string, data: WebUiViewData): string | undefined {
  const request = findCurrentRequest(data);
  return request?.target === target ? request.plan : undefined;
}

/** @param others - The machine's further buttons, which share the row. */
export function renderMachineRun(
  row: InventoryRow,
  planned: OfferedPlan | undefined,
  data: WebUiViewData,
  account: WebUiUser,
  others: readonly (Button | undefined)[],
): SafeHtml {
  const target = getMachineTarget(row);
  const { permissions } = account;
  const viewer: WebUiUser = {
    ...account,
    findMissing: (action) =>
      findMissingPrivileges(
        permissions,
        action,
        action === 'start' ? getPlanPermissionScope(planned?.plan) : getTargetPermissionScope(target, permissions),
      ),
  };
  const isBusy = findUnfinishedDisplayedRun(data.stored) !== undefined;
  if (isLeftAlone(row) || row.hold !== undefined || isBusy)
    return markup`<section id="machine-run"><div>${isBusy && row.enrolled ? markup`<p class="soft">A run for this machine can start once <a href="/">the current run</a> has ended.</p>` : emptyHtml}</div>
    <div>${renderButtons(viewer, ...others)}</div></section>`;
  const request = findCurrentRequest(data);
  const isOwn = request?.target === target && request.action !== 'plan-rollback';
  const planButton: Button = {
    action: 'plan-machine',
    label: planned === undefined ? 'Plan a run for this machine' : 'Plan again',
    fields: { target },
  };
  const hasFullView = getClusterVisibility(permissions) === 'full';
  // Only the facts say whether the maintenance window is open.
  const awaitsFacts = hasFullView && planned !== undefined && data.rootFacts === undefined;
  return markup`<section id="machine-run">
    <div>${isOwn ? renderRequest(data) : emptyHtml}${planned === undefined ? emptyHtml : renderSummary(planned, data, hasFullView)}</div>
    <div>${isOwn && request.answeredAtMs === undefined ? emptyHtml : renderButtons(viewer, planned && createStartButton(planned, data), planButton, ...others)}
    ${awaitsFacts ? markup`<p class="soft">The schedule is not known yet.</p>` : emptyHtml}</div>
    ${planned !== undefined && hasFullView ? renderTurns(planned.plan, listDisplayedRuns(data.stored)) : emptyHtml}</section>`;
}

/** A plan may name other machines, so an account that sees only a part of the cluster gets no details. */
function renderSummary(planned: OfferedPlan, { stored }: WebUiViewData, hasFullView: boolean): SafeHtml {
  const brief = isEmptyPlan(planned.plan) ? 'a run would install nothing' : 'a run is planned';
  return markup`<h2>${toSentenceCase(hasFullView ? describeLatestPlan(planned, stored).summary : brief)}</h2>
    <p class="soft">Plan <code>${planned.digest}</code>, for this machine only</p>${hasFullView ? renderWarnings(planned.findings) : emptyHtml}`;
}

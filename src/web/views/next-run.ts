/** Renders the overview's main action, and the card that says when the next run starts, what it would do and what keeps it from starting. */
import { getPlanPagePath } from '../../model/network/address.ts';
import { pluralize } from '../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { toSentenceCase } from './sentence-case.ts';
import type { WebUiViewData } from '../page-data.ts';
import { renderButtons, type Button, type WebUiUser } from './buttons.ts';
import { formatAge, renderBadge } from './components.ts';
import { renderLastRunLine } from './runs/last-run.ts';
import { createApprovalButton, createStartButton, createWithdrawButton, describeLatestPlan, isPlanOutdated } from './plan/plan-buttons.ts';
import { describeLaterHolds } from './plan/later-holds.ts';
import { groupBlockingFindings, groupWarnings } from './plan/plan.ts';
import { isCheckRunning, isRunStarting } from './start-notices.ts';
import { findNextSchedule } from '../schedule-facts.ts';
import { formatScheduledStart } from '../../report/terminal/time-format.ts';
import { createHoldButtons, renderHolds } from './holds.ts';

const maxListedHolds = 4;

export function renderNextRunCard(data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const holds = data.rootFacts?.holds ?? [];
  return markup`<div class="card next-run"><h2>Next run</h2>
    ${renderSchedule(data)}${renderPlanLine(data)}
    <div>${renderHolds(holds.slice(0, maxListedHolds))}${
      holds.length > maxListedHolds ? markup`<small>And ${holds.length - maxListedHolds} more holds.</small>` : emptyHtml
    }</div>
    <div>${renderButtons(viewer, ...chooseNextRunButtons(data).others, ...createHoldButtons(data))}</div>
    ${renderLastRunLine(data)}</div>`;
}

/**
 * Chooses the one button that takes the next run a step further: an approval that the timer waits for, or else the start, or else the plan
 * that both of them need. It goes into the overview's heading, and the others stay in the card.
 */
export function chooseNextRunButtons(data: WebUiViewData): { readonly main?: Button; readonly others: readonly Button[] } {
  const { planned } = data.stored;
  const [start, approval] = [planned && createStartButton(planned, data), planned && createApprovalButton(planned, data)];
  const plan = createPlanButton(data);
  const needsPlan =
    planned === undefined || isPlanOutdated(planned.plan, data.nowMs) || describeLaterHolds(planned.plan, data.stored) !== undefined;
  const main = approval ?? start ?? (needsPlan ? plan : undefined);
  const others = [start, approval, createWithdrawButton(data), plan].flatMap((button) =>
    button === undefined || button === main ? [] : { ...button, isPrimary: false },
  );
  return main === undefined ? { others } : { main: { ...main, isPrimary: true }, others };
}

/** Renders what the user should know before pressing the main button, or why no run can start. */
export function renderPlanCaveat({ stored }: WebUiViewData): SafeHtml {
  const { planned, schedule } = stored;
  const laterHolds = planned && describeLaterHolds(planned.plan, stored);
  if (laterHolds !== undefined) return markup`<p class="caveat warn"><a href="${getPlanPagePath(schedule)}">${laterHolds}</a></p>`;
  const blockers = groupBlockingFindings(planned?.findings ?? []).length;
  const warnings = groupWarnings(planned?.findings ?? []).length;
  if (blockers + warnings === 0) return emptyHtml;
  const text =
    blockers > 0
      ? `A run cannot start: ${pluralize(blockers, 'check')} failed.`
      : `The plan has ${pluralize(warnings, 'warning')} to read first.`;
  return markup`<p class="caveat warn"><a href="${getPlanPagePath(schedule)}">${text}</a></p>`;
}

/** The page's own check for updates plans all machines, so a named schedule needs its own. */
function createPlanButton(data: WebUiViewData): Button | undefined {
  const { planned, schedule } = data.stored;
  if (schedule === undefined || isCheckRunning(data) || isRunStarting(data)) return undefined;
  return { action: 'look', label: planned === undefined ? 'Plan this run' : 'Plan again', fields: { schedule } };
}

function renderSchedule(data: WebUiViewData): SafeHtml {
  const { rootFacts, helperState, stored, nowMs } = data;
  if (helperState === 'failed')
    return markup`<p class="when">Unknown</p><small>The schedule cannot be read, and this page keeps trying. For the reason, run <code>proxroll status</code></small>`;
  if (rootFacts === undefined) return markup`<p class="when soft">Loading&hellip;</p>`;
  const { isNextRunOnHold, schedules } = rootFacts;
  const first = findNextSchedule(schedules);
  const { nextRunAtMs, requiresApproval, approved } = first ?? rootFacts;
  if (nextRunAtMs === undefined)
    return markup`<p class="when">Not scheduled</p><small>To turn the timer on, run <code>proxroll setup</code></small>`;
  const when = formatScheduledStart(nextRunAtMs, nowMs);
  const isCurrent = approved?.digest === (stored.planned ?? approved)?.digest;
  const approval =
    approved === undefined
      ? renderBadge('warn', 'needs approval')
      : renderBadge(isCurrent ? 'good' : 'warn', isCurrent ? 'approved' : 'earlier plan approved');
  const badge = isNextRunOnHold === true ? renderBadge('warn', 'on hold') : requiresApproval === true ? approval : emptyHtml;
  return markup`<p class="when">${when} <span class="soft">${formatAge(nextRunAtMs, nowMs)}${first === undefined ? '' : `, schedule ${first.name}`}</span> ${badge}</p>`;
}

function renderPlanLine({ stored, nowMs }: WebUiViewData): SafeHtml {
  const { planned, schedule } = stored;
  if (planned === undefined && schedule !== undefined) return markup`<p>Plan this run to see what it would do, or to start it now.</p>`;
  if (planned === undefined) return markup`<p>Check for updates to see what a run would do, or to start one now.</p>`;
  return markup`<p>${toSentenceCase(describeLatestPlan(planned, stored).summary)}. <a href="${getPlanPagePath(schedule)}">View the plan</a></p>
    ${isPlanOutdated(planned.plan, nowMs) ? markup`<small>This plan was made ${formatAge(planned.plan.takenAtMs, nowMs)}. ${schedule === undefined ? 'Check for updates' : 'Plan again'} before you start a run.</small>` : emptyHtml}`;
}

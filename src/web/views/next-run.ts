/** Renders the card that says when the next run starts, what it would do and what keeps it from starting. */
import { pluralize } from '../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { capitalizeSentence } from '../../report/terminal/text-layout.ts';
import type { WebUiViewData } from '../page-data.ts';
import { renderButtons, type WebUiUser } from './buttons.ts';
import { formatAge, renderBadge } from './components.ts';
import { renderLastRunLine } from './last-run.ts';
import {
  createApprovalButton,
  createHoldButton,
  createStartButton,
  describeLatestPlan,
  formatScheduledStart,
  isPlanOutdated,
} from './plan-buttons.ts';
import { groupBlockingFindings } from './plan.ts';

const maxListedHolds = 4;

export function renderNextRunCard(data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { planned } = data.stored;
  const holds = data.rootFacts?.holds ?? [];
  return markup`<div class="card next-run"><h2>Next run</h2>
    ${renderSchedule(data)}${renderPlanLine(data)}
    <div>${holds.slice(0, maxListedHolds).map((text) => markup`<small>${capitalizeSentence(text)}</small>`)}${
      holds.length > maxListedHolds ? markup`<small>And ${holds.length - maxListedHolds} more holds.</small>` : emptyHtml
    }</div>
    <div>${renderButtons(viewer, planned && createStartButton(planned, data), planned && createApprovalButton(planned, data), createHoldButton(data))}</div>
    ${renderLastRunLine(data)}</div>`;
}

function renderSchedule({ rootFacts, nowMs }: WebUiViewData): SafeHtml {
  if (rootFacts === undefined) return markup`<p class="when soft">Loading&hellip;</p>`;
  const { isClusterOnHold, schedules } = rootFacts;
  const [first] = [...(schedules ?? [])].sort((a, b) => (a.nextRunAtMs ?? Infinity) - (b.nextRunAtMs ?? Infinity));
  const { nextRunAtMs, requiresApproval, approved } = first ?? rootFacts;
  if (nextRunAtMs === undefined)
    return markup`<p class="when">Not scheduled</p><small>To turn the timer on, run <code>systemctl enable --now proxroll.timer</code></small>`;
  const when = formatScheduledStart(nextRunAtMs, nowMs);
  const approval = approved !== undefined ? renderBadge('good', 'approved') : renderBadge('warn', 'needs approval');
  const badge = isClusterOnHold === true ? renderBadge('warn', 'on hold') : requiresApproval === true ? approval : emptyHtml;
  return markup`<p class="when">${when} <span class="soft">${formatAge(nextRunAtMs, nowMs)}${first === undefined ? '' : `, schedule ${first.name}`}</span> ${badge}</p>`;
}

function renderPlanLine({ stored, nowMs, rootFacts }: WebUiViewData): SafeHtml {
  const { planned } = stored;
  if (planned === undefined) return markup`<p>Check for updates to see what a run would do, or to start one now.</p>`;
  const blockers = groupBlockingFindings(planned.findings).length;
  return markup`<p>${capitalizeSentence(`${rootFacts?.schedules === undefined ? '' : 'for all machines: '}${describeLatestPlan(planned, stored).summary}`)}. <a href="/plan">View the plan</a></p>
    ${blockers === 0 ? emptyHtml : markup`<p class="note warn">A run cannot start: ${pluralize(blockers, 'check')} failed. The plan has the details.</p>`}
    ${isPlanOutdated(planned.plan, nowMs) ? markup`<small>This plan was made ${formatAge(planned.plan.takenAtMs, nowMs)}. Check for updates before you start a run.</small>` : emptyHtml}`;
}

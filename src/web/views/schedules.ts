/** Renders the state of each schedule, if the configuration has named ones. */
import { getPlanPagePath } from '../../model/network/address.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { formatScheduleNames } from '../../model/schedules/schedule-status.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { toSentenceCase } from './sentence-case.ts';
import { formatWeekdayDateTime } from '../../report/terminal/time-format.ts';
import type { WebUiViewData } from '../page-data.ts';
import type { ScheduleFacts } from '../schedule-facts.ts';
import { formatAge, renderBadge } from './components.ts';
import { renderAdvice } from '../../report/html/advice.ts';
import { formatNextRunNote } from '../../report/status/schedules.ts';
import { renderButtons, type WebUiUser } from './buttons.ts';
import { createHoldButtons, renderHolds } from './holds.ts';

export function renderScheduleList(data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const schedules = data.rootFacts?.schedules;
  if (schedules === undefined) return emptyHtml;
  return markup`<h2>Schedules</h2><ul class="schedules">${schedules.map((schedule) => renderSchedule(schedule, data, viewer))}</ul>`;
}

function renderSchedule(schedule: ScheduleFacts, data: WebUiViewData, viewer: WebUiUser): SafeHtml {
  const { rootFacts, nowMs } = data;
  const { name, settings, nextRunAtMs, isQueued, requiresApproval, approved, problems } = schedule;
  const approval = approved === undefined ? renderBadge('warn', 'needs approval') : renderBadge('good', 'approved');
  const next = nextRunAtMs === undefined ? 'not scheduled' : `${formatWeekdayDateTime(nextRunAtMs)}, ${formatAge(nextRunAtMs, nowMs)}`;
  const planPath = getPlanPagePath(name === defaultScheduleName ? undefined : name);
  return markup`<li class="card"><p><b>${name}</b> <span class="soft">${settings}</span>
    ${isQueued ? renderBadge('neutral', 'queued') : emptyHtml} ${requiresApproval ? approval : emptyHtml}</p>
    <p>Next run: ${next}${formatNextRunNote(schedule)}. <a href="${planPath}">${requiresApproval && approved === undefined ? 'Review and approve the plan' : 'View the plan'}</a></p>
    ${renderLastRun(schedule, nowMs)}
    ${problems.map(
      ({ kind, text, advice }) =>
        markup`<p class="${kind === 'left out' ? 'soft' : 'note warn'}"><b>${toSentenceCase(kind)}:</b> ${renderAdvice(text)}${advice === '' ? emptyHtml : markup`; ${renderAdvice(advice)}`}</p>`,
    )}<div>${renderHolds((rootFacts?.holds ?? []).filter((hold) => hold.schedule === name))}</div>
    <div>${viewer.findMissing('hold').length > 0 ? emptyHtml : renderButtons(viewer, ...createHoldButtons(data, name))}</div></li>`;
}

function renderLastRun({ lastRun, lastSuccessAtMs }: ScheduleFacts, nowMs: number): SafeHtml {
  if (lastRun === undefined) return markup`<p>It has not run yet.</p>`;
  const success = lastSuccessAtMs === undefined ? 'It has not succeeded yet.' : `Last success: ${formatAge(lastSuccessAtMs, nowMs)}.`;
  return markup`<p>Last run: <a href="/runs/${lastRun.run}">${lastRun.result}</a>, ${formatAge(lastRun.atMs, nowMs)}. ${lastRun.isSuccess ? emptyHtml : success}</p>`;
}

/** Says below an unfinished run which schedules wait for it. The run's own buttons are the way forward. */
export function renderWaitingSchedules({ rootFacts }: WebUiViewData, isPaused: boolean): SafeHtml {
  const names = (rootFacts?.schedules ?? [])
    .filter(({ isQueued, problems }) => isQueued || (isPaused && problems.some(({ kind }) => kind === 'held up')))
    .map(({ name }) => name);
  if (names.length === 0) return emptyHtml;
  return isPaused
    ? markup`<p class="note warn">This run holds up ${formatScheduleNames(names)}. Resume or cancel it, so that ${names.length === 1 ? 'that' : 'they'} can start.</p>`
    : markup`<p class="note neutral">Next after this run: ${formatScheduleNames(names)}.</p>`;
}

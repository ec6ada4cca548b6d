/** Renders the table of runs, newest first, with links to their pages. */
import { getRunOutcome, markIfInterrupted } from '../../../engine/outcome/outcome.ts';
import { isRunOver, type RunState } from '../../../engine/journal/run-state.ts';
import type { RunOutcome } from '../../../model/run/outcome.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { getDurationExcludingPausesMs } from '../../../model/time/active-duration.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { listResponsiblePeople } from '../../../report/run-report/audit-lines.ts';
import { formatRunOutcome } from '../../../report/status/results.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { renderBadge, renderSmall, type Tone } from '../components.ts';
import { describeRunPhase } from '../partial-view.ts';
import { isPausedByProblem, isRunActive } from './run.ts';

export const outcomeTones: Readonly<Record<RunOutcome, Tone>> = {
  running: 'live',
  interrupted: 'bad',
  paused: 'warn',
  drained: 'warn',
  finished: 'good',
  incomplete: 'bad',
  cancelled: 'neutral',
  postponed: 'warn',
  refused: 'warn',
};

interface RunColumns {
  readonly status: (state: RunState) => SafeHtml;
  readonly result: (state: RunState) => string;
  readonly origin?: (state: RunState) => SafeHtml;
}

export function renderRunList(runs: readonly RunState[], data: WebUiViewData): SafeHtml {
  return renderTable(runs, data, { status: renderStatus, result: describeResult, origin: renderOrigin });
}

/** A run's success may depend on hidden machines, and its reason is free text that may name them, so neither is shown. */
export function renderRestrictedRunList(runs: readonly RunState[], data: WebUiViewData): SafeHtml {
  return renderTable(runs, data, {
    status: (state) => (state.phase === 'finished' ? renderBadge('neutral', 'ended') : renderStatus(state)),
    result: describeRunPhase,
  });
}

function renderTable(runs: readonly RunState[], data: WebUiViewData, { status, result, origin }: RunColumns): SafeHtml {
  const states = runs.map((state) => markIfInterrupted(state, isRunActive(state, data)));
  if (states.length === 0) return markup`<h1>There has been no run yet</h1>`;
  const headings = ['Started', 'Status', 'Result', 'Duration', ...(origin === undefined ? [] : ['Origin'])];
  const rows = states.reverse().map(
    (state) => markup`<tr><th scope="row">${formatDateTime(state.beganAtMs)}</th><td>${status(state)}</td>
      <td><a href="/runs/${state.run}">${result(state)}</a></td><td>${formatRunDuration(state)}</td>
      ${origin === undefined ? emptyHtml : markup`<td>${origin(state)}</td>`}</tr>`,
  );
  return markup`<h1>Runs</h1>
    <div class="table runs"><table><thead><tr>${headings.map((heading) => markup`<th scope="col">${heading}</th>`)}</tr></thead>
    <tbody>${rows}</tbody></table></div>
    <p class="soft">For older runs, use <code>proxroll history</code></p>`;
}

/** A run that was cancelled at a pause is known by the cause of that pause. */
function describeResult(state: RunState): string {
  const { paused } = state;
  const isCause = getRunOutcome(state) === 'cancelled' && paused !== undefined && isPausedByProblem(paused);
  return `${formatRunOutcome(state)}${isCause ? `; it had paused because ${paused.headline}` : ''}`;
}

function renderStatus(state: RunState): SafeHtml {
  const outcome = getRunOutcome(state);
  const needsRepair = outcome === 'paused' && state.paused !== undefined && isPausedByProblem(state.paused);
  return renderBadge(needsRepair ? 'bad' : outcomeTones[outcome], outcome);
}

function formatRunDuration(state: RunState): string {
  const duration = formatDuration(getDurationExcludingPausesMs(state.beganAtMs, state.lastAtMs, state.pauses));
  return isRunOver(state) ? duration : `${duration} so far`;
}

function renderOrigin(state: RunState): SafeHtml {
  const schedule = state.schedule === undefined ? [] : [`schedule ${state.schedule.name}`];
  const [first = 'not recorded', ...others] = [
    ...(schedule.length === 0 && state.trigger === 'timer' ? ['timer'] : schedule),
    ...listResponsiblePeople(state),
  ];
  return markup`${first} ${others.map(renderSmall)}`;
}

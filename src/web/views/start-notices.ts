/**
 * Shows the progress or result of a check for updates or of an attempt to start a run. No other view can show this, because the run has no
 * journal yet.
 */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { groupSimilarFindings } from '../../report/plan/findings.ts';
import { toSentenceCase } from './sentence-case.ts';
import { formatDateTime, formatTimeOfDay } from '../../report/terminal/time-format.ts';
import type { BackgroundRequest, WebUiViewData } from '../page-data.ts';
import { renderNote } from './components.ts';
import { renderAdvice, renderAdviceAsSentence } from '../../report/html/advice.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

/** After the root helper has started the service, systemd may need this long to show it as active. */
const serviceStartGraceMs = 5000;
const maxNoticeAgeMs = 3_600_000;
const maxListedFindings = 5;

/**
 * Returns the latest request to check for updates or start a run. Returns `undefined` if a run has begun since that request, or if the
 * request was answered more than an hour ago.
 */
export function findCurrentRequest({ request, stored, nowMs }: WebUiViewData): BackgroundRequest | undefined {
  if (request === undefined || (stored.run?.state.beganAtMs ?? -Infinity) >= request.sinceMs) return undefined;
  return nowMs - (request.answeredAtMs ?? nowMs) > maxNoticeAgeMs ? undefined : request;
}

export function isRunStarting(data: WebUiViewData): boolean {
  const request = findCurrentRequest(data);
  if (request?.action !== 'start' || request.refusal !== undefined) return false;
  return request.answeredAtMs === undefined || data.isServiceActive || data.nowMs - request.answeredAtMs < serviceStartGraceMs;
}

export function isCheckRunning({ request }: WebUiViewData): boolean {
  return request?.action === 'check' && request.answeredAtMs === undefined;
}

export function renderStartNotices(data: WebUiViewData): SafeHtml {
  return markup`${renderRequest(data)}${isRunStarting(data) ? emptyHtml : renderLastStart(data)}`;
}

export function renderRequest(data: WebUiViewData): SafeHtml {
  const request = findCurrentRequest(data);
  if (request === undefined) return emptyHtml;
  const { action, sinceMs, by, refusal, count } = request;
  const origin = `${count === undefined ? '' : `${count}. `}Requested by ${by} at ${formatTimeOfDay(sinceMs)}.`;
  if (refusal !== undefined) return renderNote('bad', refusal.refused, refusal.evidence, renderAdviceAsSentence(refusal.advice), origin);
  if (isCheckRunning(data)) return markup`<p class="note live"><b>Checking for updates&hellip;</b> ${origin}</p>`;
  if ((action === 'plan' || action === 'plan-rollback') && request.answeredAtMs === undefined)
    return markup`<p class="note live"><b>Planning ${action === 'plan' ? 'a run for one machine' : 'a rollback'}&hellip;</b> ${origin}</p>`;
  if (isRunStarting(data))
    return markup`<p class="note live"><b>Starting the run&hellip;</b> The checks are under way, and the run will appear on the overview. ${origin}</p>`;
  if (action !== 'start' || (data.rootFacts?.lastStart?.atMs ?? -Infinity) >= sinceMs) return emptyHtml;
  return renderNote(
    'bad',
    'The proxroll service exited without starting a run',
    renderAdvice(rich`For the reason, run this on the node: ${cmd`journalctl -u proxroll`}`),
    origin,
  );
}

function renderLastStart({ rootFacts, stored, isServiceActive }: WebUiViewData): SafeHtml {
  const lastStart = rootFacts?.lastStart;
  // A run with targets does not make up for a scheduled run.
  const run = lastStart?.trigger === 'timer' && stored.run?.state.targets !== undefined ? undefined : stored.run?.state;
  if (lastStart === undefined || (run?.beganAtMs ?? -Infinity) >= lastStart.atMs) return emptyHtml;
  const { state, trigger, atMs, findings } = lastStart;
  const isWaiting = state === 'waiting' && isServiceActive;
  const subject = `The ${trigger === 'timer' ? 'scheduled run' : 'run requested'} on ${formatDateTime(atMs)}`;
  const outcome = isWaiting
    ? 'is waiting for these problems to clear'
    : state === 'waiting'
      ? 'was interrupted while it waited for these problems to clear'
      : 'did not start';
  const groups = groupSimilarFindings(findings);
  return markup`<div class="note ${isWaiting ? 'warn' : 'bad'}"><b>${subject} ${outcome}</b><ul>${groups
    .slice(0, maxListedFindings)
    .map(([{ subject: machine, headline, evidence, advice }, ...similar]) => {
      const machines = machine === 'cluster' ? '' : `${machine}${similar.length === 0 ? '' : ` and ${similar.length} more`}: `;
      return markup`<li>${toSentenceCase(`${machines}${headline}`, [machine])} <small>${evidence}${evidence === '' || advice === '' ? '' : ';'} ${renderAdvice(advice)}</small></li>`;
    })}</ul>${groups.length > maxListedFindings ? markup`<p>And ${groups.length - maxListedFindings} more.</p>` : emptyHtml}</div>`;
}

/** Shows the result of the last run on the overview. */
import type { RunState } from '../../../engine/journal/run-state.ts';
import { listPostRunGuestProblems } from '../../../model/guests/final-guest-state.ts';
import { pluralize } from '../../../model/text/format.ts';
import { summarizeTemporaryChangeNotificationFacts } from '../../../notifications/message-facts.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { formatGuestDowntimes } from '../../../report/run-report/guest-downtime.ts';
import { formatRunHeadline, formatRunOutcome, listRepairedGuests } from '../../../report/status/results.ts';
import { toSentenceCase } from '../sentence-case.ts';
import type { WebUiStoredData, WebUiViewData } from '../../page-data.ts';
import { formatAge, type Tone } from '../components.ts';
import { getRunOutcome, hasRunFailures } from '../../../engine/outcome/outcome.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { isTurnReported, isWarningReported } from '../../../report/status/repeated-problems.ts';
import { markEndedDoubts } from '../../../report/status/ended-doubts.ts';
import { buildMachineStatusRows } from '../../../report/status/machine-rows.ts';

/** How long a run's result stays at the top of the page, so that the result of a night-time run is still visible in the morning. */
const prominentForMs = 12 * 3_600_000;
/** A plain success stays only for whoever has watched the run, because the verdict says the rest. */
const successProminentForMs = 2 * 3_600_000;
const maxListedFollowUps = 10;

export function renderRecentRunResult({ stored, nowMs }: WebUiViewData): SafeHtml {
  const state = stored.run?.state;
  if (state === undefined || !isProminent(state, stored, nowMs)) return emptyHtml;
  const { headline, followUps, downtime } = summarizeRun(state, stored);
  const tone = hasRunFailures(state)
    ? getFailureTone(state)
    : getRunOutcome(state) === 'finished' && followUps.length === 0
      ? 'good'
      : 'warn';
  return markup`<div class="note ${tone}" id="result"><b>Last run: ${headline}</b>
    <ul>${followUps.slice(0, maxListedFollowUps).map((text) => markup`<li>${text}</li>`)}${
      followUps.length > maxListedFollowUps ? markup`<li>And ${followUps.length - maxListedFollowUps} more.</li>` : emptyHtml
    }</ul>
    <p>Ended ${formatAge(state.lastAtMs, nowMs)}. ${downtime.map((text) => markup`${toSentenceCase(text)}. `)}<a href="/runs/${state.run}">View the run</a></p></div>`;
}

/** A guest that was rolled back and works is no emergency. */
function getFailureTone(state: RunState): Tone {
  const failed = buildMachineStatusRows(state).flatMap(({ machine, outcome }) => (outcome === 'failed' ? machine : []));
  const affected = [...failed, ...(state.unhealthy ?? []).map(({ subject }) => subject)];
  const repaired = listRepairedGuests(state);
  return failed.length > 0 && affected.every((machine) => repaired.includes(machine)) ? 'warn' : 'bad';
}

export function renderLastRunLine({ stored, nowMs }: WebUiViewData): SafeHtml {
  const state = stored.run?.state;
  if (state === undefined || isProminent(state, stored, nowMs)) return emptyHtml;
  const { outcome, followUps } = summarizeRun(state, stored);
  return markup`<p class="last-run"><span class="soft">Last run, ${formatAge(state.lastAtMs, nowMs)}:</span> <a href="/runs/${state.run}">${outcome}</a>${
    followUps.length === 0 ? emptyHtml : markup`, ${pluralize(followUps.length, 'warning')}`
  }</p>`;
}

/**
 * Returns true if the run's result belongs at the top of the page. That is the case for a recent run and, until the next run, for a run
 * that failed, left health problems or did not revert its temporary changes. A run that has nothing to add to the open problems is not.
 */
function isProminent(state: RunState, stored: WebUiStoredData, nowMs: number): boolean {
  const { isReported, followUps } = summarizeRun(state, stored);
  if (isReported && followUps.length === 0) return false;
  const isSuccess = getRunOutcome(state) === 'finished' && followUps.length === 0;
  return (
    nowMs - state.lastAtMs < (isSuccess ? successProminentForMs : prominentForMs) ||
    state.temporaryChanges.length > 0 ||
    hasRunFailures(state)
  );
}

function summarizeRun(state: RunState, { cache, problems }: WebUiStoredData) {
  const { warnings, after, temporaryChanges } = problems.known ? markEndedDoubts(state, problems.value) : state;
  const open = problems.known ? problems.value : [];
  const isReported = open.some(({ machine }) => isTurnReported(open, machine, state.run));
  return cache('last-run', '', () => ({
    headline: formatRunHeadline(state),
    isReported,
    outcome: isReported ? getRunOutcome(state) : formatRunOutcome(state, listRepairedGuests(state)),
    downtime: formatGuestDowntimes(state),
    followUps: [
      ...warnings
        .filter((warning) => !isWarningReported(open, warning, state))
        .map(
          ({ subject, headline, advice }) =>
            markup`${subject}: ${headline}${advice === '' ? emptyHtml : markup`; next: ${renderAdvice(advice)}`}`,
        ),
      ...(after === undefined ? [] : listPostRunGuestProblems(after, temporaryChanges)),
      ...summarizeTemporaryChangeNotificationFacts(state).map(([, text]) => renderAdvice(text)),
    ],
  }));
}

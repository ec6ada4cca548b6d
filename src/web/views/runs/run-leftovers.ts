/** Renders what a person must know before touching the machines of a run that has stopped. */
import type { RecordedPause, RunState } from '../../../engine/journal/run-state.ts';
import { isChangeInPlace } from '../../../model/run/temporary-change.ts';
import { pluralize } from '../../../model/text/format.ts';
import { describePause } from '../../../notifications/plain/pause.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { getTemporaryChangeStatus } from '../../../report/status/temporary-changes.ts';
import { toSentenceCase } from '../sentence-case.ts';

const maxUnfoldedChanges = 3;

/** Returns the evidence for a pause with its safety warning, in the words of `proxroll status`. */
export function describePauseCause(state: RunState, paused: RecordedPause): string {
  return (describePause({ ...state, paused }).find(({ code }) => code !== undefined)?.details ?? []).join(' ');
}

/** A failure that has paused a run is not an open problem yet, but whoever opens its machine's page must know of it. */
export function renderPauseAtMachine(title: string, state: RunState | undefined, hasFullView: boolean): SafeHtml {
  const paused = state?.phase === 'paused' ? state.paused : undefined;
  if (state === undefined || paused === undefined || paused.code === 'asked') return emptyHtml;
  if (state.steps.get(paused.step ?? '')?.step.machine !== title) return emptyHtml;
  const cause = hasFullView ? markup`<p>${toSentenceCase(paused.headline, [title])}. ${describePauseCause(state, paused)}</p>` : emptyHtml;
  return markup`<div class="note bad"><b>A run has paused at this machine</b>${cause}<p><a href="/">What to do next</a></p></div>`;
}

export function renderChangesInPlace(state: RunState): SafeHtml {
  const changes = state.temporaryChanges.filter(isChangeInPlace).map((change) => getTemporaryChangeStatus(change, state));
  if (changes.length === 0) return emptyHtml;
  const items = changes.map(({ what, byHand }) => markup`<li>${what}<small>To undo it by hand: ${renderAdvice(byHand)}</small></li>`);
  return markup`<details class="note warn fold" id="temporary-changes"${changes.length > maxUnfoldedChanges ? emptyHtml : markup` open`}>
    <summary>${pluralize(changes.length, 'temporary change is', 'temporary changes are')} still in place</summary><ul>${items}</ul></details>`;
}

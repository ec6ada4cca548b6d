/** Renders what a person must know before touching the machines of a run that has stopped. */
import type { RecordedPause, RunState } from '../../../engine/journal/run-state.ts';
import { isChangeInPlace } from '../../../model/run/temporary-change.ts';
import { pluralize } from '../../../model/text/format.ts';
import { describePause } from '../../../notifications/plain/pause.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { getTemporaryChangeStatus } from '../../../report/status/temporary-changes.ts';

const maxUnfoldedChanges = 3;

/** Returns the evidence for a pause with its safety warning, in the words of `proxroll status`. */
export function describePauseCause(state: RunState, paused: RecordedPause): string {
  return (describePause({ ...state, paused }).find(({ code }) => code !== undefined)?.details ?? []).join(' ');
}

export function renderChangesInPlace(state: RunState): SafeHtml {
  const changes = state.temporaryChanges.filter(isChangeInPlace).map((change) => getTemporaryChangeStatus(change, state));
  if (changes.length === 0) return emptyHtml;
  const items = changes.map(({ what, byHand }) => markup`<li>${what}<small>To undo it by hand: ${renderAdvice(byHand)}</small></li>`);
  return markup`<details class="note warn fold" id="temporary-changes"${changes.length > maxUnfoldedChanges ? emptyHtml : markup` open`}>
    <summary>${pluralize(changes.length, 'temporary change is', 'temporary changes are')} still in place</summary><ul>${items}</ul></details>`;
}

/** Renders the open problems of the machines. */
import { omitRepeatedProblems, type MachineProblem } from '../../../model/records/open-problems.ts';
import { renderAdviceParts } from '../../../report/html/advice.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { findNewEvidence, formatProblemCause, formatProblemTitle, splitProblemAdvice } from '../../../report/status/open-problems.ts';
import type { AccountPermissions } from '../../auth/permissions.ts';
import { restrictProblems } from '../../auth/visible-inventory.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { renderNote, type Tone } from '../components.ts';

export function getProblemTone({ kind, isUnwatched }: MachineProblem): Tone {
  return (kind === 'damage' || kind === 'worse') && isUnwatched !== true ? 'bad' : 'warn';
}

export function renderOpenProblems({ stored: { problems }, nowMs }: WebUiViewData): SafeHtml {
  return problems.known ? renderProblemCards(problems.value, nowMs) : renderNote('warn', 'The open problems cannot be read', problems.why);
}

export function renderRestrictedOpenProblems({ stored, nowMs }: WebUiViewData, permissions: AccountPermissions): SafeHtml {
  if (!stored.problems.known) return renderNote('warn', 'The open problems cannot be read');
  return renderProblemCards(restrictProblems(stored.problems.value, stored.inventory, permissions), nowMs);
}

export function renderProblemCards(problems: readonly MachineProblem[], nowMs: number): SafeHtml {
  return markup`${omitRepeatedProblems(problems).map((problem) => renderCard(problem, nowMs))}`;
}

function renderCard(problem: MachineProblem, nowMs: number): SafeHtml {
  const { first, rest } = splitProblemAdvice(problem);
  const evidence = findNewEvidence(problem);
  return markup`<div class="note ${getProblemTone(problem)}"><b>${formatProblemTitle(problem, nowMs)}</b>
    <p>${formatProblemCause(problem)}</p>
    ${evidence === undefined ? emptyHtml : markup`<p>Now: ${evidence}</p>`}
    ${first.length === 0 ? emptyHtml : markup`<p>Next: ${renderAdviceParts(first)}</p>`}
    ${rest.length === 0 ? emptyHtml : markup`<details class="fold"><summary>More steps</summary><p>${renderAdviceParts(rest)}</p></details>`}</div>`;
}

/** Renders the open problems of the machines. */
import { findHowTo, getHowToAnchor } from '../../../model/records/how-to.ts';
import { omitRepeatedProblems, type MachineProblem } from '../../../model/records/open-problems.ts';
import { renderAdvice, renderAdviceAsSentence } from '../../../report/html/advice.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import type { WebAccount } from '../../auth/login.ts';
import { restrictProblems } from '../../auth/visible-inventory.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { renderManualLink, renderNote, type Tone } from '../components.ts';
import { describeShownProblem } from '../../../report/status/dismissal-text.ts';
import { formatPastTime } from '../../../report/status/past-times.ts';
import { formatAdviceLine } from '../../../model/text/advice-steps.ts';
import { formatInstructionLine } from '../../../model/text/sentences.ts';
import { renderTitleLink } from './machine-link.ts';

/** The overview folds further problems away, so that the machines stay on the first screen. */
const maxListedProblems = 4;

function getProblemTone({ kind, isUnwatched, dismissal }: MachineProblem): Tone {
  if ((kind === 'damage' || kind === 'worse') && isUnwatched !== true) return 'bad';
  return dismissal === undefined ? 'warn' : 'neutral';
}

export function renderOpenProblems(data: WebUiViewData): SafeHtml {
  const { problems } = data.stored;
  return problems.known ? renderProblemList(problems.value, data) : renderNote('warn', 'The open problems cannot be read', problems.why);
}

export function renderRestrictedOpenProblems(data: WebUiViewData, account: WebAccount): SafeHtml {
  const { stored } = data;
  if (!stored.problems.known) return renderNote('warn', 'The open problems cannot be read');
  return renderProblemList(restrictProblems(stored.problems.value, stored.inventory, account), data);
}

function renderProblemList(problems: readonly MachineProblem[], { stored, nowMs }: WebUiViewData): SafeHtml {
  const cards = omitRepeatedProblems(problems).map((problem, _index, all) =>
    renderCard(problem, nowMs, all.length === 1 && problem.dismissal === undefined, renderTitleLink(problem.machine, stored)),
  );
  if (cards.length <= maxListedProblems) return markup`${cards}`;
  const rest = cards.slice(maxListedProblems - 1);
  return markup`${cards.slice(0, -rest.length)}<details class="fold"><summary>${rest.length} more problems</summary>${rest}</details>`;
}

/** Renders the problems on a machine's own page, where each also has its full report. */
export function renderProblemCards(problems: readonly MachineProblem[], nowMs: number): SafeHtml {
  return markup`${omitRepeatedProblems(problems).map((problem) => renderCard(problem, nowMs, true, markup`${problem.machine}`, renderFullReport(problem)))}`;
}

function renderCard(problem: MachineProblem, nowMs: number, isOpen: boolean, machine: SafeHtml, more = emptyHtml): SafeHtml {
  const { headline, details, advice } = describeShownProblem(problem, nowMs);
  const howTo = findHowTo([problem]);
  const link = howTo === undefined ? emptyHtml : markup`<p>${renderManualLink(getHowToAnchor(howTo))}</p>`;
  return markup`<details class="note problem ${getProblemTone(problem)}"${isOpen ? markup` open` : emptyHtml}><summary>${headline}</summary>
    <p>${details.join(' ')}</p><p>${renderAdvice(formatInstructionLine(advice))}</p>${link}
    <small>${machine}, since ${formatPastTime(problem.sinceMs, nowMs)}${problem.run === undefined ? emptyHtml : markup`, in <a href="/runs/${problem.run}">run ${problem.run}</a>`}</small>${more}</details>`;
}

function renderFullReport({ summary, evidence, steps }: MachineProblem): SafeHtml {
  if (steps.length === 0) return emptyHtml;
  return markup`<details class="fold"><summary>All details and steps</summary><p>${summary}</p>
    ${evidence === undefined ? emptyHtml : markup`<p>The last check found: ${evidence}</p>`}<p>${renderAdviceAsSentence(formatAdviceLine(steps))}</p></details>`;
}

/** Renders the page of one run, which keeps what went wrong after the run has ended. The report has its timeline and packages. */
import { isRunOver, omitRepeatedWarnings, type RunState } from '../../../engine/journal/run-state.ts';
import { getRunOutcome } from '../../../engine/outcome/outcome.ts';
import { listProblemsOfRun } from '../../../engine/records/apply-run.ts';
import type { MachineProblem } from '../../../model/records/open-problems.ts';
import type { JournalEntry } from '../../../model/run/event.ts';
import { pluralize } from '../../../model/text/format.ts';
import { renderAdvice } from '../../../report/html/advice.ts';
import { emptyHtml, escapeHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { getRunAudit, listAuditLines } from '../../../report/run-report/audit-lines.ts';
import { buildMachineStatusRows } from '../../../report/status/machine-rows.ts';
import { describeProblem } from '../../../report/status/problem-text.ts';
import { formatRunHeadline } from '../../../report/status/results.ts';
import { listTemporaryChangeRecords } from '../../../report/status/temporary-changes.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import type { WebUiStoredData } from '../../page-data.ts';
import { isLogOfMachine, type RunLog } from '../../run-logs.ts';
import { renderBackLink, renderHeading, renderManualLink, renderSmall } from '../components.ts';
import { renderTitleLink } from '../inventory/machine-link.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { describePauseCause, renderChangesInPlace } from './run-leftovers.ts';
import { outcomeTones } from './run-list.ts';
import { describeOrigin } from './run.ts';
import { formatEndedTurn } from './machine-list.ts';

const maxUnfolded = 12;

export interface RunPage {
  readonly state: RunState;
  readonly entries: readonly JournalEntry[];
  /** The names of its logs. They are missing if the account may not read them. */
  readonly logs: readonly string[] | undefined;
}

export function renderRunPage(page: RunPage, stored: WebUiStoredData): SafeHtml {
  const { state, entries, logs } = page;
  const outcome = getRunOutcome(state);
  const rows = buildMachineStatusRows(state);
  const failures = listProblemsOfRun(state);
  const heading = renderHeading({
    tone: outcomeTones[outcome],
    status: outcome,
    context: describeOrigin(state, formatDateTime),
    title: toSentenceCase(
      formatRunHeadline(state),
      rows.map(({ machine }) => machine),
    ),
    explanation: markup`${listAuditLines(getRunAudit(state)).map((line) => markup`<p class="soft">${toSentenceCase(line)}</p>`)}
      <p><a href="/runs/${state.run}/report">View the full report</a>${isRunOver(state) ? emptyHtml : markup` or <a href="/">follow and control the run</a>`}</p>`,
  });
  const machines = rows.map(
    (row) =>
      markup`<li class="${row.status}"><b>${renderTitleLink(row.machine, stored)}</b> ${failures.some(({ machine }) => machine === row.machine) && row.done !== undefined ? row.outcome : renderAdvice(formatEndedTurn(row, state))}</li>`,
  );
  const warnings = omitRepeatedWarnings(state.warnings).map(
    ({ subject, headline, advice }) => markup`<li><b>${subject}</b> ${headline}<p>${renderAdvice(advice)}</p></li>`,
  );
  const undone = listTemporaryChangeRecords(entries, state).flatMap(({ what, takenAtMs, returnedAtMs, detail }) =>
    returnedAtMs === undefined
      ? []
      : markup`<li>${what} ${renderSmall(`from ${formatDateTime(takenAtMs)} to ${formatDateTime(returnedAtMs)}${detail === undefined ? '' : `, ${detail}`}`)}</li>`,
  );
  return markup`<article>${renderBackLink('/runs', 'All runs')}${heading}
    <div>${failures.map((problem) => renderFailure(problem, page, stored))}${renderChangesInPlace(state)}</div>
    ${renderList(
      'Pauses and requests',
      entries.flatMap((entry) => renderInterruption(entry, page)),
    )}${renderList('Warnings', warnings)}
    ${renderList('Machines', machines)}${renderList('Temporary changes that were undone', undone)}
    ${
      logs === undefined
        ? markup`<p class="soft">Logs require Sys.Syslog on every node.</p>`
        : renderList(
            'Logs',
            logs.map((name) => markup`<li>${renderLogLink(state.run, name)}</li>`),
          )
    }</article>`;
}

/** The advice is on the machine's page, because it may no longer apply. */
function renderFailure(problem: MachineProblem, page: RunPage, stored: WebUiStoredData): SafeHtml {
  const { headline, details } = describeProblem(problem, page.state.lastAtMs);
  return markup`<div class="note ${problem.kind === 'damage' ? 'bad' : 'warn'}"><b>${headline}</b><p>${details.join(' ')}</p>
    ${renderLogsOf(problem.machine, page)}<small>As of ${formatDateTime(page.state.lastAtMs)}. For its present state, see ${renderTitleLink(problem.machine, stored)}.</small></div>`;
}

function renderInterruption({ at, event }: JournalEntry, page: RunPage): readonly SafeHtml[] {
  const render = (verb: string, by: string | undefined, more = emptyHtml) => [
    markup`<li><b>${by === undefined ? verb : `${verb} by ${by}`}</b> <span class="soft">${formatDateTime(at)}</span>${more}</li>`,
  ];
  if (event.type === 'pause.requested') return render('All runs paused', event.by);
  if (event.type === 'run.abandoned') return getRunOutcome(page.state) === 'cancelled' ? render('Cancelled', event.by) : [];
  if (event.type === 'run.resumed')
    return event.by === undefined
      ? []
      : render(
          'Resumed',
          event.by,
          markup`${(event.accepted ?? []).map(({ id, headline }) => renderSmall(`accepted ${id}: ${headline}`))}`,
        );
  if (event.type !== 'run.paused') return [];
  if (event.code === 'asked') return render('Paused', event.by);
  const step = page.state.steps.get(event.step ?? '')?.step;
  return render(
    'Paused',
    event.by,
    markup`<p>${toSentenceCase(event.headline, [step?.machine ?? ''])}. ${describePauseCause(page.state, { ...event, atMs: at })} ${renderManualLink(event.code)}</p>${step === undefined ? emptyHtml : renderLogsOf(step.machine, page)}`,
  );
}

function renderLogsOf(machine: string, { state, logs = [] }: RunPage): SafeHtml {
  return markup`${logs.filter((name) => isLogOfMachine(name, machine)).map((name) => markup`<p>Log: ${renderLogLink(state.run, name)}</p>`)}`;
}

function renderLogLink(run: string, name: string): SafeHtml {
  return markup`<a href="/runs/${run}/logs/${name}">${name}</a>`;
}

function renderList(title: string, items: readonly SafeHtml[]): SafeHtml {
  if (items.length === 0) return markup`<div></div>`;
  const more = items.slice(maxUnfolded);
  return markup`<div><h2>${title}</h2><ul class="machines">${items.slice(0, maxUnfolded)}</ul>
    ${more.length === 0 ? emptyHtml : markup`<details class="fold"><summary>${more.length} more</summary><ul class="machines">${more}</ul></details>`}</div>`;
}

/** @param mask - Hides what the release that wrote the log did not treat as a secret. */
export function renderLogPage(run: string, name: string, { lines, isCut }: RunLog, mask: (html: string) => string): SafeHtml {
  return markup`${renderBackLink(`/runs/${run}`, `Run ${run}`)}<h1>${name}</h1>
    <p class="soft">${isCut ? `These are its last ${pluralize(lines.length, 'line')}. ` : ''}What looks like a secret is masked. The file is <code>/var/lib/proxroll/runs/${run}/${name}</code></p>
    <pre class="log">${{ source: mask(escapeHtml(lines.join('\n'))) }}</pre>`;
}

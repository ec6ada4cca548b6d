/**
 * Renders the report of a run as a self-contained HTML file. Its content security policy forbids scripts and external resources, so that
 * a malicious guest name cannot load any.
 */
import { capitalizeSentence } from '../terminal/text-layout.ts';
import { chooseMachineNoun, formatRunMetadata, listPauseDetails, formatPauseTitle, formatChangedSettings } from '../status/results.ts';
import type { RunReport } from '../run-report/run-report.ts';
import {
  buildReportSections,
  buildStepsTable,
  buildUrgentReportSections,
  type ReportCell,
  type ReportSection,
  type ReportTable,
} from '../run-report/sections.ts';
import { formatBytes, formatDuration } from '../../model/text/format.ts';
import { renderCollapsible, markup, emptyHtml, renderHtmlSection, renderHtmlTable, type SafeHtml } from './markup.ts';
import { reportStylesheet } from './stylesheet.ts';
import { renderTimeline } from './timeline.ts';

/** Returns a complete HTML document. */
export function renderHtmlReport(report: RunReport): string {
  return markup`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width, initial-scale=1" />
        <meta
          http-equiv="Content-Security-Policy"
          content="default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'"
        />
        <meta name="referrer" content="no-referrer" />
        <title>${report.cluster}: ${capitalizeSentence(report.headline)} (${report.run})</title>
        <style>
          ${{ source: reportStylesheet }}
        </style>
      </head>
      <body>
        ${renderHeader(report)}
        <main>
          ${renderPauseNote(report)}${buildUrgentReportSections(report).map(renderReportSection)}${renderTimeline(report, renderReportTable({ ...buildStepsTable(report), summary: 'Every step with its time and reason', isFolded: true }))}${buildReportSections(report).map(renderReportSection)}
        </main>
        <footer>
          <p>
            Made by proxroll ${report.version} from the journal of run ${report.run}. Times are those of ${report.node}. The same again:
            <code>proxroll report ${report.run}</code>
          </p>
        </footer>
      </body>
    </html> `.source;
}

function renderHeader(report: RunReport): SafeHtml {
  const { phase, totals, nodes } = report;
  const lostMs = report.lost.reduce((sum, { ms }) => sum + ms, 0);
  const tone = phase === 'finished' && report.incomplete !== true ? 'good' : phase === 'running' ? 'warn' : 'bad';
  const renderStatistic = (what: string, value: string) =>
    markup`<div>
      <dt>${what}</dt>
      <dd>${value}</dd>
    </div> `;
  const links = [
    { id: 'timeline', title: 'Timeline' },
    ...buildReportSections(report).filter(({ id, tables }) => id !== 'packages' || tables.length > 0),
  ];
  const statistics: readonly (readonly [value: string, what: string])[] = [
    [`${totals.nodesDone} of ${nodes.length}`, `${chooseMachineNoun(nodes)}s done`],
    [String(totals.packages), totals.security === 0 ? 'packages installed' : `packages installed, ${totals.security} security`],
    [String(totals.reboots), totals.reboots === 1 ? 'reboot' : 'reboots'],
    [lostMs === 0 ? 'none' : formatDuration(lostMs), 'time lost'],
    [String(totals.guestsMoved), 'guests moved'],
    [String(totals.guestsInterrupted), 'guests interrupted'],
    [formatBytes(totals.movedBytes), 'memory moved live'],
    [String(totals.loansOut), 'temporary changes in place'],
  ];
  return markup`<header>
    <p class="eyebrow"><span class="outcome ${tone}">${phase}</span>cluster ${report.cluster}</p>
    <h1>${capitalizeSentence(report.headline)}</h1>
    <p class="soft">
      Run ${report.run}, ${formatRunMetadata(report)}
    </p>
    ${report.settings === undefined ? emptyHtml : markup`<p class="soft">${capitalizeSentence(formatChangedSettings(report.settings))}</p>`}
    <dl class="figures">
      ${statistics.map(([value, what]) => renderStatistic(what, value))}
    </dl>
    <nav aria-label="Parts of this report">
      <ul>
        ${links.map(({ id, title }) => markup`<li><a href="#${id}">${title}</a></li>`)}
      </ul>
    </nav>
  </header>`;
}

function renderPauseNote({ paused, down }: RunReport): SafeHtml {
  if (paused === undefined) return emptyHtml;
  const rows = listPauseDetails(paused, down).map(
    ([name, text]) =>
      markup`<dt>${capitalizeSentence(name)}</dt>
        <dd>${text}</dd>`,
  );
  return markup`<section class="note bad" aria-labelledby="paused-title">
    <h2 id="paused-title">${formatPauseTitle(paused)}</h2>
    <dl>
      ${rows}
    </dl>
  </section> `;
}

function renderReportSection({ id, title, tables, note, empty }: ReportSection): SafeHtml {
  const sentence = note ?? (tables.length === 0 ? empty : undefined);
  if (tables.length === 0 && sentence === undefined) return emptyHtml;
  return renderHtmlSection(
    id,
    title,
    ...tables.map(renderReportTable),
    sentence === undefined ? emptyHtml : markup`<p class="soft">${sentence}</p> `,
  );
}

function renderReportTable({ caption, columns, rows, summary, isFolded, below = '' }: ReportTable): SafeHtml {
  const cells = rows.map((row) => row.map((cell, index) => renderCell(cell, columns[index]?.kind === 'long')));
  const whole = renderHtmlTable(
    caption,
    columns.map(({ title, kind }) => ({ title, isNumeric: kind === 'figures' })),
    cells,
  );
  return markup`${summary === undefined ? whole : renderCollapsible(summary, isFolded !== true, whole)}${below === '' ? emptyHtml : markup`<p class="soft">${below}</p> `}`;
}

function renderCell(cell: ReportCell, isLong: boolean): SafeHtml | string {
  if (typeof cell === 'string') return isLong ? markup`<span class="why">${cell}</span>` : cell;
  // The parts are wrapped in one element, because the phone layout puts each cell in a grid next to its column title.
  return markup`<span>${cell.map((part) => {
    if (typeof part === 'string') return markup`${part} `;
    if (part.as === 'line') return markup`<span class="way">${part.text}</span>`;
    return part.as === 'code' ? markup`<code>${part.text}</code> ` : markup`<span class="tag ${part.as}">${part.text}</span> `;
  })}</span>`;
}

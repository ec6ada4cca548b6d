/**
 * The report as one page: everything is in it, nothing is loaded, and it is read without a script. Its policy forbids both, so that not even
 * a guest's name could bring one in.
 */
import { capital } from '../paragraph.ts';
import { machineWord, originText, pausedFacts, pausedTitle } from '../result.ts';
import type { RunReport } from '../run-report.ts';
import { sections, stepsTable, urgentSections, type Cell, type Section, type Table } from '../sections.ts';
import { settingsText } from '../transcript.ts';
import { bytesText, durationText } from '../../model/amounts.ts';
import { folded, markup, nothing, section, table, type Markup } from './markup.ts';
import { style } from './style.ts';
import { timeline } from './timeline.ts';

/** @returns a whole HTML document */
export function reportPage(report: RunReport): string {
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
        <title>${report.cluster}: ${capital(report.headline)} (${report.run})</title>
        <style>
          ${{ source: style }}
        </style>
      </head>
      <body>
        ${head(report)}
        <main>
          ${pausedNote(report)}${urgentSections(report).map(sectionOf)}${timeline(report, tableOf({ ...stepsTable(report), summary: 'Every step with its time and reason', isFolded: true }))}${sections(report).map(sectionOf)}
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

function head(report: RunReport): Markup {
  const { phase, totals, nodes } = report;
  const lostMs = report.lost.reduce((sum, { ms }) => sum + ms, 0);
  const tone = phase === 'finished' && report.incomplete !== true ? 'good' : phase === 'running' ? 'warn' : 'bad';
  const figure = (what: string, value: string) =>
    markup`<div>
      <dt>${what}</dt>
      <dd>${value}</dd>
    </div> `;
  const links = [
    { id: 'timeline', title: 'Timeline' },
    ...sections(report).filter(({ id, tables }) => id !== 'packages' || tables.length > 0),
  ];
  const figures: readonly (readonly [value: string, what: string])[] = [
    [`${totals.nodesDone} of ${nodes.length}`, `${machineWord(nodes)}s done`],
    [String(totals.packages), totals.security === 0 ? 'packages installed' : `packages installed, ${totals.security} security`],
    [String(totals.reboots), totals.reboots === 1 ? 'reboot' : 'reboots'],
    [lostMs === 0 ? 'none' : durationText(lostMs), 'time lost'],
    [String(totals.guestsMoved), 'guests moved'],
    [String(totals.guestsInterrupted), 'guests interrupted'],
    [bytesText(totals.movedBytes), 'memory moved live'],
    [String(totals.loansOut), 'temporary changes in place'],
  ];
  return markup`<header>
    <p class="eyebrow"><span class="outcome ${tone}">${phase}</span>cluster ${report.cluster}</p>
    <h1>${capital(report.headline)}</h1>
    <p class="soft">
      Run ${report.run}, ${originText(report)}
    </p>
    ${report.settings === undefined ? nothing : markup`<p class="soft">${capital(settingsText(report.settings))}</p>`}
    <dl class="figures">
      ${figures.map(([value, what]) => figure(what, value))}
    </dl>
    <nav aria-label="Parts of this report">
      <ul>
        ${links.map(({ id, title }) => markup`<li><a href="#${id}">${title}</a></li>`)}
      </ul>
    </nav>
  </header>`;
}

function pausedNote({ paused, down }: RunReport): Markup {
  if (paused === undefined) return nothing;
  const rows = pausedFacts(paused, down).map(
    ([name, text]) =>
      markup`<dt>${capital(name)}</dt>
        <dd>${text}</dd>`,
  );
  return markup`<section class="note bad" aria-labelledby="paused-title">
    <h2 id="paused-title">${pausedTitle(paused)}</h2>
    <dl>
      ${rows}
    </dl>
  </section> `;
}

function sectionOf({ id, title, tables, note, empty }: Section): Markup {
  const sentence = note ?? (tables.length === 0 ? empty : undefined);
  if (tables.length === 0 && sentence === undefined) return nothing;
  return section(id, title, ...tables.map(tableOf), sentence === undefined ? nothing : markup`<p class="soft">${sentence}</p> `);
}

function tableOf({ caption, columns, rows, summary, isFolded, below = '' }: Table): Markup {
  const cells = rows.map((row) => row.map((cell, index) => cellOf(cell, columns[index]?.kind === 'long')));
  const whole = table(
    caption,
    columns.map(({ title, kind }) => ({ title, figures: kind === 'figures' })),
    cells,
  );
  return markup`${summary === undefined ? whole : folded(summary, isFolded !== true, whole)}${below === '' ? nothing : markup`<p class="soft">${below}</p> `}`;
}

function cellOf(cell: Cell, isLong: boolean): Markup | string {
  if (typeof cell === 'string') return isLong ? markup`<span class="why">${cell}</span>` : cell;
  // One element: on a phone it is shown beside its title.
  return markup`<span>${cell.map((part) => {
    if (typeof part === 'string') return markup`${part} `;
    if (part.as === 'line') return markup`<span class="way">${part.text}</span>`;
    return part.as === 'code' ? markup`<code>${part.text}</code> ` : markup`<span class="tag ${part.as}">${part.text}</span> `;
  })}</span>`;
}

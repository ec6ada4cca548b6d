/** The report of a run as plain lines, for a terminal and for a file. */
import { bytesText, counted } from '../model/amounts.ts';
import type { TextOptions } from './findings.ts';
import { capital, hanging, part } from './paragraph.ts';
import { doneText, linesOfPause, originText, pausedTitle } from './result.ts';
import type { RunReport } from './run-report.ts';
import { sections, stepsTable, urgentSections, type Cell, type Section, type Table } from './sections.ts';
import { tableLines } from './table.ts';
import { painter } from './terminal.ts';
import { settingsText } from './transcript.ts';
import { displayWidth, padToWidth } from './text-width.ts';

export function reportText(report: RunReport, { width, colour }: TextOptions): string {
  const paint = painter(colour);
  const hue = report.phase === 'finished' && report.incomplete !== true ? 'green' : report.phase === 'running' ? 'yellow' : 'red';
  const { paused, down } = report;
  const parts: readonly Omit<Section, 'id'>[] = [
    ...urgentSections(report),
    ...sections(report),
    { title: 'Steps', tables: [stepsTable(report)] },
  ];
  return [
    ...hanging('', `${report.cluster}: ${capital(report.headline)}`, width).map((line) => paint(hue, line)),
    ...hanging('  ', `run ${report.run}, ${originText(report)}`, width),
    ...(report.settings === undefined ? [] : hanging('  ', settingsText(report.settings), width)),
    ...(report.nodes.length === 0 ? [] : hanging('  ', totalsText(report), width)),
    ...(paused === undefined ? [] : part(paint('bold', pausedTitle(paused)), linesOfPause(paused, down, width))),
    ...parts.flatMap(({ title, tables, note = '' }) =>
      part(paint('bold', title), [...tables.flatMap((table) => linesOf(table, width)), ...(note === '' ? [] : hanging('  ', note, width))]),
    ),
    '',
  ].join('\n');
}

function totalsText({ totals, nodes }: RunReport): string {
  const { packages, security, reboots, guestsMoved, guestsInterrupted, movedBytes, loansOut } = totals;
  return [
    doneText(nodes),
    ...(packages === 0 ? [] : [`${counted(packages, 'package')} installed${security === 0 ? '' : `, ${security} of them security`}`]),
    ...(reboots === 0 ? [] : [counted(reboots, 'reboot')]),
    ...(guestsMoved + guestsInterrupted === 0 ? [] : [`${counted(guestsMoved, 'guest')} moved, ${guestsInterrupted} interrupted`]),
    ...(movedBytes === 0 ? [] : [`${bytesText(movedBytes)} of memory moved live`]),
    ...(loansOut === 0 ? [] : [`${counted(loansOut, 'temporary change')} still in place`]),
  ].join('; ');
}

/** Without a line of titles where two columns explain themselves. On a narrow screen each row is a paragraph. */
function linesOf({ summary, isProse, columns, rows, below = '' }: Table, width: number): readonly string[] {
  if (rows.length === 0) return [];
  const cells = rows.map((row) => row.map(plain));
  const indent = summary === undefined ? '  ' : '    ';
  const lines = tableLines(
    columns,
    cells.map((row) => ({ cells: row })),
    width - indent.length,
  ).map((line) => `${indent}${line}`);
  const isWide = lines.every((line) => displayWidth(line) <= width);
  const name = Math.min(28, Math.max(...cells.map(([head = '']) => displayWidth(head))));
  const paragraphs = cells.flatMap(([head = '', ...others]) =>
    hanging(`${indent}${padToWidth(head, name)}  `, others.filter((text) => text !== '' && text !== '–').join('; '), width),
  );
  return [
    ...(summary === undefined ? [] : hanging('  ', summary, width)),
    ...(isWide && isProse !== true && columns.length > 2 ? lines : paragraphs),
    ...(below === '' ? [] : hanging('  ', below, width)),
  ];
}

function plain(cell: Cell): string {
  if (typeof cell === 'string') return cell;
  const isLines = cell.some((part) => typeof part !== 'string' && part.as === 'line');
  return cell.map((part) => (typeof part === 'string' ? part : part.text)).join(isLines ? '; ' : ' ');
}

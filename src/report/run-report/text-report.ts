/** Formats the full report of a run as plain text for a terminal or a file. */
import { formatBytes, pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { wrapSentence, wrapWithIndent, formatTitledBlock } from '../terminal/text-layout.ts';
import {
  formatCompletedMachineCounts,
  formatPauseDetails,
  formatRunMetadata,
  formatPauseTitle,
  formatChangedSettings,
} from '../status/results.ts';
import { listAuditLines } from './audit-lines.ts';
import type { RunReport } from './run-report.ts';
import {
  buildReportSections,
  buildReportStepsTable,
  buildUrgentReportSections,
  formatReportHeadline,
  getReportTone,
  type ReportCell,
  type ReportSection,
  type ReportTable,
} from './sections.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer, type TerminalColour } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';
import { isRichText, joinText, listCommands, rich, type RichText } from '../../model/text/rich-text.ts';

export function formatRunReport(report: RunReport, options: TextOutputOptions): string {
  const { width, colour } = options;
  const colourize = createColourizer(colour);
  const parts: readonly Omit<ReportSection, 'id'>[] = [
    ...buildUrgentReportSections(report),
    ...buildReportSections(report),
    { title: 'Steps', tables: [buildReportStepsTable(report)] },
  ];
  return [
    ...wrapWithIndent('', `${report.cluster}: ${formatReportHeadline(report)}`, width).map((line) =>
      colourize(getReportColour(report), line),
    ),
    ...formatReportOrigin(report, '  ', width),
    ...(report.nodes.length === 0 ? [] : wrapWithIndent('  ', formatTotals(report), width)),
    ...formatReportPause(report, options),
    ...parts.flatMap(({ title, tables, note = '' }) =>
      formatTitledBlock(colourize('bold', title), [
        ...tables.flatMap((table) => formatReportTable(table, width)),
        ...(note === '' ? [] : wrapWithIndent('  ', note, width)),
      ]),
    ),
    ...(report.settings === undefined ? [] : ['', ...wrapSentence('', formatChangedSettings(report.settings), width)]),
    '',
  ].join('\n');
}

function getReportColour(report: RunReport): TerminalColour {
  return ({ good: 'green', warn: 'yellow', bad: 'red' } as const)[getReportTone(report)];
}

/** Says which run this is, when it ran, and who started and approved it. */
export function formatReportOrigin(report: RunReport, indent: string, width: number): readonly string[] {
  return [`run ${report.run}, ${formatRunMetadata(report)}`, ...listAuditLines(report)].flatMap((line) =>
    wrapWithIndent(indent, line, width),
  );
}

function formatReportPause({ paused, down, drained }: RunReport, { width, colour }: TextOutputOptions): readonly string[] {
  if (paused === undefined) return [];
  return formatTitledBlock(createColourizer(colour)('bold', formatPauseTitle(paused)), formatPauseDetails(paused, down, width, drained));
}

function formatTotals({ totals, nodes, manualNode }: RunReport): string {
  const { packages, security, reboots, guestsMoved, guestsInterrupted, movedBytes, unrevertedChanges } = totals;
  return [
    manualNode === undefined ? formatCompletedMachineCounts(nodes) : `manual maintenance of ${manualNode}`,
    ...(packages === 0 ? [] : [`${pluralize(packages, 'package')} installed${security === 0 ? '' : `, ${security} of them security`}`]),
    ...(reboots === 0 ? [] : [pluralize(reboots, 'reboot')]),
    ...(guestsMoved + guestsInterrupted === 0 ? [] : [`${pluralize(guestsMoved, 'guest')} moved, ${guestsInterrupted} interrupted`]),
    ...(movedBytes === 0 ? [] : [`${formatBytes(movedBytes)} of memory moved live`]),
    ...(unrevertedChanges === 0 ? [] : [`${pluralize(unrevertedChanges, 'temporary change')} still in place`]),
  ].join('; ');
}

/** Prints each row as a paragraph without column titles if the table has only two columns, contains prose or commands, or is too wide. */
function formatReportTable({ summary, isProse, columns, rows, footnote: below = '' }: ReportTable, width: number): readonly string[] {
  if (rows.length === 0) return [];
  const cells = rows.map((row) =>
    row.map(toPlainText).map((text, index) => (columns[index]?.kind === 'advice' && text !== '' ? rich`next: ${text}` : text)),
  );
  const indent = summary === undefined ? '  ' : '    ';
  const lines = formatTable(
    columns,
    cells.map((row) => ({ cells: row.map(String) })),
    width - indent.length,
  ).map((line) => `${indent}${line}`);
  const fitsWidth = lines.every((line) => getDisplayWidth(line) <= width);
  const hasCommands = cells.flat().some((text) => listCommands(text).length > 0);
  const nameWidth = Math.min(28, Math.max(...cells.map(([head = '']) => getDisplayWidth(String(head)))));
  const paragraphs = cells.flatMap(([head = '', ...others]) =>
    wrapWithIndent(
      `${indent}${padToWidth(String(head), nameWidth)}  `,
      joinText(
        others.filter((text) => text !== '' && text !== '–'),
        '; ',
      ),
      width,
    ),
  );
  return [
    ...(summary === undefined ? [] : wrapWithIndent('  ', summary, width)),
    ...(fitsWidth && !hasCommands && isProse !== true && columns.length > 2 ? lines : paragraphs),
    ...(below === '' ? [] : wrapWithIndent('  ', below, width)),
  ];
}

function toPlainText(cell: ReportCell): RichText {
  if (isRichText(cell)) return cell;
  const isLines = cell.some((part) => typeof part !== 'string' && part.as === 'line');
  return joinText(
    cell.map((part) => (typeof part === 'string' ? part : part.text)),
    isLines ? '; ' : ' ',
  );
}

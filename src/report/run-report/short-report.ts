/** Formats the short report of a run: the sentences of its mail, and one line for each machine. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { summarizeCveResults } from '../../model/cves/run-results.ts';
import { getHeadline, listMailBlocks } from '../../model/notifications/layout.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import { hasStepRole } from '../../model/plan/step.ts';
import { formatDuration, formatShortList, pluralize } from '../../model/text/format.ts';
import { cmd, rich, type TextPart } from '../../model/text/rich-text.ts';
import { groupSimilarFindings, sortFindingsBySeverity, type TextOutputOptions } from '../plan/findings.ts';
import { chooseNodeOrMachineLabel, formatUpToDateMachines, repairedGuestLabel } from '../status/results.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { capitalizeSentence, formatTitledBlock, layOutParts, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import type { NodeReport, RunReport } from './run-report.ts';
import { listUnfinishedWorkInReport } from './sections.ts';
import { formatReportOrigin, getReportColour } from './text-report.ts';

/** @param message - The message about the run's end or pause. */
export function formatShortRunReport(
  report: RunReport,
  state: RunState,
  message: NotificationMessage,
  { width, colour }: TextOutputOptions,
): string {
  const colourize = createColourizer(colour);
  const explained = new Set([
    ...(message.plain ?? []).flatMap(({ machines = [] }) => machines),
    ...report.nodes.flatMap(({ node, endedAtMs }) => (endedAtMs === undefined ? node : [])),
  ]);
  const leftOut = listUnfinishedWorkInReport(report).filter(({ subject }) => !explained.has(subject));
  return [
    ...wrapText(`${getHeadline(message)}.`, width).map((line) => colourize(getReportColour(report), line)),
    ...formatMailBody(message, width),
    ...formatMachineTable(report, state, width),
    ...formatTitledBlock(
      colourize('bold', 'Not done'),
      leftOut.flatMap(({ subject, why }) => wrapWithIndent(`  ${subject}  `, why, width)),
    ),
    ...formatTitledBlock(colourize('bold', 'Findings'), formatFindingHeadlines(report, width)),
    '',
    ...[...summarizeCveResults(report.cves), formatUpToDateMachines(report)]
      .filter((text) => text !== '')
      .flatMap((text) => wrapText(`${capitalizeSentence(text)}.`, width)),
    ...formatReportOrigin(report, '', width),
    ...wrapWithIndent('', rich`For every package, finding and step, run: ${cmd`proxroll report ${report.run} --verbose`}`, width),
    '',
  ].join('\n');
}

/** The block without a lead continues the headline. */
function formatMailBody(message: NotificationMessage, width: number): readonly string[] {
  return listMailBlocks(message).flatMap(({ lead, parts }) => [
    ...(lead === '' ? [] : ['', ...wrapText(lead, width)]),
    ...(parts.length === 0 ? [] : layOutParts('  ', joinProse(parts), width)),
  ]);
}

function joinProse(parts: readonly TextPart[]): readonly TextPart[] {
  const joined: TextPart[] = [];
  for (const part of parts) {
    const last = joined.at(-1);
    if (part.kind === 'prose' && last?.kind === 'prose') joined[joined.length - 1] = { ...last, text: `${last.text} ${part.text}` };
    else joined.push(part);
  }
  return joined;
}

function formatMachineTable({ nodes }: RunReport, state: RunState, width: number): readonly string[] {
  if (nodes.length === 0) return [];
  const columns = [
    { title: capitalizeSentence(chooseNodeOrMachineLabel(nodes)) },
    { title: 'Result' },
    { title: 'Changes' },
    { title: 'Took', omissionOrder: 1 },
  ];
  const rows = nodes.map((node) => ({
    cells: [
      node.node,
      node.isRepaired ? repairedGuestLabel : node.result.label,
      summarizeChanges(node, state) || '–',
      node.tookMs === undefined ? '–' : formatDuration(node.tookMs),
    ],
  }));
  return ['', ...formatTable(columns, rows, width - 2).map((line) => `  ${line}`)];
}

/** The result of a patched machine gives the reason for its restart too, which would take several lines. */
function summarizeChanges({ node, stage, outcome, packages, result }: NodeReport, { plan, nodesDone }: RunState): string {
  if (stage === undefined || outcome !== 'done' || packages.length === 0) return result.what;
  const steps = plan?.machines?.find((machine) => machine.node === node)?.steps ?? [];
  const security = packages.filter((change) => change.security).length;
  return [
    `${pluralize(packages.length, 'package')}${security === 0 ? '' : ` (${security} security)`}`,
    ...(steps.some((step) => hasStepRole(step, 'update-command')) ? ['update command'] : []),
    ...(nodesDone.some((turn) => turn.node === node && turn.rebooted) ? ['restarted'] : []),
  ].join(', ');
}

function formatFindingHeadlines({ findings }: RunReport, width: number): readonly string[] {
  return groupSimilarFindings(sortFindingsBySeverity(findings.filter(({ severity }) => severity !== 'info'))).flatMap((group) => {
    const subjects = formatShortList(group.flatMap(({ subject }) => (subject === 'cluster' ? [] : subject)));
    return wrapWithIndent('  ', subjects === '' ? group[0].headline : `${subjects}: ${group[0].headline}`, width);
  });
}

/** Formats the short report of a run: the sentences of its mail, and one line for each machine. */
import { listApplicationOutcomes } from '../../engine/turns/remaining-work.ts';
import { describeEndedUpdater } from '../../model/applications/application-text.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { summarizeCveResults } from '../../model/cves/run-results.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { hasStepRole } from '../../model/plan/step.ts';
import { formatDuration, formatShortList, pluralize } from '../../model/text/format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { groupSimilarFindings, sortFindingsBySeverity, type TextOutputOptions } from '../plan/findings.ts';
import { chooseNodeOrMachineLabel, formatUpToDateMachines, repairedGuestLabel } from '../status/results.ts';
import { formatParagraphs } from '../terminal/paragraphs.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { capitalizeSentence, formatTitledBlock, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import type { NodeReport, RunReport } from './run-report.ts';
import { listUnfinishedWorkInReport } from './sections.ts';
import { formatReportOrigin } from './text-report.ts';

/** @param paragraphs - What there is to say about the run's end or pause. */
export function formatShortRunReport(
  report: RunReport,
  state: RunState,
  paragraphs: readonly Paragraph[],
  { width, colour }: TextOutputOptions,
): string {
  const colourize = createColourizer(colour);
  const explained = new Set([
    ...paragraphs.flatMap(({ machines = [] }) => machines),
    ...report.nodes.flatMap(({ machine, endedAtMs }) => (endedAtMs === undefined ? machine : [])),
  ]);
  const leftOut = listUnfinishedWorkInReport(report).filter(({ subject }) => !explained.has(subject));
  return [
    formatParagraphs(paragraphs, { width, colour }),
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
      node.machine,
      node.isRepaired ? repairedGuestLabel : node.result.label,
      summarizeChanges(node, state) || '–',
      node.tookMs === undefined ? '–' : formatDuration(node.tookMs),
    ],
  }));
  return ['', ...formatTable(columns, rows, width - 2).map((line) => `  ${line}`)];
}

/** The result of a patched machine gives the reason for its restart too, which would take several lines. */
function summarizeChanges({ machine: title, stage, outcome, packages, result }: NodeReport, state: RunState): string {
  if (stage === undefined || outcome !== 'done' || packages.length === 0) return result.what;
  const { plan, nodesDone } = state;
  const updaters = listApplicationOutcomes(title, state).map((one) => describeEndedUpdater(one));
  const steps = plan?.machines?.find((machine) => machine.machine === title)?.steps ?? [];
  const security = packages.filter((change) => change.security).length;
  return [
    `${pluralize(packages.length, 'package')}${security === 0 ? '' : ` (${security} security)`}`,
    ...(updaters.length === 0 && steps.some((step) => hasStepRole(step, 'update-command')) ? ['update command'] : updaters),
    ...(nodesDone.some((turn) => turn.machine === title && turn.rebooted) ? ['restarted'] : []),
  ].join(', ');
}

function formatFindingHeadlines({ findings }: RunReport, width: number): readonly string[] {
  return groupSimilarFindings(sortFindingsBySeverity(findings.filter(({ severity }) => severity !== 'info'))).flatMap((group) => {
    const subjects = formatShortList(group.flatMap(({ subject }) => (subject === 'cluster' ? [] : subject)));
    return wrapWithIndent('  ', subjects === '' ? group[0].headline : `${subjects}: ${group[0].headline}`, width);
  });
}

/** Formats the report of an audit period: a row for each machine, what the stored history lacks, and then the details. */
import { maxInventoryAgeMs } from '../../model/inventory/status.ts';
import { isSecurityUpdate, type PackageChange } from '../../model/packages/package-set.ts';
import { formatList, pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { describeApproval, formatReasonSuffix } from '../run-report/audit-lines.ts';
import { toSentence } from '../../model/text/sentences.ts';
import { describeDismissal } from '../status/dismissal-text.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { guestPatchLabels } from './guest-patches.ts';
import type { MachineUpdate } from './machine-updates.ts';
import type { HistoryGap, MachinePeriod, PeriodReport, TimedFix } from './period-report.ts';
import { coverageLabels } from '../../model/inventory/machine-summary.ts';

const summaryColumns = ['machine', 'updates', 'fixes in use', 'slowest', 'still open', 'oldest'].map((title) => ({ title }));
const fixColumns = ['security fix', 'first seen', 'in use', 'time'].map((title) => ({ title }));

export function formatPeriodReport(period: PeriodReport, { width, colour }: TextOutputOptions): string {
  const report = { ...period, machines: period.machines.map(markDeletedNamesake) };
  const bold = (text: string): string => createColourizer(colour)('bold', text);
  const gaps = [...report.gaps.map(describeGap), ...describeFixGaps(report)];
  const dismissals = (report.dismissals ?? []).map(
    ({ machine, summary, note, endedAtMs }) =>
      `${machine}: ${toSentence(summary)} ${toSentence(describeDismissal(note))}${endedAtMs === undefined ? '' : ` That ended on ${formatDate(endedAtMs)}.`}`,
  );
  const rows = report.machines.map((machine) => ({ cells: summarizeMachine(machine, report) }));
  return [
    bold(`Updates and security fixes from ${formatDateTime(report.sinceMs)} to ${formatDateTime(report.untilMs)}`),
    ...(rows.length === 0 ? [] : ['', ...formatTable(summaryColumns, rows, width)]),
    ...(gaps.length === 0 ? [] : ['', bold('Gaps in the stored history'), ...gaps.flatMap((gap) => wrapWithIndent('  - ', gap, width))]),
    ...(dismissals.length === 0
      ? []
      : ['', bold('Dismissed reminders'), ...dismissals.flatMap((one) => wrapWithIndent('  - ', one, width))]),
    ...report.machines.flatMap(({ machine, updates, fixes }) => {
      const lines = [...updates.flatMap((update) => formatUpdate(update, machine, width)), ...formatFixes(fixes, width)];
      return lines.length === 0 ? [] : ['', bold(machine), ...lines];
    }),
    '',
  ].join('\n');
}

/** A guest comes before the earlier ones with its VMID, which may have had its name too. */
function markDeletedNamesake(own: MachinePeriod, index: number, all: readonly MachinePeriod[]): MachinePeriod {
  return all.findIndex(({ machine }) => machine === own.machine) < index ? { ...own, machine: `${own.machine}, deleted` } : own;
}

function summarizeMachine(
  { machine, coverage = 'patched', updates, fixes, fixesKnown, supportEndedOn }: MachinePeriod,
  { untilMs }: PeriodReport,
): readonly string[] {
  const installed = updates.flatMap((update) => update.installed).length;
  const rolledBack = updates.flatMap((update) => update.rolledBack).length;
  const count = `${installed}${rolledBack === 0 ? '' : ` (+${rolledBack} rolled back)`}`;
  const used = fixes.filter(({ inUseAtMs }) => inUseAtMs !== undefined);
  const open = fixes.filter(({ inUseAtMs }) => inUseAtMs === undefined);
  return [
    machine,
    coverage !== 'patched' && installed + rolledBack === 0 ? coverageLabels[coverage] : count,
    ...summarizeFixes(used, fixesKnown !== undefined),
    ...summarizeFixes(open, supportEndedOn === undefined && fixesKnown !== undefined && untilMs - fixesKnown.untilMs <= maxInventoryAgeMs),
  ];
}

function summarizeFixes(fixes: readonly TimedFix[], isKnown: boolean): readonly string[] {
  const [longest] = [...fixes].sort((a, b) => b.days - a.days);
  return longest === undefined ? [isKnown ? '0' : 'unknown', ''] : [String(fixes.length), formatFixDays(longest)];
}

function formatFixDays({ days, mayBeOlder }: TimedFix): string {
  return `${mayBeOlder === true ? '≥ ' : ''}${pluralize(days, 'day')}`;
}

function formatDate(ms: number): string {
  return formatDateTime(ms).slice(0, 10);
}

function describeGap({ kind, untilMs = 0, run }: HistoryGap): string {
  switch (kind) {
    case 'no-earlier-runs':
      return `No run is stored from before ${formatDateTime(untilMs)}.`;
    case 'deleted-runs':
      return `Updates until ${formatDateTime(untilMs)} may be missing, because old runs are deleted. To keep more, raise keep_runs and keep_days.`;
    case 'damaged-run':
      return `The updates of run ${run} are missing, because its journal is damaged.`;
    case 'machines-unknown':
      return 'Machines may be missing, because no complete list of them is stored.';
  }
}

/** Machines with the same gap share a sentence. */
function describeFixGaps({ machines, sinceMs, untilMs }: PeriodReport): readonly string[] {
  const groups = new Map<string, readonly string[]>();
  for (const { machine, fixesKnown, unread = [], supportEndedOn } of machines) {
    const add = (when: string): void => void groups.set(when, [...(groups.get(when) ?? []), machine]);
    for (const gap of unread) add(`between ${formatDate(gap.sinceMs)} and ${formatDate(gap.untilMs)}`);
    if (supportEndedOn !== undefined) add(`after the end of support on ${supportEndedOn}`);
    if (fixesKnown === undefined) add('in this period');
    if (fixesKnown !== undefined && fixesKnown.sinceMs > sinceMs) add(`before ${formatDate(fixesKnown.sinceMs)}`);
    if (fixesKnown !== undefined && untilMs - fixesKnown.untilMs > maxInventoryAgeMs) add(`after ${formatDate(fixesKnown.untilMs)}`);
  }
  return [...groups].map(
    ([when, names]) =>
      `Security fixes ${when} are not on record for ${names.length === machines.length ? 'any machine' : formatList(names)}.`,
  );
}

function formatUpdate(update: MachineUpdate, title: string, width: number): readonly string[] {
  const facts = [
    guestPatchLabels[update.result],
    ...(update.ranUpdateCommand ? ['update command'] : []),
    ...(update.rebooted ? ['restarted'] : []),
    ...(update.machine === title ? [] : [`as ${update.machine}`]),
  ];
  const formatItems = (label: string, items: readonly string[]): readonly string[] =>
    items.length === 0 ? [] : wrapWithIndent(`    ${label}: `, items.join(', '), width);
  return [
    ...wrapWithIndent(`  ${formatDateTime(update.atMs)}  `, `${facts.join(', ')} (run ${update.run})`, width),
    ...describeAuthority(update).flatMap((line) => wrapWithIndent('    ', line, width)),
    ...formatItems('rollback to', update.rollbackTarget === undefined ? [] : [update.rollbackTarget]),
    ...formatItems('installed', update.installed.map(formatChange)),
    ...formatItems('rolled back', update.rolledBack.map(formatChange)),
    ...formatItems('removed', update.removed),
  ];
}

function formatChange(change: PackageChange): string {
  return `${change.name} ${change.to}${isSecurityUpdate(change) ? ' (security)' : ''}`;
}

function describeAuthority({ approval, isScheduled, by = 'an unrecorded user', startReason }: MachineUpdate): readonly string[] {
  const start = `started by ${isScheduled ? 'the timer' : by}${formatReasonSuffix(startReason)}`;
  if (approval !== undefined) return [describeApproval(approval), start];
  return [isScheduled ? `${start}, with no approval on record` : start];
}

function formatFixes(fixes: readonly TimedFix[], width: number): readonly string[] {
  const rows = fixes.map((fix) => ({
    cells: [
      `${fix.name} ${fix.version}`,
      formatDate(fix.firstSeenAtMs),
      fix.inUseAtMs === undefined ? 'still open' : formatDate(fix.inUseAtMs),
      formatFixDays(fix),
    ],
  }));
  return rows.length === 0 ? [] : formatTable(fixColumns, rows, width - 2).map((line) => `  ${line}`);
}

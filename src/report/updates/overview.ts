/** Formats the inventory for the terminal: a summary, and a table with one row per machine. */
import { formatApplicationOverview } from './applications.ts';
import { formatSupportEnd } from '../../model/inventory/end-of-support.ts';
import { isUnscheduled, type Inventory, type InventoryRow, describeUnscheduled } from '../../model/inventory/inventory.ts';
import {
  assessInventory,
  isWatched,
  updateStatusLabels,
  type AssessedRow,
  type InventoryAssessment,
  type UpdateCounts,
} from '../../model/inventory/status.ts';
import { describeWorsening } from '../../model/inventory/worsening.ts';
import type { StoredInventory } from '../../model/inventory/stored-inventory.ts';
import { formatDuration, formatShortList, pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { formatTable, type TextTableColumn } from '../terminal/table.ts';
import { createColourizer, type TerminalColour } from '../terminal/terminal.ts';
import { formatTitledBlock, wrapSentence, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatUndrainCommand } from '../status/drain-status.ts';
import { describeKernelPin, formatKernelPinAge } from '../../model/kernels/kernel-pin.ts';
import type { PendingUpdate } from '../../model/inventory/inventory.ts';
import type { WithheldUpdate } from '../../model/packages/package-set.ts';
import { listLeftOutUpdates } from '../../model/rejected-versions/rejection-text.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { isWorsening } from '../../model/records/machine-record.ts';
import { formatGuestReleaseCheck, oldRelease } from '../../model/cluster/supported-upgrade.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';
import { isLeftAlone, summarizeRows, type SummarizedRow } from '../../model/inventory/machine-summary.ts';
import type { TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { describeUnchecked, formatVerdict, judgeSite } from './verdict.ts';
import { isBlockerReported } from '../status/repeated-problems.ts';

/** Formats the short summary that `status` shows. */
export function formatInventorySummary(
  stored: StoredInventory,
  nowMs: number,
  options: TextOutputOptions,
  problems: readonly MachineProblem[] = [],
): string {
  if (!stored.known) return formatHeadline(rich`unknown, because ${stored.explanation ?? stored.why}`, 'yellow', options).join('\n');
  const assessment = assessInventory(stored.value, nowMs, problems);
  return formatSummary(stored.value, assessment, nowMs, options, rich` Details: ${cmd`proxroll updates`}`).join('\n');
}

/** A narrow terminal loses the columns that `proxroll updates NAME` also shows. */
const columns: readonly TextTableColumn[] = [
  { title: 'machine' },
  { title: 'status' },
  { title: 'updates' },
  { title: 'security' },
  { title: 'exposed', omissionOrder: 4 },
  { title: 'release', omissionOrder: 1 },
  { title: 'patched', omissionOrder: 2 },
  { title: 'data age', omissionOrder: 3 },
];

/** Formats the output of `proxroll updates`. The text ends with a newline. */
export function formatInventoryOverview(
  inventory: Inventory,
  assessment: InventoryAssessment,
  timer: TimerOutlook | undefined,
  nowMs: number,
  options: TextOutputOptions,
): string {
  const { width } = options;
  const summarized = summarizeRows(assessment.rows, timer, nowMs);
  const verdict = judgeSite({ ...inventory, rows: summarized, problems: assessment.problems, timer }, nowMs);
  const rows = summarized.map((assessed) => ({ cells: formatCells(assessed, nowMs) }));
  const notes = summarized.flatMap((assessed) => {
    const { name, title, drainedSinceMs } = assessed.row;
    const drainNote = drainedSinceMs === undefined ? '' : formatDrainNote(name, drainedSinceMs);
    const texts = [drainNote, isLeftAlone(assessed.row) && assessed.row.kind !== 'node' ? '' : joinText(listRowNotes(assessed), '; ')];
    return texts.flatMap((text) => (text === '' ? [] : wrapWithIndent(`  ${title}: `, text, width)));
  });
  const hasUnclassified = assessment.totals.updates.unclassified > 0;
  return [
    ...wrapWithIndent('', formatVerdict(verdict), width),
    ...formatSummary(inventory, assessment, nowMs, options),
    '',
    ...formatTable(columns, rows, width),
    ...formatApplicationOverview(
      summarized.map(({ row }) => row),
      width,
    ),
    ...formatTitledBlock('Notes:', notes),
    '',
    ...(hasUnclassified
      ? wrapWithIndent('', '"+N?" counts updates whose vendor does not say whether they fix vulnerabilities.', width)
      : []),
    'List the packages of one machine: proxroll updates NAME',
    ...(inventory.rows.some(hasGuidedUpgrade)
      ? wrapSentence('', rich`Prepare a guest for Debian 13: ${formatGuestReleaseCheck('GUEST')}`, width)
      : []),
    '',
  ].join('\n');
}

export function hasGuidedUpgrade({ kind, enrolled, release }: InventoryRow): boolean {
  return kind === 'guest' && enrolled && release?.name.startsWith(`Debian GNU/Linux ${oldRelease.debianMajor} `) === true;
}

function formatSummary(
  inventory: Inventory,
  { rows: all, problems: open }: InventoryAssessment,
  nowMs: number,
  options: TextOutputOptions,
  hint: RichText = '',
): readonly string[] {
  const { refreshedAtMs, guestListError } = inventory;
  const rows = inventory.rows.filter((row) => !isLeftAlone(row));
  const { status, totals, rows: assessed } = assessInventory({ ...inventory, rows }, nowMs, open);
  const { updates, enrolled, unknown, outOfSupport, needRestart, skipped } = totals;
  const countMachines = (count: number, what: string) => (count === 0 ? [] : [`${pluralize(count, 'machine')} ${what}`]);
  const commandOnly = assessed.filter(({ isCommandOnly }) => isCommandOnly).length;
  const worsened = rows.flatMap(({ name, worsening }) =>
    worsening === undefined ? [] : `${name} ${worsening.holdsKernel ? 'got' : 'may have got'} worse on kernel ${worsening.kernel}`,
  );
  const problems = [
    ...countMachines(
      new Set(open.flatMap((one) => (isWatched(one) && !isWorsening(one.kind) ? one.machine : []))).size,
      'with an open problem',
    ),
    ...worsened,
    ...countMachines(outOfSupport, 'out of support'),
    ...(updates.pending === 0 ? [] : [`${unknown === 0 ? '' : 'at least '}${formatUpdateCounts(updates)}`]),
    ...countMachines(unknown - commandOnly, 'without current data'),
    ...countMachines(commandOnly, 'with unknown updates (upgrade: command)'),
    ...countMachines(rows.filter(({ reading }) => reading?.rejectedVersions !== undefined).length, 'still on a rejected version'),
    ...countMachines(needRestart, 'waiting for a restart'),
    ...assessed.flatMap(({ row, kernelPin }) =>
      kernelPin === undefined
        ? []
        : `${row.name} is pinned to an old kernel${kernelPin.age ? ` ${formatKernelPinAge(kernelPin.age)}` : ''}`,
    ),
    ...rows.flatMap(({ name, drainedSinceMs }) => (drainedSinceMs === undefined ? [] : `${name} is drained`)),
    ...countMachines(skipped, 'that the next run will skip'),
    ...(guestListError === undefined ? [] : [guestListError]),
  ];
  const isUpToDate = status === 'up-to-date' && worsened.length === 0;
  const verdict = isUpToDate ? `${pluralize(enrolled, 'machine')} up to date` : problems.join('; ') || updateStatusLabels[status];
  const unchecked = describeUnchecked(all.filter(({ row }) => isLeftAlone(row)));
  const others = unchecked === undefined ? '' : ` ${unchecked}.`;
  const colour = isUpToDate ? 'green' : status === 'needs-repair' || status === 'got-worse' || outOfSupport > 0 ? 'red' : 'yellow';
  return formatHeadline(rich`${verdict}. ${formatCheckAge(refreshedAtMs, assessed, nowMs)}${others}${hint}`, colour, options);
}

/** A refresh itself takes a few minutes, so a smaller difference is not worth mentioning. */
const minNotableDataLagMs = 5 * 60_000;

/** The check after a run reuses the package lists that the run began with, so the data can be much older than the check. */
function formatCheckAge(refreshedAtMs: number, rows: readonly AssessedRow[], nowMs: number): string {
  const oldestMs = rows.reduce(
    (oldest, { counts, dataAsOfMs = oldest }) => (counts === undefined ? oldest : Math.min(oldest, dataAsOfMs)),
    refreshedAtMs,
  );
  const lag = refreshedAtMs - oldestMs < minNotableDataLagMs ? '' : `, with data up to ${formatAge(oldestMs, nowMs)} old`;
  return `Checked ${formatAge(refreshedAtMs, nowMs)} ago${lag}.`;
}

function formatHeadline(text: RichText, colour: TerminalColour, options: TextOutputOptions): readonly string[] {
  const [first = '', ...rest] = wrapSentence('Updates: ', text, options.width);
  return [first.replace('Updates', createColourizer(options.colour)(colour, 'Updates')), ...rest];
}

/** Formats counts such as `11 updates pending (2 security, 9 not classified by the vendor)`. */
export function formatUpdateCounts({ pending, security, unclassified }: UpdateCounts): string {
  const rest = unclassified === 0 ? '' : `, ${unclassified} not classified by the vendor`;
  return `${pluralize(pending, 'update')} pending (${security} security${rest})`;
}

function formatCells(assessed: SummarizedRow, nowMs: number): readonly string[] {
  const { row, counts, lastKnownCounts, dataAsOfMs, summary } = assessed;
  const unknown = isLeftAlone(row) ? '-' : 'unknown';
  // Stale data can prove that updates are pending, but not that a machine is up to date, so a count of 0 is shown as unknown.
  const formatLowerBound = (count = 0) => (count === 0 ? unknown : `${count} or more`);
  return [
    row.title,
    summary.label,
    counts === undefined ? formatLowerBound(lastKnownCounts?.pending) : `${counts.pending}`,
    counts === undefined
      ? formatLowerBound(lastKnownCounts?.security)
      : `${counts.security}${counts.unclassified === 0 ? '' : ` +${counts.unclassified}?`}`,
    summary.exposure === undefined ? '-' : formatAge(summary.exposure.sinceMs, nowMs),
    row.release?.name.replace(' GNU/Linux', '').replace(/ \(.*\)$/, '') ?? unknown,
    row.lastPatchedAtMs === undefined ? '-' : formatDay(row.lastPatchedAtMs),
    dataAsOfMs === undefined ? unknown : formatAge(dataAsOfMs, nowMs),
  ];
}

function listRowNotes({
  row,
  isOutOfSupport,
  whyUnknown,
  needsRestart,
  lastKnownCounts,
  kernelPin,
  problems = [],
}: AssessedRow): readonly RichText[] {
  const { release, reading, skipReason, drainedSinceMs } = row;
  const securitySinceMs = lastKnownCounts?.securitySinceMs;
  const leftOut = reading?.updates.filter(({ skippedByConfig }) => skippedByConfig).length ?? 0;
  const listPackages = (label: string, names: readonly string[] = []) =>
    names.length === 0 ? [] : [`${label}: ${formatShortList(names)}`];
  const isSkipExplained =
    skipReason !== undefined && (whyUnknown?.endsWith(String(skipReason.why)) === true || isBlockerReported(problems, row));
  return [
    ...(row.worsening === undefined || problems.some(({ kind }) => isWorsening(kind)) ? [] : [describeWorsening(row.worsening)]),
    ...(isOutOfSupport ? [`support for ${release?.name} ended ${formatSupportEnd(release ?? {})}`] : []),
    ...(whyUnknown === undefined ? [] : [whyUnknown]),
    ...(securitySinceMs === undefined ? [] : [`security updates pending since ${formatDay(securitySinceMs)}`]),
    ...(needsRestart === true ? ['needs a restart'] : []),
    ...(kernelPin === undefined ? [] : [describeKernelPin(kernelPin)]),
    ...listPackages('rejected, but still in use', reading?.rejectedVersions),
    ...listLeftOutUpdates({ withheld: listWithheldUpdates(reading?.updates ?? []) }),
    ...listPackages('held packages', reading?.heldPackages),
    ...listPackages(
      'kept back by apt',
      reading?.keptBack.filter((name) => !reading.heldPackages.includes(name)),
    ),
    ...(leftOut === 0 ? [] : [`the "upgrade" setting excludes ${pluralize(leftOut, 'update')}`]),
    ...(isUnscheduled(row) ? [describeUnscheduled(row)] : []),
    ...(skipReason === undefined || drainedSinceMs !== undefined
      ? []
      : [rich`the next run will skip it${isSkipExplained ? '' : rich` (${skipReason.why})`}`]),
  ];
}

function listWithheldUpdates(updates: readonly PendingUpdate[]): readonly WithheldUpdate[] {
  // Most machines have none, and `flatMap` is slow enough to matter for thousands of machines.
  if (updates.every(({ withheld }) => withheld === undefined)) return [];
  return updates.flatMap(({ name, to, class: updateClass, cves, withheld }) =>
    withheld === undefined
      ? []
      : {
          name,
          to,
          origin: '',
          ...withheld,
          ...(updateClass === 'security' ? { namesCves: true as const } : {}),
          cves: cves?.known === true ? cves.value : [],
        },
  );
}

/** Says since when a node has been drained, and how to end that. */
export function formatDrainNote(node: string, sinceMs: number): RichText {
  return rich`drained since ${formatDateTime(sinceMs)}; next: when the work is done: ${formatUndrainCommand(node)}`;
}

export function formatDay(ms: number): string {
  return formatDateTime(ms).slice(0, 10);
}

/** Formats an age in its largest unit, such as `5 min` or `3 d`. */
function formatAge(atMs: number, nowMs: number): string {
  return formatDuration(Math.max(60_000, nowMs - atMs))
    .split(' ', 2)
    .join(' ');
}

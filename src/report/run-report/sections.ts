/** Builds the sections of a run report as tables, which both the text and the HTML renderer use. */
import { formatBytes, pluralize, formatDuration } from '../../model/text/format.ts';
import { compareNamesIgnoringCase } from '../../model/text/compare-names.ts';
import { formatUnexpectedGuestState, formatOldQemuNotice, formatUnreachableNode } from '../../model/guests/final-guest-state.ts';
import { isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import { fastRebootLabels } from '../../model/plan/step.ts';
import { formatDateTime, formatRoundedMinutes, formatTimeOfDay } from '../terminal/time-format.ts';
import { groupSimilarFindings, sortFindingsBySeverity } from '../plan/findings.ts';
import { formatGuestInterruption, formatGuestHistoryEntry, formatGuestLocation } from './guest-history.ts';
import { capitalizeSentence } from '../terminal/text-layout.ts';
import { chooseNodeOrMachineLabel, formatUpToDateMachines, formatStepName, repairedGuestLabel } from '../status/results.ts';
import type { NodeReport, PackageReport, RunReport } from './run-report.ts';
import type { StepTimeSpan } from './time-spans.ts';
import { formatPercentage } from './time-breakdown.ts';
import { formatCveIds, type MachineCveResult } from '../../model/cves/run-results.ts';
import { judgeHookResult } from '../../gates/run-control/hooks.ts';
import { describeHookResult, formatHookTitle } from '../../model/hooks/hook.ts';
import { omitRepeatedWarnings } from '../../engine/journal/run-state.ts';
import { joinText, type RichText } from '../../model/text/rich-text.ts';
import { formatSkipReason } from '../../model/plan/skip-causes.ts';
import { isSingleServerRun } from '../../model/run/single-server.ts';

export type ReportStatusColour = 'good' | 'warn' | 'bad' | 'soft';

/** The HTML report shows this text as a coloured tag, as code, or on a line of its own. */
export interface StyledText {
  readonly text: RichText;
  readonly as: ReportStatusColour | 'code' | 'line' | 'advice';
}

export type ReportCell = RichText | readonly (string | StyledText)[];

export interface ReportTable {
  readonly caption: string;
  /** A column of the kind `figures` is right-aligned, `long` gets a minimum width, and `advice` has commands that can be pasted. */
  readonly columns: readonly { readonly title: string; readonly kind?: 'figures' | 'long' | 'advice' }[];
  readonly rows: readonly (readonly ReportCell[])[];
  /** True if the cells contain sentences. The text report then prints each row as a paragraph. */
  readonly isProse?: true;
  /** This line is shown above the table. In the HTML report, clicking it collapses the table. */
  readonly summary?: string;
  readonly isFolded?: boolean;
  readonly footnote?: string;
}

export interface ReportSection {
  readonly id: string;
  readonly title: string;
  readonly tables: readonly ReportTable[];
  readonly note?: string;
  /** The HTML report shows this text if the section has no tables. */
  readonly empty?: string;
}

export interface UnfinishedPatchWorkItem {
  readonly subject: string;
  readonly why: RichText;
}

/** Lists the work that remains on each machine, the machines that the run did not reach, and those that the plan skipped. */
export function listUnfinishedWorkInReport({
  nodes,
  skippedMachines,
  drained,
  skippedUpdates = [],
}: RunReport): readonly UnfinishedPatchWorkItem[] {
  return [
    ...nodes
      .filter(({ machine }) => machine !== drained?.node)
      .flatMap(({ machine, endedAtMs, result: { label, what, remaining } }) =>
        (endedAtMs === undefined ? [what === '' ? label : `${label}, ${what}`] : remaining).map((why) => ({ subject: machine, why })),
      ),
    ...skippedUpdates,
    ...skippedMachines
      .filter((skipped) => !isSkippedAsUpToDate(skipped))
      .map((skipped) => ({ ...skipped, why: formatSkipReason(skipped) })),
  ];
}

function omitIfEmpty(table: ReportTable): readonly ReportTable[] {
  return table.rows.length === 0 ? [] : [table];
}

/** Builds the sections that may require action, which are shown first. */
export function buildUrgentReportSections(report: RunReport): readonly ReportSection[] {
  const { displacedGuests = [], oldQemu = [], unreachableNodes = [], unresponsive = [], uncheckedReason } = report.after ?? {};
  const guests = [
    ...displacedGuests.map((guest) => ({ subject: guest.title, why: formatUnexpectedGuestState(guest) })),
    ...oldQemu.map((guest) => ({ subject: guest.title, why: formatOldQemuNotice(guest, report.after?.isQemuRolledBack) })),
    ...unreachableNodes.map(({ node, why }) => ({ subject: node, why: formatUnreachableNode(why) })),
    ...unresponsive.map(({ subject, problem }) => ({ subject, why: problem })),
    ...(uncheckedReason === undefined ? [] : [{ subject: 'not checked', why: uncheckedReason }]),
  ];
  const section = (id: string, title: string, caption: string, rows: readonly UnfinishedPatchWorkItem[]): ReportSection => ({
    id,
    title,
    tables: omitIfEmpty({
      caption,
      columns: [{ title: 'Machine' }, { title: 'Why', kind: 'long' }],
      rows: rows.map(({ subject, why }) => [subject, why]),
    }),
  });
  return [
    section('undone', 'Not done', 'What was not done, and why', listUnfinishedWorkInReport(report)),
    section('guests-after', 'Guests that need attention', 'Guests that need attention, and why', guests),
  ];
}

export function buildReportSections(report: RunReport): readonly ReportSection[] {
  return [
    buildNodesSection(report),
    ...(report.cves === undefined ? [] : [buildCvesSection(report.cves)]),
    { id: 'packages', title: 'Packages', tables: groupByPackageSet(report.nodes).map(buildPackagesTable) },
    buildRebootsSection(report),
    buildGuestsSection(report),
    ...(report.accepted === undefined ? [] : [buildAcceptedSection(report.accepted)]),
    buildFindingsSection(report),
    ...(report.hooks === undefined ? [] : [buildHooksSection(report.hooks)]),
    buildChangesSection(report),
    buildTimeSection(report),
  ];
}

function buildNodesSection(report: RunReport): ReportSection {
  const { nodes, learnedFrom } = report;
  const upToDate = formatUpToDateMachines(report);
  const hasEstimates = nodes.some(({ planned }) => planned?.expectedMs !== undefined);
  const rows = nodes.map((node): readonly ReportCell[] => [
    node.machine,
    [{ text: node.isRepaired ? repairedGuestLabel : node.result.label, as: report.outcome === 'drained' ? 'warn' : getResultTone(node) }],
    formatPlannedNodeUpdate(node),
    joinText([...(node.result.what === '' ? [] : [node.result.what]), ...node.result.remaining], '; ') || '–',
    ...(hasEstimates ? [node.planned?.expectedMs === undefined ? '–' : formatRoundedMinutes(node.planned.expectedMs)] : []),
    node.tookMs === undefined ? '–' : formatDuration(node.tookMs),
  ]);
  const note = [
    ...(upToDate === '' ? [] : [`${capitalizeSentence(upToDate)}.`]),
    ...(hasEstimates ? [`The expected times are based on ${pluralize(learnedFrom, 'earlier run')}.`] : []),
  ].join(' ');
  const columns = [
    { title: capitalizeSentence(chooseNodeOrMachineLabel(nodes)) },
    { title: 'Result' },
    { title: 'Planned', kind: 'long' },
    { title: 'What happened', kind: 'long' },
    ...(hasEstimates ? [{ title: 'Expected', kind: 'figures' } as const] : []),
    { title: 'Took', kind: 'figures' },
  ] as const;
  return {
    id: 'nodes',
    title: 'Plan and what happened',
    tables: omitIfEmpty({ caption: 'Planned and actual results by machine', columns, rows }),
    ...(note === '' ? { empty: 'Nothing was planned.' } : { note }),
  };
}

/** Capitalizes the headline, unless it starts with the name of the drained node. */
export function formatReportHeadline({ headline, manualNode }: RunReport): string {
  return capitalizeSentence(headline, manualNode === undefined ? [] : [manualNode]);
}

/** Returns the colour of the report's headline. */
export function getReportTone({ outcome }: RunReport): Exclude<ReportStatusColour, 'soft'> {
  if (outcome === 'finished') return 'good';
  return outcome === 'running' || outcome === 'drained' ? 'warn' : 'bad';
}

function getResultTone({ outcome, isRepaired }: NodeReport): ReportStatusColour {
  if (isRepaired) return 'warn';
  if (outcome === 'done' || outcome === 'up-to-date') return 'good';
  return ['failed', 'unhealthy', 'paused', 'interrupted', 'stopped'].includes(outcome) ? 'bad' : 'warn';
}

export function formatPlannedNodeUpdate({ planned, plannedWork }: Pick<NodeReport, 'planned' | 'plannedWork'>): string {
  if (plannedWork !== undefined) return plannedWork.join(', ');
  if (planned === undefined) return '–';
  const { isManual, packages, rebootReasons, rebootBy, guests, guestsGoingDown } = planned;
  const reboot = rebootReasons.length === 0 ? 'no reboot' : rebootBy === undefined ? 'reboot' : fastRebootLabels[rebootBy];
  const toMove = guests - guestsGoingDown;
  return [
    ...(isManual ? ['manual maintenance'] : [pluralize(packages, 'package'), reboot]),
    ...(toMove === 0 ? [] : [`${pluralize(toMove, 'guest')} to move`]),
    ...(guestsGoingDown === 0 ? [] : [`${toMove === 0 ? pluralize(guestsGoingDown, 'guest') : guestsGoingDown} to shut down`]),
  ].join(', ');
}

/** Limits the CVE ids in one table row, because a kernel update can fix thousands of CVEs. The JSON report lists all of them. */
const maxCveIdsPerRow = 100;

function buildCvesSection(results: readonly MachineCveResult[]): ReportSection {
  const buildRow = (machine: string, state: StyledText, ids: readonly string[]): readonly (readonly ReportCell[])[] =>
    ids.length === 0 ? [] : [[machine, [state], formatCveIds(ids, maxCveIdsPerRow)]];
  const unread = results.filter(({ unreadPackages }) => unreadPackages > 0);
  const unreadCounts = unread.map(({ machine, unreadPackages }) => `${pluralize(unreadPackages, 'package')} on ${machine}`);
  return {
    id: 'cves',
    title: 'CVEs',
    tables: [
      {
        caption: 'CVEs listed in the changelogs of the installed updates, by machine',
        columns: [{ title: 'Machine' }, { title: 'State' }, { title: 'CVEs', kind: 'long' }],
        rows: results.flatMap(({ machine, running, awaitingRestart }) => [
          ...buildRow(machine, { text: 'waiting for a restart', as: 'warn' }, awaitingRestart),
          ...buildRow(machine, { text: 'fixed', as: 'good' }, running),
        ]),
      },
    ],
    note: `These are the CVEs that the new changelog entries name.${unread.length === 0 ? '' : ` No changelog was read for ${unreadCounts.join(', ')}.`}`,
  };
}

/** Tables with more rows than this are collapsed in the HTML report. */
const maxUnfoldedRows = 40;

type Group = readonly [NodeReport, ...NodeReport[]];

/** Groups the machines that have exactly the same package changes, so that they share one table. */
function groupByPackageSet(nodes: readonly NodeReport[]): readonly Group[] {
  const groups = new Map<string, [NodeReport, ...NodeReport[]]>();
  for (const node of nodes.filter((item) => item.packages.length > 0 || item.removed.length > 0 || item.keptBack.length > 0)) {
    const key = JSON.stringify([node.packagesAre, node.packages, node.removed, node.keptBack]);
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [node]);
    else group.push(node);
  }
  return [...groups.values()];
}

function buildPackagesTable(group: Group): ReportTable {
  const [{ packages, packagesAre, removed, keptBack }] = group;
  const names = group.map(({ machine }) => machine).join(', ');
  const counted = packages.filter(({ isUnconfigured }) => isUnconfigured !== true);
  const [security, unconfigured] = [counted.filter((change) => change.security).length, packages.length - counted.length];
  return {
    caption: `Packages ${packagesAre} on ${names}`,
    summary: `${names}: ${pluralize(counted.length, 'package')} ${packagesAre}${security === 0 ? '' : `, ${security} of them security`}${unconfigured === 0 ? '' : `, ${unconfigured} unpacked but not configured`}`,
    isFolded: packagesAre !== 'installed' || packages.length > maxUnfoldedRows,
    columns: [{ title: 'Package' }, { title: 'Version' }, { title: 'From' }],
    rows: [...packages]
      .sort((a, b) => Number(b.security) - Number(a.security) || compareNamesIgnoringCase(a.name, b.name))
      .map(buildPackageRow),
    footnote: [
      ...(removed.length === 0 ? [] : [`Removed: ${removed.join(', ')}.`]),
      ...(keptBack.length === 0 ? [] : [`Kept back by apt: ${keptBack.join(', ')}.`]),
    ].join(' '),
  };
}

function buildPackageRow({ name, from, to, origin, security, isUnconfigured }: PackageReport): readonly ReportCell[] {
  const tags: readonly StyledText[] = [
    ...(security ? [{ text: 'security', as: 'warn' } as const] : []),
    ...(isUnconfigured ? [{ text: 'not configured', as: 'bad' } as const] : []),
  ];
  return [
    tags.length === 0 ? name : [name, ...tags],
    [{ text: from === undefined ? `new, ${to}` : `${from} → ${to}`, as: 'code' }],
    origin,
  ];
}

function buildRebootsSection({ nodes }: RunReport): ReportSection {
  const rows = nodes.flatMap(({ machine, reboot, kernelBefore, kernelAfter }): readonly (readonly ReportCell[])[] => {
    if (reboot === undefined) return [];
    const kernel = kernelAfter === undefined ? '–' : `${kernelBefore ?? 'unknown'} → ${kernelAfter}`;
    return [
      [
        machine,
        reboot.why,
        [{ text: kernel, as: 'code' }],
        formatTimeOfDay(reboot.atMs),
        reboot.awayMs === undefined ? 'not back' : formatDuration(reboot.awayMs),
      ],
    ];
  });
  const columns = [
    { title: capitalizeSentence(chooseNodeOrMachineLabel(nodes)) },
    { title: 'Why', kind: 'long' },
    { title: 'Kernel' },
    { title: 'At' },
    { title: 'Back after', kind: 'figures' },
  ] as const;
  return {
    id: 'reboots',
    title: 'Reboots',
    tables: omitIfEmpty({ caption: 'Reboots and their reasons', columns, rows }),
    empty: 'No reboots.',
  };
}

function buildGuestsSection({ guests, totals }: RunReport): ReportSection {
  const rows = guests.map((guest): readonly ReportCell[] => [
    guest.title,
    guest.memoryBytes === undefined ? '–' : formatBytes(guest.memoryBytes),
    guest.operations.map((entry) => ({ text: formatGuestHistoryEntry(entry), as: 'line' })),
    formatGuestLocation(guest),
    formatGuestInterruption(guest) ?? 'no',
  ]);
  const columns = [
    { title: 'Guest' },
    { title: 'Memory', kind: 'figures' },
    { title: 'Moves and restarts' },
    { title: 'Now' },
    { title: 'Interrupted', kind: 'figures' },
  ] as const;
  const summary = `${pluralize(guests.length, 'guest')} moved or stopped, ${totals.guestsInterrupted === 0 ? 'none' : totals.guestsInterrupted} interrupted`;
  return {
    id: 'guests',
    title: 'Guests',
    tables: omitIfEmpty({ caption: 'What happened to each guest', summary, isFolded: rows.length > maxUnfoldedRows, columns, rows }),
    empty: 'No guest was moved or stopped.',
  };
}

function buildAcceptedSection(accepted: NonNullable<RunReport['accepted']>): ReportSection {
  const rows = accepted.map(({ id, headline, by, atMs }): readonly ReportCell[] => [
    [{ text: id, as: 'code' }],
    headline,
    `${formatDateTime(atMs)}${by === undefined ? '' : ` by ${by}`}`,
  ]);
  const columns: ReportTable['columns'] = [{ title: 'Id' }, { title: 'Finding', kind: 'long' }, { title: 'Accepted' }];
  return {
    id: 'accepted',
    title: 'Accepted findings',
    tables: [{ caption: 'Problems that an administrator accepted so that this run could proceed', columns, rows }],
  };
}

function buildFindingsSection(report: RunReport): ReportSection {
  const { findings, warnings } = report;
  const formatSubject = (subject: string): string => (subject === 'cluster' && isSingleServerRun(report) ? report.node : subject);
  const tones = { blocker: 'bad', unknown: 'bad', warning: 'warn', info: 'soft' } as const;
  const rows = [
    ...groupSimilarFindings(sortFindingsBySeverity(findings)).map((group): readonly ReportCell[] => {
      const [{ severity, headline, evidence, advice }] = group;
      const found = [headline, evidence].filter((text) => text !== '').join('; ');
      return [group.map(({ subject }) => formatSubject(subject)).join(', '), [{ text: severity, as: tones[severity] }], found, advice];
    }),
    ...omitRepeatedWarnings(warnings).map(({ subject, headline, advice }): readonly ReportCell[] => [
      formatSubject(subject),
      [{ text: 'warning', as: 'warn' }],
      headline,
      advice,
    ]),
  ];
  const columns = [
    { title: 'About' },
    { title: 'Severity' },
    { title: 'What was found', kind: 'long' },
    { title: 'What to do', kind: 'advice' },
  ] as const;
  return {
    id: 'findings',
    title: 'Findings',
    tables: omitIfEmpty({ caption: 'Findings and warnings', isProse: true, columns, rows }),
    empty: 'No findings.',
  };
}

/**
 * Builds the report's table of hook commands. If a command asked to be retried several times in a row, only the last of those attempts is
 * shown.
 */
function buildHooksSection(hooks: NonNullable<RunReport['hooks']>): ReportSection {
  const verdicts = hooks.map(({ end }) => (end === undefined ? undefined : judgeHookResult(end.result)));
  const titles = hooks.map(formatHookTitle);
  const rows = hooks.flatMap(({ startedAtMs, timeoutMs, end }, index): readonly (readonly ReportCell[])[] => {
    const verdict = verdicts[index];
    if (verdict === 'retry' && verdicts[index + 1] === 'retry' && titles[index + 1] === titles[index]) return [];
    const text = end === undefined ? 'has not ended' : describeHookResult(end.result, timeoutMs);
    const colour = verdict === 'proceed' ? 'good' : verdict === 'stop' ? 'bad' : 'warn';
    const output = (end?.output ?? []).map((line) => ({ text: line, as: 'line' as const }));
    return [[titles[index] ?? '', formatTimeOfDay(startedAtMs), [{ text, as: colour }], output]];
  });
  const columns: ReportTable['columns'] = [{ title: 'Hook' }, { title: 'Began' }, { title: 'Result' }, { title: 'Output', kind: 'long' }];
  return { id: 'hooks', title: 'Hooks', tables: [{ caption: 'The result and last lines of each hook', isProse: true, columns, rows }] };
}

function buildChangesSection(report: RunReport): ReportSection {
  const { temporaryChanges } = report;
  const left = temporaryChanges.filter(({ returnedAtMs }) => returnedAtMs === undefined).length;
  const describeOpenChange = (byHand: RichText = ''): ReportCell =>
    report.outcome === 'drained'
      ? [{ text: 'in place until undrain', as: 'soft' }]
      : [{ text: 'still in place', as: 'bad' }, '– undo by hand:', { text: byHand, as: 'advice' }];
  const rows = temporaryChanges.map(({ what, takenAtMs, returnedAtMs, detail, byHand }): readonly ReportCell[] => [
    what,
    formatTimeOfDay(takenAtMs),
    returnedAtMs === undefined
      ? describeOpenChange(byHand)
      : `${formatTimeOfDay(returnedAtMs)}${detail === undefined ? '' : `, ${detail}`}`,
  ]);
  const summary =
    left === 0
      ? `All ${pluralize(temporaryChanges.length, 'temporary change')} undone`
      : `${left} of ${pluralize(temporaryChanges.length, 'temporary change')} still in place`;
  const columns = [{ title: 'Change' }, { title: 'Made' }, { title: 'Undone' }];
  return {
    id: 'changes',
    title: 'Temporary changes',
    tables: omitIfEmpty({
      caption: 'When each change was made and undone',
      summary,
      isFolded: left === 0 && rows.length > 12,
      columns,
      rows,
    }),
    empty: 'No temporary changes.',
  };
}

function buildTimeSection({ shares, lost, beganAtMs, lastAtMs }: RunReport): ReportSection {
  const whole = Math.max(1, lastAtMs - beganAtMs);
  const spent: ReportTable = {
    caption: 'Where the time went',
    columns: [{ title: 'Spent on' }, { title: 'Share', kind: 'figures' }, { title: 'Time', kind: 'figures' }],
    rows: shares.map(({ what, ms }) => [what, formatPercentage(ms, whole), formatDuration(ms)]),
  };
  const losses: ReportTable = {
    caption: 'Time lost, and why',
    summary: 'Time lost',
    columns: [{ title: 'What' }, { title: 'Why', kind: 'long' }, { title: 'Time', kind: 'figures' }],
    rows: lost.map(({ what, description = what, why, ms }) => [description, why, formatDuration(ms)]),
  };
  return { id: 'time', title: 'Time', tables: [spent, ...omitIfEmpty(losses)] };
}

/** Lists all steps in the order in which they started. */
export function buildReportStepsTable({ nodes, shared, phase }: RunReport): ReportTable {
  const spans = [...shared, ...nodes.flatMap((node) => node.spans)].sort((a, b) => a.startedAtMs - b.startedAtMs);
  const took = ({ endedAtMs, leftAtMs, tookMs }: StepTimeSpan) =>
    endedAtMs !== undefined ? formatDuration(tookMs) : phase === 'running' && leftAtMs === undefined ? 'running' : 'not done';
  return {
    caption: 'Steps',
    columns: [{ title: 'Step' }, { title: 'Began' }, { title: 'Took', kind: 'figures' }, { title: 'Reason and result', kind: 'long' }],
    rows: spans.map((span) => [
      `${span.machine} ${formatStepName(span.kind)}`,
      formatTimeOfDay(span.startedAtMs),
      took(span),
      [span.why, span.detail ?? '', span.foundDone ? 'found already done' : '', ...span.retries.map(({ detail }) => `retried: ${detail}`)]
        .filter((text) => text !== '')
        .join('; '),
    ]),
  };
}

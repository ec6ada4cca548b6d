/** Formats `proxroll status`: the verdict, then what needs a person, then the last and the next runs. */
import type { StoredInventory } from '../../model/inventory/stored-inventory.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { getRunOutcome } from '../../engine/outcome/outcome.ts';
import { needsAttention, type SummarizedRow } from '../../model/inventory/machine-summary.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { listRemainingMachineWork } from '../../model/run/event.ts';
import { describePauseWaitCondition } from '../../model/run/pause.ts';
import type { TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { formatShortList } from '../../model/text/format.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { formatParagraphs } from '../terminal/paragraphs.ts';
import { createColourizer, type TerminalColour } from '../terminal/terminal.ts';
import { capitalizeSentence, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatVerdict, type SiteVerdict } from '../updates/verdict.ts';
import type { SiteAttention } from './attention.ts';
import { formatPastTime } from './past-times.ts';
import { formatProblemList } from './problem-list.ts';
import { formatRunStatus, getRunStatusColour } from './status.ts';
import { formatTemporaryChanges } from './temporary-changes.ts';
import { getRowMachine } from '../../model/inventory/inventory.ts';
import { toMachineRef, getShortName } from '../../model/guests/guest-identities.ts';

export interface SiteStatus {
  readonly attention: SiteAttention;
  readonly inventory: StoredInventory;
  readonly problems: readonly MachineProblem[];
  readonly timer: TimerOutlook | undefined;
  /** The unfinished run, or else the last one. */
  readonly run: RunState | undefined;
  /** What the result of the last run says of it as a whole. The open problems say how single machines are now. */
  readonly runSummary: readonly string[];
  /** It is empty unless the run is paused. */
  readonly pause: readonly Paragraph[];
  readonly earlierRuns: readonly RunState[];
  readonly isStarting: boolean;
  /** The node of a drain whose journal is lost. */
  readonly drainedNode: string | undefined;
  /** The formatted lines about starts, holds, schedules and the timer. */
  readonly notes: readonly string[];
}

export const watchHint = 'Watch it: proxroll status --follow';
export const noRunHint = 'There has been no run on this node yet. Preview a run: proxroll plan';

const verdictColours: Readonly<Record<SiteVerdict['level'], TerminalColour>> = {
  broken: 'red',
  attention: 'yellow',
  unknown: 'yellow',
  dismissed: 'green',
  routine: 'green',
  ok: 'green',
};

export function formatSiteStatus(site: SiteStatus, nowMs: number, options: TextOutputOptions): string {
  const { attention, problems, run, pause, earlierRuns, notes } = site;
  const wrap = (text: RichText): readonly string[] => wrapText(text, options.width);
  // The inventory is out of date while a run is unfinished.
  const activity = describeActivity(site);
  const [colour, headline] = activity ?? [verdictColours[attention.level], formatVerdict(attention)];
  const isUnfinished = run !== undefined && !isRunOver(run);
  return [
    wrap(headline).map((line) => createColourizer(options.colour)(colour, line)),
    ...formatProblemList(problems, nowMs, options).map((paragraph) => [paragraph]),
    pause.length === 0 ? [] : [formatParagraphs(pause, options)],
    isUnfinished && pause.length === 0 ? [formatRunStatus(run, nowMs, options, earlierRuns, problems).trimEnd()] : [],
    [
      ...(activity === undefined ? [...listInventoryNotes(site).flatMap(wrap), ...formatLastRun(site, nowMs, options.width)] : []),
      ...notes,
      ...wrap(rich`For ${problems.length === 0 ? 'the details' : 'all steps and ways back'}, run: ${cmd`proxroll status --verbose`}`),
    ],
  ]
    .flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n')))
    .join('\n\n');
}

function describeActivity({ run, isStarting, drainedNode }: SiteStatus): readonly [TerminalColour, string] | undefined {
  if (isStarting) return ['bold', `A run is ${run === undefined || isRunOver(run) ? 'starting' : 'about to continue'}. ${watchHint}`];
  if (run !== undefined && !isRunOver(run)) return [getRunStatusColour(run), describeUnfinishedRun(run)];
  return drainedNode === undefined ? undefined : ['yellow', `${drainedNode} is drained, and waits for you.`];
}

function describeUnfinishedRun(run: RunState): string {
  const outcome = getRunOutcome(run);
  if (outcome === 'interrupted') return 'A run was interrupted. Continue it: proxroll resume';
  if (outcome === 'running' || run.cancelling !== undefined) return `A run is in progress. ${watchHint}`;
  if (outcome === 'drained') return 'A node is drained for maintenance.';
  return `A run is paused, and waits for ${describePauseWaitCondition(run.paused?.code ?? 'asked')}.`;
}

/** Names the machines that the verdict counts although they have no open problem. */
function listInventoryNotes({ inventory, attention: { assessment, unchecked } }: SiteStatus): readonly RichText[] {
  if (!inventory.known) return [capitalizeSentence(inventory.explanation ?? inventory.why)];
  const rows = (assessment?.rows ?? []).filter(
    ({ summary: { level }, problems: own = [] }) => own.length === 0 && (needsAttention(level) || level === 'unknown'),
  );
  const describe = ({ row, summary }: SummarizedRow): string => `${getShortName(getRowMachine(row))} (${summary.reason ?? summary.label})`;
  return [
    ...(rows.length === 0 ? [] : [rich`Check ${formatShortList(rows.map(describe))}: ${cmd`proxroll updates`}`]),
    ...(unchecked === undefined ? [] : [`${unchecked}.`]),
  ];
}

function formatLastRun({ run, runSummary, problems }: SiteStatus, nowMs: number, width: number): readonly string[] {
  if (run === undefined) return wrapText(noRunHint, width);
  const noted = new Set([
    ...run.nodesDone.flatMap((turn) => (listRemainingMachineWork(turn).length === 0 ? [] : turn.machine)),
    ...(run.unfinished ?? []).map(({ machine }) => machine),
    ...run.warnings.map(({ subject }) => subject),
  ]);
  const names = [...noted]
    .filter((subject) => problems.every(({ machine }) => machine !== subject))
    .map((subject) => getShortName(toMachineRef(subject, run)));
  // A schedule gives the advice for its own postponed run.
  const advice = run.schedule === undefined ? run.postponed?.advice : undefined;
  return [
    ...wrapText(
      `The last run ended at ${formatPastTime(run.lastAtMs, nowMs)}.${runSummary.map((headline) => ` ${headline}.`).join('')}`,
      width,
    ),
    ...(advice === undefined ? [] : wrapWithIndent('  ', capitalizeSentence(advice), width)),
    ...(names.length === 0 ? [] : wrapText(rich`It left work or a warning for ${formatShortList(names)}: ${cmd`proxroll report`}`, width)),
    ...formatTemporaryChanges(run, width),
  ];
}

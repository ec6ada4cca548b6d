/** Renders the timeline of the HTML report, with one lane for each machine and one for the cluster-wide steps. */
import { formatTimeOfDay } from '../terminal/time-format.ts';
import { formatStepName } from '../status/results.ts';
import type { RunReport } from '../run-report/run-report.ts';
import type { PauseTimeSpan, StepTimeSpan } from '../run-report/time-spans.ts';
import { formatDuration } from '../../model/text/format.ts';
import { listUnpausedIntervals } from '../../model/time/active-duration.ts';
import { findStepKindProperties, type StepCategory } from '../../model/plan/step-traits.ts';
import { markup, emptyHtml, renderHtmlSection, type SafeHtml } from './markup.ts';
import { findStoredStepDefinition, type StepRole, type MachineStepName } from '../../model/plan/machine-steps.ts';

interface StepColour {
  readonly className: string;
  readonly label: string;
  readonly nodeWork?: readonly StepCategory[];
  /** The steps of other machines have no category, so they are matched by their role or their name. */
  readonly roles?: readonly StepRole[];
  readonly names?: readonly MachineStepName[];
}

/** Related kinds of steps share a colour, so that the timeline needs only a few colours and stays easy to read. */
const stepColours: readonly StepColour[] = [
  { className: 'lists', label: 'lists and downloads', nodeWork: ['lists and downloads'], roles: ['refresh'] },
  {
    className: 'moves',
    label: 'guests moving',
    nodeWork: ['moving guests away', 'moving guests back'],
    names: ['shut-guests', 'start-guests'],
  },
  { className: 'upgrade', label: 'installing packages', nodeWork: ['installing packages'], roles: ['package-upgrade'], names: ['install'] },
  { className: 'reboot', label: 'rebooting', nodeWork: ['reboots'], roles: ['restart', 'rollback'] },
  {
    className: 'rejoin',
    label: 'health checks',
    nodeWork: ['waiting for healthy nodes'],
    roles: ['inspection', 'wait'],
    names: ['quiet'],
  },
  { className: 'settings', label: 'other steps' },
];

function getColourClass(kind: string): string {
  const work = findStepKindProperties(kind)?.work;
  const role = findStoredStepDefinition(kind)?.role;
  const matches = ({ nodeWork, roles = [], names = [] }: StepColour) =>
    work === undefined ? roles.some((one) => one === role) || names.some((name) => name === kind) : nodeWork?.includes(work);
  return stepColours.find(matches)?.className ?? 'settings';
}

/**
 * Renders the timeline section.
 *
 * @param stepsTable - The table of all steps, which is shown below the lanes.
 */
export function renderRunTimelineHtml(report: RunReport, stepsTable: SafeHtml): SafeHtml {
  const { nodes, shared } = report;
  const bar = (what: string, pieces: readonly SafeHtml[]) => markup`<div class="bar" role="img" aria-label="${what}">${pieces}</div>\n`;
  const renderSegment = (colourClass: string, fromMs: number, toMs: number, text: string) =>
    markup`<i class="${colourClass}" style="left:${getOffsetPercent(fromMs, report)}%;width:${getWidthPercent(fromMs, toMs, report)}%" title="${text}"></i>`;
  const lane = (name: string, spans: readonly StepTimeSpan[]) => [
    markup`<div class="lane">${name}</div>\n`,
    bar(
      `${name}: ${spans.length === 0 ? 'nothing yet' : spans.map((span) => describeSpan(span, report)).join(', ')}`,
      spans.flatMap((span) =>
        listUnpausedIntervals(span.startedAtMs, span.endedAtMs ?? span.leftAtMs ?? report.lastAtMs, report.pauses).map(([fromMs, toMs]) =>
          renderSegment(getColourClass(span.kind), fromMs, toMs, describeSpan(span, report)),
        ),
      ),
    ),
  ];
  const pauses = report.pauses.filter((pause) => (pause.endedAtMs ?? report.lastAtMs) > pause.startedAtMs);
  const describePause = (pause: PauseTimeSpan) =>
    `paused for ${formatDuration((pause.endedAtMs ?? report.lastAtMs) - pause.startedAtMs)}: ${pause.what}`;
  const pauseSegments = pauses.map((pause) =>
    renderSegment('pause', pause.startedAtMs, pause.endedAtMs ?? report.lastAtMs, describePause(pause)),
  );
  const lanes = [
    ...(shared.length === 0 ? [] : lane('all nodes', shared)),
    ...nodes.flatMap((node) => lane(node.machine, node.spans)),
    ...(pauses.length === 0 ? [] : [markup`<div class="lane">paused</div>\n`, bar(pauses.map(describePause).join('; '), pauseSegments)]),
  ];
  const used = new Set([...shared, ...nodes.flatMap((node) => node.spans)].map((span) => getColourClass(span.kind)));
  const entry = (colourClass: string, what: string) => markup`<li><i class="${colourClass}"></i>${what}</li>`;
  const legend = [
    ...stepColours.filter(({ className }) => used.has(className)).map(({ className, label }) => entry(className, label)),
    ...(pauses.length === 0 ? [] : [entry('pause', 'paused')]),
  ];
  return renderHtmlSection(
    'timeline',
    'Timeline',
    markup`<div class="lanes">\n<div class="lane"></div>\n<div class="axis" aria-hidden="true">${renderTicks(report)}</div>\n${lanes}</div>\n`,
    markup`<ul class="legend">${legend}</ul>\n`,
    stepsTable,
  );
}

function describeSpan(span: StepTimeSpan, report: RunReport): string {
  const took = formatDuration(span.tookMs);
  return span.endedAtMs === undefined
    ? `${formatStepName(span.kind)} ${isStillRunning(span, report) ? 'running' : 'not done'} after ${took}`
    : `${formatStepName(span.kind)} ${took}`;
}

function isStillRunning({ leftAtMs }: StepTimeSpan, { phase }: RunReport): boolean {
  return phase === 'running' && leftAtMs === undefined;
}

function getOffsetPercent(atMs: number, { beganAtMs, lastAtMs }: RunReport): string {
  const whole = Math.max(1, lastAtMs - beganAtMs);
  return Math.min(100, Math.max(0, ((atMs - beganAtMs) / whole) * 100)).toFixed(2);
}

function getWidthPercent(fromMs: number, toMs: number, report: RunReport): string {
  return (Number(getOffsetPercent(toMs, report)) - Number(getOffsetPercent(fromMs, report))).toFixed(2);
}

/** The time axis uses the smallest of these intervals (in minutes) that yields at most `maxTicks` ticks. */
const tickIntervalsMin = [1, 2, 5, 10, 15, 30, 60, 120, 180, 240, 360, 720, 1440, 2880, 10_080] as const;
const maxTicks = 6;

/**
 * Renders the labels of the time axis: the start, the end, and round times in between. A round time is omitted if its label would overlap
 * the start or end label.
 */
function renderTicks(report: RunReport): readonly SafeHtml[] {
  const { beganAtMs, lastAtMs } = report;
  const wholeMs = lastAtMs - beganAtMs;
  const stepMs = (tickIntervalsMin.find((min) => wholeMs / (min * 60_000) <= maxTicks) ?? 10_080) * 60_000;
  const first = Math.ceil((beganAtMs + wholeMs * 0.09) / stepMs) * stepMs;
  const round = Array.from({ length: maxTicks + 1 }, (_, index) => first + index * stepMs).filter((at) => at < lastAtMs - wholeMs * 0.09);
  const mark = (atMs: number, last: boolean) =>
    markup`<span${last ? markup` class="last"` : emptyHtml} style="left:${getOffsetPercent(atMs, report)}%">${formatTimeOfDay(atMs)}</span>`;
  return [mark(beganAtMs, false), ...round.map((at) => mark(at, false)), ...(wholeMs < 60_000 ? [] : [mark(lastAtMs, true)])];
}

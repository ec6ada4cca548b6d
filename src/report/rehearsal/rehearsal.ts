/** A rehearsal as a person reads it: what the twin lacks, the transcript with its times and margins, how it ends, and what each turn leaves. */
import { formatBytes, pluralize, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { TranscriptLine, SafetyMargin, RehearsalReport, RehearsalResult } from '../../model/run/rehearsal.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatFindings, type TextOutputOptions } from '../plan/findings.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatSingleFaultResults, type RehearsalTextOptions } from './single-faults.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer, type TerminalColour, type Colourize } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';

/** @returns the whole answer, ending in a line break; the end decides and comes last */
export function formatRehearsalReport(report: RehearsalReport, options: RehearsalTextOptions): string {
  const paint = createColourizer(options.colour);
  const { rehearsed, singleFaults } = report;
  return [
    ...formatHeader(report, options.width, paint),
    ...formatLog(rehearsed.acts, paint),
    ...formatTurnTable(rehearsed, options.width),
    ...(singleFaults === undefined ? [] : ['', ...formatSingleFaultResults(singleFaults, options).trimEnd().split('\n')]),
    '',
    ...formatConclusion(report, options, paint),
    '',
  ].join('\n');
}

function formatHeader({ cluster, takenAtMs, beginsAtMs, missing }: RehearsalReport, width: number, paint: Colourize): readonly string[] {
  const what =
    takenAtMs === undefined
      ? `rehearsal of a scenario on ${cluster}`
      : `rehearsal on the twin of ${cluster}, as it was seen at ${formatDateTime(takenAtMs)}`;
  return [
    paint('bold', what),
    ...(beginsAtMs === undefined
      ? []
      : wrapWithIndent('', `No maintenance window is open; it begins as the next one opens, at ${formatDateTime(beginsAtMs)}.`, width)),
    ...(missing.length === 0 ? [] : ['not in the twin', ...missing.flatMap((text) => wrapWithIndent('  ', text, width))]),
    '',
  ];
}

const levelColours: Readonly<Record<TranscriptLine['level'], TerminalColour | undefined>> = {
  info: undefined,
  warning: 'yellow',
  err: 'red',
};

function formatLog(acts: readonly TranscriptLine[], paint: Colourize): readonly string[] {
  const subject = Math.max(8, ...acts.map((act) => getDisplayWidth(act.subject)));
  return acts.flatMap((act) => {
    const line = `T+${formatElapsed(act.atMs)}  ${padToWidth(act.subject, subject)}  `;
    const hue = levelColours[act.level];
    return [
      `${line}${hue === undefined ? act.text : paint(hue, act.text)}`,
      ...(act.margin === undefined ? [] : [`${' '.repeat(getDisplayWidth(line))}${paint('cyan', formatMargin(act.margin))}`]),
    ];
  });
}

function formatMargin({ node, votes, memory }: SafetyMargin): string {
  const parts = [
    ...(votes === undefined ? [] : [`${pluralize(votes.left, 'vote')} ${votes.left === 1 ? 'is' : 'are'} left, ${votes.needed} needed`]),
    ...(memory === undefined ? [] : [formatFreeMemory(memory)]),
  ];
  return parts.length === 0 ? `while ${node} is away nothing else is there` : `while ${node} is away: ${parts.join('; ')}`;
}

function formatFreeMemory({ node, freeBytes }: NonNullable<SafetyMargin['memory']>): string {
  return `least free memory ${formatBytes(freeBytes)} on ${node}`;
}

function formatTurnTable({ turns, margins }: RehearsalResult, width: number): readonly string[] {
  if (turns.length === 0) return [];
  const rows = turns.map((turn) => {
    const margin = margins.find((one) => one.node === turn.node);
    return [
      turn.node,
      formatDuration(turn.beganMs),
      formatDuration(turn.tookMs),
      margin === undefined ? 'stays' : margin.votes === undefined ? '' : `${margin.votes.left} (${margin.votes.needed} needed)`,
      margin?.memory === undefined ? '' : `${formatBytes(margin.memory.freeBytes)} on ${margin.memory.node}`,
    ];
  });
  const columns = ['NODE', 'BEGINS AFTER', 'TAKES', 'VOTES LEFT', 'LEAST FREE MEMORY'].map((title) => ({ title }));
  return [
    '',
    ...formatTable(
      columns,
      rows.map((cells) => ({ cells })),
      width,
    ),
  ];
}

function formatConclusion({ rehearsed, problems }: RehearsalReport, options: TextOutputOptions, paint: Colourize): readonly string[] {
  const { width } = options;
  return [
    ...formatOutcome(rehearsed, options, paint),
    ...rehearsed.unstruck.flatMap((text) => wrapWithIndent(paint('yellow', 'not struck: '), text, width)),
    ...(problems.length === 0
      ? []
      : [paint('red', 'Not as the scenario expects:'), ...problems.flatMap((text) => wrapWithIndent('  ', text, width))]),
    ...(rehearsed.broken.length === 0
      ? []
      : [
          paint(
            'red',
            `SOMETHING IS LOST: ${pluralize(rehearsed.broken.length, 'invariant')} broken. That is a defect of proxroll: do not start a run, report it.`,
          ),
          ...rehearsed.broken.flatMap((text) => wrapWithIndent('  ', text, width)),
        ]),
  ];
}

/** How it ends, and which guests stop with a node, each in a paragraph. */
export function summarizeRehearsalOutcome({ rehearsed }: Pick<RehearsalReport, 'rehearsed'>): readonly string[] {
  const { guestsDown } = rehearsed;
  return [
    ...formatOutcome(rehearsed, { width: Number.POSITIVE_INFINITY, colour: false }, createColourizer(false)).map((line) => line.trim()),
    ...(guestsDown.length === 0 ? [] : [`guests that stop: ${guestsDown.join(', ')}`]),
  ];
}

function formatOutcome({ end, tookMs }: RehearsalResult, options: TextOutputOptions, paint: Colourize): readonly string[] {
  const { width } = options;
  const after = formatDuration(tookMs);
  const inRed = (text: string) => wrapWithIndent('', paint('red', text), width);
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
      return [paint('green', `A run would finish after about ${after}.`)];
    case 'nothing-to-do':
      return ['A run would find nothing to do.'];
    case 'blocked':
      return formatFindings(end.findings, options).trimEnd().split('\n');
    case 'paused':
      return [
        ...inRed(`A run would pause after about ${after}${end.step === undefined ? '' : ` at ${end.step}`} [${end.code}]: ${end.what}`),
        ...wrapWithIndent('  seen: ', end.seen, width),
        ...wrapWithIndent('  next: ', end.next, width),
      ];
    case 'away':
      return [
        ...inRed(`After about ${after} the run would stop: ${end.node} is off and does not come back by itself.`),
        ...wrapWithIndent('  next: ', `switch ${end.node} on; the run continues by itself after its boot`, width),
      ];
    case 'abandoned':
      return [`The run was cancelled after ${after}.`];
    case 'busy':
      return ['Nothing was started: another run holds the cluster.'];
    case 'failed':
      return [
        ...inRed(`proxroll would end with an error after about ${after}: ${end.why}`),
        '  next: fix what it names, then: proxroll resume',
      ];
    case 'stuck':
      return inRed(`The run hangs, which is a defect of proxroll: ${end.why}`);
    default:
      return end satisfies never;
  }
}

/** `01:02:03`, as in the log of a scenario. */
function formatElapsed(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}

/** The same as data. */
export function buildRehearsalJson({ rehearsed, singleFaults, scenarioText: _saved, ...report }: RehearsalReport): object {
  return { ...report, ...rehearsed, ...omitUndefined({ singleFaults }) };
}

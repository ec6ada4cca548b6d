/**
 * Formats the result of a rehearsal (a simulated run): what could not be simulated, the log with the spare votes and memory, a table of the
 * time spent on each node, and the outcome.
 */
import { formatBytes, pluralize, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type {
  AssumedSpeeds,
  RehearsalTranscriptLine,
  ClusterSpareCapacity,
  RehearsalReport,
  RehearsalResult,
} from '../../model/run/rehearsal.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatFindings, type TextOutputOptions } from '../plan/findings.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatFaultInjectionResults, inconclusiveVerdict, type RehearsalTextOptions } from './single-faults.ts';
import { formatTable } from '../terminal/table.ts';
import { createColourizer, type TerminalColour, type TextColourizer } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';

/** Formats the output of `proxroll rehearse`. The outcome comes last, where it stays visible in a terminal. */
export function formatRehearsalReport(report: RehearsalReport, options: RehearsalTextOptions): string {
  const colourize = createColourizer(options.colour);
  const { rehearsed, singleFaults } = report;
  return [
    ...formatHeader(report, options.width, colourize),
    ...formatLog(rehearsed.acts, colourize),
    ...formatTurnTable(rehearsed, options.width),
    ...(rehearsed.turns.length === 0 ? [] : ['', ...wrapWithIndent('', formatAssumedSpeeds(report.assumed), options.width)]),
    ...(singleFaults === undefined
      ? []
      : [
          '',
          ...formatFaultInjectionResults(singleFaults, options, report.differences.length === 0)
            .trimEnd()
            .split('\n'),
        ]),
    '',
    ...formatConclusion(report, options, colourize),
    '',
  ].join('\n');
}

function formatHeader(
  { cluster, takenAtMs, beginsAtMs, missing }: RehearsalReport,
  width: number,
  colourize: TextColourizer,
): readonly string[] {
  const what =
    takenAtMs === undefined
      ? `rehearsal of a scenario on ${cluster}`
      : `rehearsal of ${cluster} on a simulated copy taken at ${formatDateTime(takenAtMs)}`;
  return [
    colourize('bold', what),
    ...(beginsAtMs === undefined
      ? []
      : wrapWithIndent(
          '',
          `No maintenance window is open; the rehearsal starts when the next one opens, at ${formatDateTime(beginsAtMs)}.`,
          width,
        )),
    ...(missing.length === 0 ? [] : ['not simulated', ...missing.flatMap((text) => wrapWithIndent('  ', text, width))]),
    '',
  ];
}

const levelColours: Readonly<Record<RehearsalTranscriptLine['level'], TerminalColour | undefined>> = {
  info: undefined,
  warning: 'yellow',
  err: 'red',
};

function formatLog(acts: readonly RehearsalTranscriptLine[], colourize: TextColourizer): readonly string[] {
  const subject = Math.max(8, ...acts.map((act) => getDisplayWidth(act.subject)));
  return acts.flatMap((act) => {
    const line = `T+${formatElapsed(act.atMs)}  ${padToWidth(act.subject, subject)}  `;
    const colourName = levelColours[act.level];
    return [
      `${line}${colourName === undefined ? act.text : colourize(colourName, act.text)}`,
      ...(act.margin === undefined ? [] : [`${' '.repeat(getDisplayWidth(line))}${colourize('cyan', formatMargin(act.margin))}`]),
    ];
  });
}

function formatMargin({ node, votes, memory }: ClusterSpareCapacity): string {
  const parts = [
    ...(votes === undefined ? [] : [`${pluralize(votes.left, 'vote')} ${votes.left === 1 ? 'is' : 'are'} left, ${votes.needed} needed`]),
    ...(memory === undefined ? [] : [formatFreeMemory(memory)]),
  ];
  return parts.length === 0 ? `while ${node} is down, no other node is running` : `while ${node} is down: ${parts.join('; ')}`;
}

function formatFreeMemory({ node, freeBytes }: NonNullable<ClusterSpareCapacity['memory']>): string {
  return `least free memory ${formatBytes(freeBytes)} on ${node}`;
}

function formatTurnTable({ turns, margins }: RehearsalResult, width: number): readonly string[] {
  if (turns.length === 0) return [];
  const rows = turns.map((turn) => {
    const margin = margins.find((item) => item.node === turn.machine);
    return [
      turn.machine,
      formatDuration(turn.beganMs),
      formatDuration(turn.tookMs),
      margin === undefined ? 'stays up' : margin.votes === undefined ? '' : `${margin.votes.left} (${margin.votes.needed} needed)`,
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

function formatAssumedSpeeds({ linkMbit, shortestBootMs, longestBootMs }: AssumedSpeeds): string {
  const link = linkMbit < 1000 ? `${linkMbit} Mbit/s` : `${linkMbit / 1000} Gbit/s`;
  const boot = [...new Set([shortestBootMs, longestBootMs].map((ms) => formatDuration(ms)))].join(' to ');
  return `These times assume that a node boots in ${boot}, and that its migrations share ${link}.`;
}

const copyDiffersWarning = 'The copy differs from the cluster, so a real run may go differently';
const maxDifferences = 10;

function formatConclusion(
  { rehearsed, problems, differences }: RehearsalReport,
  options: TextOutputOptions,
  colourize: TextColourizer,
): readonly string[] {
  const { width } = options;
  const isFaithful = differences.length === 0;
  return [
    ...(isFaithful
      ? []
      : [
          ...wrapWithIndent('', colourize('yellow', `${copyDiffersWarning}:`), width),
          ...differences.slice(0, maxDifferences).flatMap((text) => wrapWithIndent('  ', text, width)),
          ...(differences.length > maxDifferences ? [`  and ${differences.length - maxDifferences} more; --json lists them all`] : []),
        ]),
    ...formatOutcome(rehearsed, options, colourize, isFaithful),
    ...rehearsed.notInjected.flatMap((text) => wrapWithIndent(colourize('yellow', 'fault not triggered: '), text, width)),
    ...(problems.length === 0
      ? []
      : [
          colourize('red', 'The result differs from what the scenario expects:'),
          ...problems.flatMap((text) => wrapWithIndent('  ', text, width)),
        ]),
    ...(rehearsed.broken.length === 0
      ? []
      : [
          ...(isFaithful
            ? [
                colourize(
                  'red',
                  `SAFETY VIOLATION: ${pluralize(rehearsed.broken.length, 'invariant')} broken. This is a bug in proxroll. Do not start a run, and please report it.`,
                ),
              ]
            : wrapWithIndent(
                '',
                colourize(
                  'yellow',
                  `The run on the copy broke ${pluralize(rehearsed.broken.length, 'safety rule')}. ${inconclusiveVerdict}`,
                ),
                width,
              )),
          ...rehearsed.broken.flatMap((text) => wrapWithIndent('  ', text, width)),
        ]),
  ];
}

/** Returns the outcome and the list of guests that stop with their node, as unwrapped paragraphs. */
export function summarizeRehearsalOutcome({
  rehearsed,
  differences,
}: Pick<RehearsalReport, 'rehearsed' | 'differences'>): readonly string[] {
  const { guestsDown } = rehearsed;
  const isFaithful = differences.length === 0;
  return [
    ...(isFaithful ? [] : [`${copyDiffersWarning}; for details: proxroll rehearse`]),
    ...formatOutcome(rehearsed, { width: Number.POSITIVE_INFINITY, colour: false }, createColourizer(false), isFaithful).map((line) =>
      line.trim(),
    ),
    ...(guestsDown.length === 0 ? [] : [`guests that stop: ${guestsDown.join(', ')}`]),
  ];
}

function formatOutcome(
  { end, tookMs }: RehearsalResult,
  options: TextOutputOptions,
  colourize: TextColourizer,
  isFaithful: boolean,
): readonly string[] {
  const { width } = options;
  const after = formatDuration(tookMs);
  const inRed = (text: string) => wrapWithIndent('', colourize('red', text), width);
  switch (end.kind) {
    case 'finished':
    case 'goes-on':
      return [colourize('green', `A run would finish after about ${after}.`)];
    case 'nothing-to-do':
      return ['A run would have nothing to do.'];
    case 'blocked':
      return formatFindings(end.findings, options).trimEnd().split('\n');
    case 'paused':
      return [
        ...inRed(`A run would pause after about ${after}${end.step === undefined ? '' : ` at ${end.step}`} [${end.code}]: ${end.headline}`),
        ...wrapWithIndent('  seen: ', end.evidence, width),
        ...wrapWithIndent('  next: ', end.advice, width),
      ];
    case 'away':
      return [
        ...inRed(`After about ${after} the run would stop: ${end.node} is powered off and will not start on its own.`),
        ...wrapWithIndent('  next: ', `switch ${end.node} on; the run continues automatically once it has booted`, width),
      ];
    case 'abandoned':
      return [`The run was cancelled after ${after}.`];
    case 'busy':
      return ['The run would not start, because another run is in progress on this cluster.'];
    case 'failed':
      return [
        ...inRed(`proxroll would end with an error after about ${after}: ${end.why}`),
        '  next: fix the error, then run: proxroll resume',
      ];
    case 'stuck':
      return inRed(
        isFaithful
          ? `The run hangs, which is a bug in proxroll: ${end.why}`
          : `The run on the copy hangs: ${end.why}. ${inconclusiveVerdict}`,
      );
    default:
      return end satisfies never;
  }
}

/** Formats an elapsed time as `01:02:03`, the same format that the simulator's logs use. */
function formatElapsed(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}

/** Builds the output of `proxroll rehearse --json`. */
export function buildRehearsalJson({ rehearsed, singleFaults, scenarioText: _saved, ...report }: RehearsalReport) {
  return { ...report, missing: [...report.missing, ...report.differences], ...rehearsed, ...omitUndefined({ singleFaults }) };
}

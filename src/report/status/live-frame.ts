/** One picture of a run: a line for each node, temporary changes and the last events. */
import { pluralize } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { getTemporaryChangeLabel } from '../../model/run/temporary-change.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { formatStopwatch, formatTimeOfDay } from '../terminal/time-format.ts';
import { estimateEndTimes } from '../estimates/estimates.ts';
import { buildMachineStatusRows, type MachineStatusRow } from './machine-rows.ts';
import { truncateToWidth, wrapText } from '../terminal/text-layout.ts';
import { formatExpectedEnd, computeRunProgress, formatRunProgress, formatCurrentActivity } from './progress.ts';
import { chooseMachineNoun, getMachineResult, formatStepName } from './results.ts';
import { getRunColour } from './status.ts';
import { createColourizer, type TerminalColour, type Colourize } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';

export interface LiveFrameSize {
  readonly columns: number;
  readonly rows: number;
  readonly colour: boolean;
}

interface Cells {
  readonly node: string;
  readonly step: string;
  readonly elapsed: string;
  readonly guests: string;
  readonly end: string;
}

/** Below this the columns stand close together and the long words go. */
const minWideColumns = 60;
/** Events shown below the table when there is room for them. */
const maxEventLines = 5;

/** @param events transcript lines, newest last @param earlier runs to learn from @returns lines that each fit in the width, together no higher than the screen */
export function renderLiveFrame(
  state: RunState,
  events: readonly string[],
  nowMs: number,
  size: LiveFrameSize,
  earlier: readonly RunState[] = [],
): readonly string[] {
  // One column stays free: some terminals break a line that is exactly full.
  const width = Math.max(1, size.columns - 1);
  const paint = createColourizer(size.colour);
  const loans =
    state.loans.length === 0
      ? []
      : [paint('dim', truncateToWidth(`temporary: ${state.loans.map(getTemporaryChangeLabel).join(', ')}`, width))];
  const room = Math.max(3, size.rows - 1);
  const rows = buildMachineStatusRows(state);
  const whole = formatOverview(state, rows, nowMs, earlier)
    .flatMap((line) => wrapText(line, width).slice(0, 2))
    .slice(0, Math.max(0, room - 6));
  const shownNodes = Math.max(1, room - 3 - whole.length - loans.length - (room > 12 ? maxEventLines + 1 : 0));
  const table = formatMachineTable(state, rows, nowMs, width, paint, shownNodes, earlier);
  const above = [formatHeader(state, nowMs, width, paint), ...whole.map((line) => truncateToWidth(line, width)), '', ...table, ...loans];
  const left = Math.min(maxEventLines, room - above.length - 1);
  const below =
    left < 1 || events.length === 0 ? [] : ['', ...events.slice(-left).map((event) => truncateToWidth(toSingleLine(event), width))];
  return [...above, ...below].slice(0, room);
}

/** What it waits for comes first: on a low screen the others give way. */
function formatOverview(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlier: readonly RunState[],
): readonly string[] {
  if (state.phase === 'finished' || state.phase === 'abandoned') return [];
  const waits = formatCurrentActivity(state, nowMs);
  if (rows.length === 0) return [waits];
  const progress = computeRunProgress(state, rows, nowMs, earlier);
  return [waits, formatRunProgress(progress), ...(state.phase === 'running' ? [formatExpectedEnd(progress)] : [])];
}

function formatHeader(state: RunState, nowMs: number, width: number, paint: Colourize): string {
  const over = state.phase !== 'running';
  const hue = getRunColour(state);
  const took = formatStopwatch(getActiveDurationMs(state.beganAtMs, over ? state.lastAtMs : nowMs, state.pauses));
  return paint(
    hue,
    truncateToWidth(
      `${state.cluster}: ${state.cancelling === undefined || isRunOver(state) ? state.phase : 'being cancelled'}, ${took} (run ${state.run})`,
      width,
    ),
  );
}

function formatMachineTable(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  width: number,
  paint: Colourize,
  most: number,
  earlier: readonly RunState[],
): readonly string[] {
  const ends = estimateEndTimes(state, rows, nowMs, earlier);
  const wide = width >= minWideColumns;
  const title: Cells = {
    node: chooseMachineNoun(rows),
    step: 'step',
    elapsed: 'elapsed',
    guests: 'guests',
    end: wide ? 'expected end' : 'end',
  };
  const { shown, more } = selectVisibleRows(rows, most);
  const cells = shown.map((row) => buildCells(row, state, ends.get(row.node)?.p50, nowMs, wide));
  const line = createRowFormatter([title, ...cells], width, wide ? 2 : 1);
  return [
    paint('dim', line(title)),
    ...cells.map((cell, index) => {
      const hue = getStatusColour(shown[index]?.status);
      return hue === undefined ? line(cell) : paint(hue, line(cell));
    }),
    ...(more === 0 ? [] : [paint('dim', truncateToWidth(`and ${pluralize(more, 'more node')}`, width))]),
  ];
}

function buildCells(row: MachineStatusRow, state: RunState, endMs: number | undefined, nowMs: number, wide: boolean): Cells {
  const beganAtMs = row.beganAtMs ?? row.stepStartedAtMs;
  return {
    node: row.node,
    step: formatStepCell(row, state, nowMs, wide),
    elapsed: beganAtMs === undefined ? '-' : formatStopwatch(getActiveDurationMs(beganAtMs, row.done?.atMs ?? nowMs, state.pauses)),
    guests: row.guests === 0 ? '-' : `${row.guestsMoved}/${row.guests}`,
    end: endMs === undefined ? '-' : formatTimeOfDay(endMs),
  };
}

function formatStepCell(row: MachineStatusRow, state: RunState, nowMs: number, wide: boolean): string {
  const { word, what } = getMachineResult(row, state);
  if (row.status !== 'working') return wide && row.status === 'done' ? `${word}, ${what}` : word;
  const kind = row.step === undefined ? 'looking' : formatStepName(row.step.kind);
  return wide && row.stepStartedAtMs !== undefined
    ? `${kind}, ${formatStopwatch(getActiveDurationMs(row.stepStartedAtMs, nowMs, state.pauses))}`
    : kind;
}

function getStatusColour(status: MachineStatusRow['status'] | undefined): TerminalColour | undefined {
  if (status === 'done') return 'green';
  if (status === 'paused' || status === 'left') return 'red';
  return status === 'working' ? 'cyan' : undefined;
}

/** Names and steps give way when the line is too long; figures never do. */
function createRowFormatter(rows: readonly Cells[], width: number, gap: number): (cells: Cells) => string {
  const widest = (key: keyof Cells) => Math.max(...rows.map((row) => getDisplayWidth(row[key])));
  const figures = widest('elapsed') + widest('guests') + widest('end') + 4 * gap;
  const words = Math.max(2, width - figures);
  const node = Math.min(widest('node'), Math.max(6, Math.floor(words / 2)));
  const step = Math.max(1, Math.min(widest('step'), words - node));
  const space = ' '.repeat(gap);
  return (cells) =>
    truncateToWidth(
      [
        padToWidth(truncateToWidth(cells.node, node), node),
        padToWidth(truncateToWidth(cells.step, step), step),
        cells.elapsed.padStart(widest('elapsed')),
        cells.guests.padStart(widest('guests')),
        cells.end.padStart(widest('end')),
      ].join(space),
      width,
    );
}

/** The part of a long list in which something happens, from the node before it. */
function selectVisibleRows(
  rows: readonly MachineStatusRow[],
  most: number,
): { readonly shown: readonly MachineStatusRow[]; readonly more: number } {
  if (rows.length <= most) return { shown: rows, more: 0 };
  const first = rows.findIndex((row) => row.done === undefined);
  const from = Math.max(0, Math.min(first < 0 ? rows.length : first - 1, rows.length - (most - 1)));
  const shown = rows.slice(from, from + Math.max(1, most - 1));
  return { shown, more: rows.length - shown.length };
}

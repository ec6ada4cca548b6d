/** One picture of a run: a line for each node, temporary changes and the last events. */
import { counted } from '../model/amounts.ts';
import { oneLine } from '../model/foreign.ts';
import { loanName } from '../model/loan.ts';
import { workedMs } from '../model/standstill.ts';
import { isOver, type RunState } from '../run/state.ts';
import { stopWatch, timeOfDay } from './clock-time.ts';
import { expectedEnds } from './expected.ts';
import { nodeRows, type NodeRow } from './node-rows.ts';
import { cut, wrapped } from './paragraph.ts';
import { endText, progressOf, progressText, waitText } from './progress.ts';
import { machineWord, resultOf, stepText } from './result.ts';
import { getRunHue } from './status.ts';
import { painter, type Hue, type Paint } from './terminal.ts';
import { displayWidth, padToWidth } from './text-width.ts';

export interface FrameSize {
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
const roomy = 60;
/** Events shown below the table when there is room for them. */
const eventLines = 5;

/** @param events transcript lines, newest last @param earlier runs to learn from @returns lines that each fit in the width, together no higher than the screen */
export function liveFrame(
  state: RunState,
  events: readonly string[],
  nowMs: number,
  size: FrameSize,
  earlier: readonly RunState[] = [],
): readonly string[] {
  // One column stays free: some terminals break a line that is exactly full.
  const width = Math.max(1, size.columns - 1);
  const paint = painter(size.colour);
  const loans = state.loans.length === 0 ? [] : [paint('dim', cut(`temporary: ${state.loans.map(loanName).join(', ')}`, width))];
  const room = Math.max(3, size.rows - 1);
  const rows = nodeRows(state);
  const whole = wholeLines(state, rows, nowMs, earlier)
    .flatMap((line) => wrapped(line, width).slice(0, 2))
    .slice(0, Math.max(0, room - 6));
  const shownNodes = Math.max(1, room - 3 - whole.length - loans.length - (room > 12 ? eventLines + 1 : 0));
  const table = tableLines(state, rows, nowMs, width, paint, shownNodes, earlier);
  const above = [headline(state, nowMs, width, paint), ...whole.map((line) => cut(line, width)), '', ...table, ...loans];
  const left = Math.min(eventLines, room - above.length - 1);
  const below = left < 1 || events.length === 0 ? [] : ['', ...events.slice(-left).map((event) => cut(oneLine(event), width))];
  return [...above, ...below].slice(0, room);
}

/** What it waits for comes first: on a low screen the others give way. */
function wholeLines(state: RunState, rows: readonly NodeRow[], nowMs: number, earlier: readonly RunState[]): readonly string[] {
  if (state.phase === 'finished' || state.phase === 'abandoned') return [];
  const waits = waitText(state, nowMs);
  if (rows.length === 0) return [waits];
  const progress = progressOf(state, rows, nowMs, earlier);
  return [waits, progressText(progress), ...(state.phase === 'running' ? [endText(progress)] : [])];
}

function headline(state: RunState, nowMs: number, width: number, paint: Paint): string {
  const over = state.phase !== 'running';
  const hue = getRunHue(state);
  const took = stopWatch(workedMs(state.beganAtMs, over ? state.lastAtMs : nowMs, state.pauses));
  return paint(
    hue,
    cut(
      `${state.cluster}: ${state.cancelling === undefined || isOver(state) ? state.phase : 'being cancelled'}, ${took} (run ${state.run})`,
      width,
    ),
  );
}

function tableLines(
  state: RunState,
  rows: readonly NodeRow[],
  nowMs: number,
  width: number,
  paint: Paint,
  most: number,
  earlier: readonly RunState[],
): readonly string[] {
  const ends = expectedEnds(state, rows, nowMs, earlier);
  const wide = width >= roomy;
  const title: Cells = { node: machineWord(rows), step: 'step', elapsed: 'elapsed', guests: 'guests', end: wide ? 'expected end' : 'end' };
  const { shown, more } = windowOf(rows, most);
  const cells = shown.map((row) => cellsOf(row, state, ends.get(row.node)?.p50, nowMs, wide));
  const line = layout([title, ...cells], width, wide ? 2 : 1);
  return [
    paint('dim', line(title)),
    ...cells.map((cell, index) => {
      const hue = hueOf(shown[index]?.status);
      return hue === undefined ? line(cell) : paint(hue, line(cell));
    }),
    ...(more === 0 ? [] : [paint('dim', cut(`and ${counted(more, 'more node')}`, width))]),
  ];
}

function cellsOf(row: NodeRow, state: RunState, endMs: number | undefined, nowMs: number, wide: boolean): Cells {
  const beganAtMs = row.beganAtMs ?? row.stepStartedAtMs;
  return {
    node: row.node,
    step: stateText(row, state, nowMs, wide),
    elapsed: beganAtMs === undefined ? '-' : stopWatch(workedMs(beganAtMs, row.done?.atMs ?? nowMs, state.pauses)),
    guests: row.guests === 0 ? '-' : `${row.guestsMoved}/${row.guests}`,
    end: endMs === undefined ? '-' : timeOfDay(endMs),
  };
}

function stateText(row: NodeRow, state: RunState, nowMs: number, wide: boolean): string {
  const { word, what } = resultOf(row, state);
  if (row.status !== 'working') return wide && row.status === 'done' ? `${word}, ${what}` : word;
  const kind = row.step === undefined ? 'looking' : stepText(row.step.kind);
  return wide && row.stepStartedAtMs !== undefined ? `${kind}, ${stopWatch(workedMs(row.stepStartedAtMs, nowMs, state.pauses))}` : kind;
}

function hueOf(status: NodeRow['status'] | undefined): Hue | undefined {
  if (status === 'done') return 'green';
  if (status === 'paused' || status === 'left') return 'red';
  return status === 'working' ? 'cyan' : undefined;
}

/** Names and steps give way when the line is too long; figures never do. */
function layout(rows: readonly Cells[], width: number, gap: number): (cells: Cells) => string {
  const widest = (key: keyof Cells) => Math.max(...rows.map((row) => displayWidth(row[key])));
  const figures = widest('elapsed') + widest('guests') + widest('end') + 4 * gap;
  const words = Math.max(2, width - figures);
  const node = Math.min(widest('node'), Math.max(6, Math.floor(words / 2)));
  const step = Math.max(1, Math.min(widest('step'), words - node));
  const space = ' '.repeat(gap);
  return (cells) =>
    cut(
      [
        padToWidth(cut(cells.node, node), node),
        padToWidth(cut(cells.step, step), step),
        cells.elapsed.padStart(widest('elapsed')),
        cells.guests.padStart(widest('guests')),
        cells.end.padStart(widest('end')),
      ].join(space),
      width,
    );
}

/** The part of a long list in which something happens, from the node before it. */
function windowOf(rows: readonly NodeRow[], most: number): { readonly shown: readonly NodeRow[]; readonly more: number } {
  if (rows.length <= most) return { shown: rows, more: 0 };
  const first = rows.findIndex((row) => row.done === undefined);
  const from = Math.max(0, Math.min(first < 0 ? rows.length : first - 1, rows.length - (most - 1)));
  const shown = rows.slice(from, from + Math.max(1, most - 1));
  return { shown, more: rows.length - shown.length };
}

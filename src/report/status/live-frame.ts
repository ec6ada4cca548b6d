/** Renders one frame of the live view, with a row for each machine, the temporary changes and the latest events. */
import { pluralize } from '../../model/text/format.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { getTemporaryChangeLabel } from '../../model/run/temporary-change.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import { formatElapsedAsStopwatch, formatTimeOfDay } from '../terminal/time-format.ts';
import { estimateMachineEndTimes } from '../estimates/estimates.ts';
import { buildMachineStatusRows, type MachineStatusRow } from './machine-rows.ts';
import { truncateToWidth, wrapText } from '../terminal/text-layout.ts';
import { formatEstimatedRunEndTime, computeRunProgress, formatRunProgress, formatCurrentRunActivity } from './progress.ts';
import { chooseNodeOrMachineLabel, getShownMachineResult, formatStepName } from './results.ts';
import { getRunStatusColour } from './status.ts';
import { createColourizer, type TerminalColour, type TextColourizer } from '../terminal/terminal.ts';
import { getDisplayWidth, padToWidth } from '../terminal/text-width.ts';
import { isPausedForMaintenance } from '../../engine/journal/drained-node.ts';
import { formatDrainOutcome } from './drain-status.ts';

export interface LiveViewScreenSize {
  readonly columns: number;
  readonly rows: number;
  readonly colour: boolean;
}

interface Cells {
  readonly machine: string;
  readonly step: string;
  readonly elapsed: string;
  readonly guests: string;
  readonly end: string;
}

/** Terminals with fewer columns than this get a more compact layout with shorter labels. */
const minWideColumns = 60;
/** Up to this many events are shown below the table, if the screen is tall enough. */
const maxEventLines = 5;

/**
 * Renders a frame that fits the width and the height of the screen.
 *
 * @param events - The run's log lines, newest last.
 * @param earlierRuns - End times are estimated from these runs.
 */
export function renderLiveViewFrame(
  state: RunState,
  events: readonly string[],
  nowMs: number,
  size: LiveViewScreenSize,
  earlierRuns: readonly RunState[] = [],
): readonly string[] {
  // The last column stays empty, because some terminals wrap a line that is exactly full.
  const width = Math.max(1, size.columns - 1);
  const colourize = createColourizer(size.colour);
  const changes =
    state.temporaryChanges.length === 0
      ? []
      : [colourize('dim', truncateToWidth(`temporary: ${state.temporaryChanges.map(getTemporaryChangeLabel).join(', ')}`, width))];
  const height = Math.max(3, size.rows - 1);
  const rows = buildMachineStatusRows(state);
  const overview = formatOverview(state, rows, nowMs, earlierRuns)
    .flatMap((line) => wrapText(line, width).slice(0, 2))
    .slice(0, Math.max(0, height - 6));
  const shownNodes = Math.max(1, height - 3 - overview.length - changes.length - (height > 12 ? maxEventLines + 1 : 0));
  const table = formatMachineTable(state, rows, nowMs, width, colourize, shownNodes, earlierRuns);
  const above = [
    formatHeader(state, nowMs, width, colourize),
    ...overview.map((line) => truncateToWidth(line, width)),
    '',
    ...table,
    ...changes,
  ];
  const eventCount = Math.min(maxEventLines, height - above.length - 1);
  const below =
    eventCount < 1 || events.length === 0
      ? []
      : ['', ...events.slice(-eventCount).map((event) => truncateToWidth(toSingleLine(event), width))];
  return [...above, ...below].slice(0, height);
}

/** Formats the overview lines of the live view. The current activity comes first, because later lines are dropped on a short screen. */
function formatOverview(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlierRuns: readonly RunState[],
): readonly string[] {
  if (state.phase === 'finished' || state.phase === 'abandoned') return [];
  const activity = String(formatCurrentRunActivity(state, nowMs));
  if (rows.length === 0) return [activity];
  const progress = computeRunProgress(state, rows, nowMs, earlierRuns);
  return [activity, formatRunProgress(progress), ...(state.phase === 'running' ? [formatEstimatedRunEndTime(progress)] : [])];
}

function formatHeader(state: RunState, nowMs: number, width: number, colourize: TextColourizer): string {
  const isStopped = state.phase !== 'running';
  const colourName = getRunStatusColour(state);
  const isDrainOnTrack = state.phase === 'running' || isPausedForMaintenance(state);
  const phase = (isDrainOnTrack ? formatDrainOutcome(state) : undefined) ?? state.phase;
  const took = formatElapsedAsStopwatch(getDurationExcludingPausesMs(state.beganAtMs, isStopped ? state.lastAtMs : nowMs, state.pauses));
  return colourize(
    colourName,
    truncateToWidth(
      `${state.cluster}: ${state.cancelling === undefined || isRunOver(state) ? phase : 'being cancelled'}, ${took} (run ${state.run})`,
      width,
    ),
  );
}

function formatMachineTable(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  width: number,
  colourize: TextColourizer,
  maxRows: number,
  earlierRuns: readonly RunState[],
): readonly string[] {
  const ends = estimateMachineEndTimes(state, rows, nowMs, earlierRuns);
  const wide = width >= minWideColumns;
  const title: Cells = {
    machine: chooseNodeOrMachineLabel(rows),
    step: 'step',
    elapsed: 'elapsed',
    guests: 'guests',
    end: wide ? 'expected end' : 'end',
  };
  const { shown, more } = selectVisibleRows(rows, maxRows);
  const cells = shown.map((row) => buildCells(row, state, ends.get(row.machine)?.p50, nowMs, wide));
  const line = createRowFormatter([title, ...cells], width, wide ? 2 : 1);
  return [
    colourize('dim', line(title)),
    ...cells.map((cell, index) => {
      const colourName = isPausedForMaintenance(state) ? 'yellow' : getStatusColour(shown[index]?.status);
      return colourName === undefined ? line(cell) : colourize(colourName, line(cell));
    }),
    ...(more === 0 ? [] : [colourize('dim', truncateToWidth(`and ${pluralize(more, 'more node')}`, width))]),
  ];
}

function buildCells(row: MachineStatusRow, state: RunState, endMs: number | undefined, nowMs: number, wide: boolean): Cells {
  const beganAtMs = row.beganAtMs ?? row.stepStartedAtMs;
  return {
    machine: row.machine,
    step: formatStepCell(row, state, nowMs, wide),
    elapsed:
      beganAtMs === undefined
        ? '-'
        : formatElapsedAsStopwatch(getDurationExcludingPausesMs(beganAtMs, row.done?.atMs ?? nowMs, state.pauses)),
    guests: row.guests === 0 ? '-' : `${row.guestsMoved}/${row.guests}`,
    end: endMs === undefined ? '-' : formatTimeOfDay(endMs),
  };
}

function formatStepCell(row: MachineStatusRow, state: RunState, nowMs: number, wide: boolean): string {
  const { label, what } = getShownMachineResult(row, state);
  if (row.status !== 'working') return wide && row.status === 'done' ? `${label}, ${what}` : label;
  const kind = row.step === undefined ? 'checking' : formatStepName(row.step.kind);
  return wide && row.stepStartedAtMs !== undefined
    ? `${kind}, ${formatElapsedAsStopwatch(getDurationExcludingPausesMs(row.stepStartedAtMs, nowMs, state.pauses))}`
    : kind;
}

function getStatusColour(status: MachineStatusRow['status'] | undefined): TerminalColour | undefined {
  if (status === 'done') return 'green';
  if (status === 'paused' || status === 'left') return 'red';
  return status === 'working' ? 'cyan' : undefined;
}

/** If a row is too wide, the machine and step names are truncated, but the numbers never are. */
function createRowFormatter(rows: readonly Cells[], width: number, gap: number): (cells: Cells) => string {
  const widest = (key: keyof Cells) => Math.max(...rows.map((row) => getDisplayWidth(row[key])));
  const numbersWidth = widest('elapsed') + widest('guests') + widest('end') + 4 * gap;
  const textWidth = Math.max(2, width - numbersWidth);
  const node = Math.min(widest('machine'), Math.max(6, Math.floor(textWidth / 2)));
  const step = Math.max(1, Math.min(widest('step'), textWidth - node));
  const space = ' '.repeat(gap);
  return (cells) =>
    truncateToWidth(
      [
        padToWidth(truncateToWidth(cells.machine, node), node),
        padToWidth(truncateToWidth(cells.step, step), step),
        cells.elapsed.padStart(widest('elapsed')),
        cells.guests.padStart(widest('guests')),
        cells.end.padStart(widest('end')),
      ].join(space),
      width,
    );
}

/** Selects the rows to show if not all of them fit. The visible range starts with the machine before the one that is being patched. */
function selectVisibleRows(
  rows: readonly MachineStatusRow[],
  maxRows: number,
): { readonly shown: readonly MachineStatusRow[]; readonly more: number } {
  if (rows.length <= maxRows) return { shown: rows, more: 0 };
  const first = rows.findIndex((row) => row.done === undefined);
  const from = Math.max(0, Math.min(first < 0 ? rows.length : first - 1, rows.length - (maxRows - 1)));
  const shown = rows.slice(from, from + Math.max(1, maxRows - 1));
  return { shown, more: rows.length - shown.length };
}

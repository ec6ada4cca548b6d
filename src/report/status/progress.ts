/** Computes and formats the overall progress of a run and its current activity. */
import { upgradeUnitName } from '../../clients/linux/systemd/unit-names.ts';
import { formatBytes, pluralize, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { StepProgress } from '../../model/run/progress.ts';
import { toSingleLine, toSingleLineText } from '../../model/text/untrusted-text.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import { propertiesByStepKind } from '../../model/plan/step-traits.ts';
import { getFastRebootMethod, isMachineStep } from '../../model/plan/step.ts';
import type { GuestMove, RunState, StepState } from '../../engine/journal/run-state.ts';
import { formatElapsedAsStopwatch, formatTimeOfDay } from '../terminal/time-format.ts';
import { estimateMachineEndTimes, type EstimatedEndTime } from '../estimates/estimates.ts';
import { computeMigrationTotals } from '../run-report/guest-history.ts';
import { listEvacuationMoves, type MachineStatusRow } from './machine-rows.ts';
import { getEvacuatedMemoryBytes } from '../estimates/step-durations.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';
import { describeChecking } from '../../model/run/single-server.ts';

export interface RunProgress {
  readonly nodesDone: number;
  readonly nodes: number;
  /** This is set if the run includes machines other than Proxmox VE nodes. */
  readonly mixed?: true;
  readonly stepsDone: number;
  readonly steps: number;
  readonly guestsMoved: number;
  readonly guests: number;
  /**
   * The memory of the guests that have been evacuated so far, out of `bytes` in total. Both are missing if any guest's memory is
   * unknown.
   */
  readonly movedBytes?: number;
  readonly bytes?: number;
  /** The average speed of live migrations in both directions. It is missing until the first one has finished. */
  readonly bytesPerS?: number;
  readonly end?: EstimatedEndTime;
  /** The package that apt is working on, for each machine. */
  readonly doing?: readonly (StepProgress & { readonly machine: string })[];
}

/** Computes the progress of a run, and estimates its end from the step times of earlier runs. */
export function computeRunProgress(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlierRuns: readonly RunState[],
): RunProgress {
  const sum = (getValue: (row: MachineStatusRow) => number) => rows.reduce((all, row) => all + getValue(row), 0);
  const leaving = rows.map((row) => getEvacuationBytes(state, row));
  const last = rows.at(-1);
  const doing = [...state.steps.values()].flatMap(({ status, step }) => {
    const aptProgress = status === 'in-flight' ? state.doing?.[step.id] : undefined;
    return aptProgress === undefined ? [] : [{ machine: step.machine, ...aptProgress }];
  });
  const end = last === undefined ? undefined : estimateMachineEndTimes(state, rows, nowMs, earlierRuns).get(last.machine);
  // Rows get their stage from the plan, which is made after the refresh.
  const isMixed =
    state.plan === undefined
      ? [...state.steps.values()].some(({ step }) => isMachineStep(step))
      : rows.some(({ stage }) => stage !== undefined);
  return {
    nodesDone: rows.filter((row) => row.status === 'done').length,
    nodes: rows.length,
    ...(isMixed ? { mixed: true } : {}),
    stepsDone: sum((row) => row.stepsDone),
    steps: sum((row) => row.steps.length),
    guestsMoved: sum((row) => row.guestsMoved),
    guests: sum((row) => row.guests),
    ...(leaving.includes(undefined)
      ? {}
      : {
          movedBytes: leaving.reduce((all, item) => all + (item?.gone ?? 0), 0),
          bytes: leaving.reduce((all, item) => all + (item?.all ?? 0), 0),
        }),
    ...omitUndefined({ bytesPerS: computeMigrationTotals(state).bytesPerS, end, doing: doing.length === 0 ? undefined : doing }),
  };
}

/**
 * Returns how much guest memory has been moved off a node so far and the total to move, or `undefined` if any guest's memory is unknown.
 */
function getEvacuationBytes(state: RunState, row: MachineStatusRow): { readonly gone: number; readonly all: number } | undefined {
  const nodePlan = state.plan?.nodePlans.find((other) => other.node === row.machine);
  if (nodePlan === undefined || !nodePlan.drained) return { gone: 0, all: 0 };
  const all = getEvacuatedMemoryBytes(state, row.machine);
  if (all === undefined) return undefined;
  const drain = state.steps.get(`pve/${row.machine}/drain`);
  if (drain === undefined || drain.status === 'waiting') return { gone: 0, all };
  if (drain.status === 'done') return { gone: all, all };
  const gone = new Set(listEvacuationMoves(state, row.machine).flatMap((move) => (move.end === 'arrived' ? [move.vmid] : [])));
  const bytes = nodePlan.guests.filter((guest) => gone.has(guest.vmid)).reduce((sum, guest) => sum + (guest.memoryBytes ?? 0), 0);
  return { gone: bytes, all };
}

/** Formats a line such as `1 of 4 nodes, 9 of 30 steps done; 3 of 7 guests moved, 24 of 80 GiB, 650 MiB/s`. */
export function formatRunProgress(progress: RunProgress): string {
  const { nodesDone, nodes, mixed, stepsDone, steps } = progress;
  const machines = `${nodesDone} of ${pluralize(nodes, mixed ? 'machine' : 'node')}, ${stepsDone} of ${pluralize(steps, 'step')} done`;
  return [machines, ...formatMigrationProgress(progress)].join('; ');
}

/** Formats a phrase such as `3 of 7 guests moved, 24 of 80 GiB, 650 MiB/s`. The list is empty if no guest has to move. */
export function formatMigrationProgress({ guestsMoved, guests, movedBytes, bytes, bytesPerS }: RunProgress): readonly string[] {
  const memory = movedBytes === undefined || bytes === undefined || bytes === 0 ? [] : [formatByteFraction(movedBytes, bytes)];
  const speed = bytesPerS === undefined ? [] : [`${formatBytes(bytesPerS)}/s`];
  return guests === 0 ? [] : [[`${guestsMoved} of ${pluralize(guests, 'guest')} moved`, ...memory, ...speed].join(', ')];
}

/** Formats two sizes as in `24 of 80 GiB`. If both sizes have the same unit, the unit is printed only once. */
function formatByteFraction(part: number, whole: number): string {
  const [figure = '', unit] = formatBytes(part).split(' ');
  const all = formatBytes(whole);
  return unit === all.split(' ')[1] || part === 0 ? `${figure} of ${all}` : `${formatBytes(part)} of ${all}`;
}

/** Formats a phrase such as `expected end 04:20, at the latest 04:31`. */
export function formatEstimatedRunEndTime({ end }: RunProgress): string {
  if (end === undefined) return 'end time not estimated yet';
  const [median, latest] = [formatTimeOfDay(end.p50), formatTimeOfDay(end.p95)];
  return `expected end ${median}${median === latest ? '' : `, at the latest ${latest}`}`;
}

type InFlight = Extract<StepState, { status: 'in-flight' }>;

/** Describes what the run is doing or waiting for right now, with the elapsed time. */
export function formatCurrentRunActivity(state: RunState, nowMs: number): RichText {
  if (state.phase === 'paused')
    return rich`waiting for you (${formatElapsedAsStopwatch(nowMs - (state.paused?.atMs ?? state.lastAtMs))}): ${state.paused?.advice ?? ''}`;
  const inFlight = [...state.steps.values()].filter((step): step is InFlight => step.status === 'in-flight');
  const [first] = inFlight;
  if (first === undefined) return describeChecking(state);
  const doing = inFlight.flatMap((step) => describeAptProgress(step, state, nowMs));
  if (doing.length > 0) return toSingleLineText(joinText(doing, '; '));
  const since = Math.min(...inFlight.map((step) => nowMs - getDurationExcludingPausesMs(step.startedAtMs, nowMs, state.pauses)));
  const where = [...new Set(inFlight.map(({ step }) => step.machine))].join(', ');
  return toSingleLine(
    `${where}: waiting for ${describeActiveMoves(first, state, nowMs) ?? `${describeAwaitedEvent(first)} (${formatElapsedAsStopwatch(nowMs - since)})`}`,
  );
}

/** apt is reported as stalled after this long without progress. Some packages, such as a kernel with its modules, normally take minutes. */
const stalledAfterMs = 10 * 60_000;

/** Formats a phrase such as `pve2: upgrading, 34 of 112, unpacking libc6 (4:10)`. */
function describeAptProgress({ step, startedAtMs }: InFlight, { run, doing, pauses }: RunState, nowMs: number): readonly RichText[] {
  const aptProgress = doing?.[step.id];
  if (aptProgress === undefined) return [];
  const { action, name = 'packages', count, of: getValue, sinceMs } = aptProgress;
  const idleMs = getDurationExcludingPausesMs(sinceMs, nowMs, pauses);
  if (action !== 'downloading' && idleMs >= stalledAfterMs)
    return [
      rich`${step.machine}: ${action} ${name}, no progress for ${formatDuration(idleMs)}; a package script may be stuck; check on that machine: ${cmd`journalctl -u ${upgradeUnitName(run)}`}`,
    ];
  const part = count === undefined ? '' : `${count} of ${getValue ?? count}, `;
  return [
    `${step.machine}: upgrading, ${part}${action} ${name} (${formatElapsedAsStopwatch(getDurationExcludingPausesMs(startedAtMs, nowMs, pauses))})`,
  ];
}

function describeAwaitedEvent({ step }: InFlight): string {
  if (isMachineStep(step)) return step.awaited;
  return getFastRebootMethod(step) === 'soft' ? 'its services to restart' : propertiesByStepKind[step.kind].awaited;
}

/** Lists the guests that are being moved, stopped or started, each with its elapsed time. */
function describeActiveMoves({ step }: InFlight, state: RunState, nowMs: number): string | undefined {
  if (step.kind !== 'drain' && step.kind !== 'return') return undefined;
  const moves = state.guests.filter((move) => move.end === 'under-way').map((move) => describeActiveMove(move, state, nowMs));
  return moves.length > 0 ? moves.join(', ') : undefined;
}

function describeActiveMove({ how, title, to, startedAtMs }: GuestMove, { pauses }: RunState, nowMs: number): string {
  const towards = how === 'shutdown' ? 'to shut down' : how === 'start' ? 'to start' : `to reach ${to}`;
  return `${title} ${towards} (${formatElapsedAsStopwatch(getDurationExcludingPausesMs(startedAtMs, nowMs, pauses))})`;
}

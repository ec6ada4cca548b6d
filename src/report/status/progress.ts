/** How far a run is as a whole, and what it waits for right now. */
import { upgradeUnitName } from '../../clients/linux/unit-names.ts';
import { formatBytes, pluralize, formatDuration } from '../../model/text/format.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { StepProgress } from '../../model/run/progress.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { traitsByStepKind } from '../../model/plan/step-traits.ts';
import { getFastRebootMethod, isMachineStep } from '../../model/plan/step.ts';
import type { GuestMove, RunState, StepState } from '../../engine/journal/run-state.ts';
import { formatStopwatch, formatTimeOfDay } from '../terminal/time-format.ts';
import { estimateEndTimes, type EstimatedEndTime } from '../estimates/estimates.ts';
import { computeMigrationTotals } from '../run-report/guest-history.ts';
import { listEvacuationMoves, type MachineStatusRow } from './machine-rows.ts';
import { getEvacuatedMemoryBytes } from '../estimates/step-durations.ts';

export interface RunProgress {
  readonly nodesDone: number;
  readonly nodes: number;
  /** Whether some of them are other machines than nodes. */
  readonly mixed?: true;
  readonly stepsDone: number;
  readonly steps: number;
  readonly guestsMoved: number;
  readonly guests: number;
  /** Memory of guests that have left their node, and of all that are to leave; missing where it is not known of all. */
  readonly movedBytes?: number;
  readonly bytes?: number;
  /** Of live migrations so far, there and back, while one was under way; missing before the first has arrived. */
  readonly bytesPerS?: number;
  readonly end?: EstimatedEndTime;
  /** What apt is at. */
  readonly doing?: readonly (StepProgress & { readonly machine: string })[];
}

/** @param earlier runs to learn from */
export function computeRunProgress(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlier: readonly RunState[],
): RunProgress {
  const sum = (of: (row: MachineStatusRow) => number) => rows.reduce((all, row) => all + of(row), 0);
  const leaving = rows.map((row) => getEvacuationBytes(state, row));
  const last = rows.at(-1);
  const doing = [...state.steps.values()].flatMap(({ status, step }) => {
    const now = status === 'in-flight' ? state.doing?.[step.id] : undefined;
    return now === undefined ? [] : [{ machine: step.node, ...now }];
  });
  const end = last === undefined ? undefined : estimateEndTimes(state, rows, nowMs, earlier).get(last.node);
  return {
    nodesDone: rows.filter((row) => row.status === 'done').length,
    nodes: rows.length,
    ...(rows.some(({ stage }) => stage !== undefined) ? { mixed: true } : {}),
    stepsDone: sum((row) => row.stepsDone),
    steps: sum((row) => row.steps.length),
    guestsMoved: sum((row) => row.guestsMoved),
    guests: sum((row) => row.guests),
    ...(leaving.includes(undefined)
      ? {}
      : {
          movedBytes: leaving.reduce((all, one) => all + (one?.gone ?? 0), 0),
          bytes: leaving.reduce((all, one) => all + (one?.all ?? 0), 0),
        }),
    ...omitUndefined({ bytesPerS: computeMigrationTotals(state).bytesPerS, end, doing: doing.length === 0 ? undefined : doing }),
  };
}

/** Memory that leaves one node for its turn. Nothing when it is not known of all its guests. */
function getEvacuationBytes(state: RunState, row: MachineStatusRow): { readonly gone: number; readonly all: number } | undefined {
  const track = state.plan?.tracks.find((other) => other.node === row.node);
  if (track === undefined || !track.drained) return { gone: 0, all: 0 };
  const all = getEvacuatedMemoryBytes(state, row.node);
  if (all === undefined) return undefined;
  const drain = state.steps.get(`pve/${row.node}/drain`);
  if (drain === undefined || drain.status === 'waiting') return { gone: 0, all };
  if (drain.status === 'done') return { gone: all, all };
  const gone = new Set(listEvacuationMoves(state, row.node).flatMap((trip) => (trip.end === 'arrived' ? [trip.vmid] : [])));
  const bytes = track.guests.filter((guest) => gone.has(guest.vmid)).reduce((sum, guest) => sum + (guest.memoryBytes ?? 0), 0);
  return { gone: bytes, all };
}

/** `1 of 4 nodes, 9 of 30 steps; 3 of 7 guests moved, 24 of 80 GiB, 650 MiB/s`. */
export function formatRunProgress(progress: RunProgress): string {
  const { nodesDone, nodes, mixed, stepsDone, steps } = progress;
  const machines = `${nodesDone} of ${pluralize(nodes, mixed ? 'machine' : 'node')}, ${stepsDone} of ${pluralize(steps, 'step')} done`;
  return [machines, ...formatMigrationProgress(progress)].join('; ');
}

/** `3 of 7 guests moved, 24 of 80 GiB, 650 MiB/s`; nothing where none has to. */
export function formatMigrationProgress({ guestsMoved, guests, movedBytes, bytes, bytesPerS }: RunProgress): readonly string[] {
  const memory = movedBytes === undefined || bytes === undefined || bytes === 0 ? [] : [formatByteFraction(movedBytes, bytes)];
  const speed = bytesPerS === undefined ? [] : [`${formatBytes(bytesPerS)}/s`];
  return guests === 0 ? [] : [[`${guestsMoved} of ${pluralize(guests, 'guest')} moved`, ...memory, ...speed].join(', ')];
}

/** The unit is written once where it is the same. */
function formatByteFraction(part: number, whole: number): string {
  const [figure = '', unit] = formatBytes(part).split(' ');
  const all = formatBytes(whole);
  return unit === all.split(' ')[1] || part === 0 ? `${figure} of ${all}` : `${formatBytes(part)} of ${all}`;
}

/** `expected end 04:20, at the latest 04:31`. */
export function formatExpectedEnd({ end }: RunProgress): string {
  if (end === undefined) return 'no estimate of the end yet';
  const [middle, late] = [formatTimeOfDay(end.p50), formatTimeOfDay(end.p95)];
  return `expected end ${middle}${middle === late ? '' : `, at the latest ${late}`}`;
}

type InFlight = Extract<StepState, { status: 'in-flight' }>;

/** What has to happen before anything else does, and how long it has been waited for. */
export function formatCurrentActivity(state: RunState, nowMs: number): string {
  if (state.phase === 'paused')
    return `waiting for you (${formatStopwatch(nowMs - (state.paused?.atMs ?? state.lastAtMs))}): ${state.paused?.next ?? ''}`;
  const inFlight = [...state.steps.values()].filter((step): step is InFlight => step.status === 'in-flight');
  const [first] = inFlight;
  if (first === undefined) return 'looking at the cluster';
  const doing = inFlight.flatMap((step) => describeAptProgress(step, state, nowMs));
  if (doing.length > 0) return toSingleLine(doing.join('; '));
  const since = Math.min(...inFlight.map((step) => nowMs - getActiveDurationMs(step.startedAtMs, nowMs, state.pauses)));
  const where = inFlight.map(({ step }) => step.node).join(', ');
  return toSingleLine(
    `${where}: waiting for ${describeActiveMoves(first, state, nowMs) ?? `${describeAwaitedEvent(first)} (${formatStopwatch(nowMs - since)})`}`,
  );
}

/** Some packages take minutes, such as a kernel with its modules. */
const stalledAfterMs = 10 * 60_000;

/** `pve2: upgrading, 34 of 112, unpacking libc6 (4:10)`. */
function describeAptProgress({ step, startedAtMs }: InFlight, { run, doing, pauses }: RunState, nowMs: number): readonly string[] {
  const now = doing?.[step.id];
  if (now === undefined) return [];
  const { action, name = 'packages', count, of, sinceMs } = now;
  const quietMs = getActiveDurationMs(sinceMs, nowMs, pauses);
  if (action !== 'downloading' && quietMs >= stalledAfterMs)
    return [
      `${step.node}: ${action} ${name}, nothing new for ${formatDuration(quietMs)}; its script may hang, see there: journalctl -u ${upgradeUnitName(run)}`,
    ];
  const part = count === undefined ? '' : `${count} of ${of ?? count}, `;
  return [`${step.node}: upgrading, ${part}${action} ${name} (${formatStopwatch(getActiveDurationMs(startedAtMs, nowMs, pauses))})`];
}

function describeAwaitedEvent({ step }: InFlight): string {
  if (isMachineStep(step)) return step.awaited;
  return getFastRebootMethod(step) === 'soft' ? 'its programs to start again' : traitsByStepKind[step.kind].awaited;
}

/** Guests that are on their way, each with its own time. */
function describeActiveMoves({ step }: InFlight, state: RunState, nowMs: number): string | undefined {
  if (step.kind !== 'drain' && step.kind !== 'return') return undefined;
  const trips = state.guests.filter((trip) => trip.end === 'under-way').map((trip) => describeActiveMove(trip, state, nowMs));
  return trips.length > 0 ? trips.join(', ') : undefined;
}

function describeActiveMove({ how, title, to, startedAtMs }: GuestMove, { pauses }: RunState, nowMs: number): string {
  const towards = how === 'shutdown' ? 'to shut down' : how === 'start' ? 'to start' : `to reach ${to}`;
  return `${title} ${towards} (${formatStopwatch(getActiveDurationMs(startedAtMs, nowMs, pauses))})`;
}

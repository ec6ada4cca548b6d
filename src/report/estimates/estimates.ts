/**
 * When each node should be done: the sum of what its steps usually take. A step that has run for far longer than that has no expected
 * end any more, and neither has what comes after it: no figure is better than a wrong one.
 */
import type { Plan } from '../../model/plan/plan.ts';
import { findStepTraits } from '../../model/plan/step-traits.ts';
import { isMachineStep, getShortStepKind, type Step } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { MachineStatusRow } from '../status/machine-rows.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { isShutdownMethod } from '../../model/guests/evacuation-method.ts';
import {
  guessPercentiles,
  getEvacuatedMemoryBytes,
  getTimedStepKind,
  buildStepDurationStats,
  type DurationPercentiles,
  type StepDurationStats,
} from './step-durations.ts';

/** In seconds. Steps that take so long decide how long a run takes: they are estimated only once they were measured. */
const longStepS = 60;

/** In milliseconds since the epoch: as likely before as after, and what nineteen of twenty such runs keep. */
export type EstimatedEndTime = DurationPercentiles;

/**
 * @param earlier runs to learn from; the run at hand is always learned from
 * @returns by node; a node without an entry has no honest figure
 */
export function estimateEndTimes(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlier: readonly RunState[] = [],
): ReadonlyMap<string, EstimatedEndTime> {
  const ends = new Map<string, EstimatedEndTime>();
  // Before the first turn the lists and packages of all nodes are fetched, for as long as a mirror likes.
  if (state.phase !== 'running' || state.plan === undefined) return ends;
  const usual = buildStepDurationStats([...earlier, state]);
  let middle = 0;
  // Steps are late independently of each other, so their spreads add up as squares.
  let variance = 0;
  for (const row of rows) {
    if (row.done !== undefined) continue;
    const left = estimateRemainingTime(state, row, nowMs, usual);
    if (left === undefined) return ends;
    middle += left.middle;
    variance += left.variance;
    ends.set(row.node, { p50: nowMs + middle, p95: nowMs + middle + Math.sqrt(variance) });
  }
  return ends;
}

/** @returns how long a node's turn was to take by its plan, before it began; nothing where that cannot be said */
export function estimateTurnDurationMs(state: Pick<RunState, 'plan'>, node: string, earlier: readonly RunState[]): number | undefined {
  const track = state.plan?.tracks.find((other) => other.node === node);
  return track === undefined ? undefined : sumMedianDurations(track.steps, state, buildStepDurationStats(earlier));
}

function sumMedianDurations(steps: readonly Step[], state: Pick<RunState, 'plan'>, usual: StepDurationStats): number | undefined {
  const spreads = steps.map((step) => estimateStep(state, step, usual));
  if (spreads.includes(undefined)) return undefined;
  return spreads.reduce((sum, spread) => sum + (spread?.p50 ?? 0), 0);
}

/** @returns how long a run of this plan takes; nothing where a step that counts was never measured */
export function estimateRunDurationMs(plan: Plan, earlier: readonly RunState[]): number | undefined {
  const usual = buildStepDurationStats(earlier);
  const steps = [...plan.tracks, ...(plan.machines ?? [])].flatMap((track): readonly Step[] => track.steps);
  const turnsMs = sumMedianDurations(steps, { plan }, usual);
  // All nodes fetch their packages side by side, before the first turn.
  const [refresh, fetch] = (['refresh', 'fetch'] as const).map((kind) => usual.estimate('', kind)?.p50 ?? 0);
  return turnsMs === undefined ? undefined : turnsMs + (refresh ?? 0) + (fetch ?? 0);
}

/** A guest that does not run for a while. */
export interface EstimatedDowntime {
  readonly title: string;
  /** `restart`: only for a moment. Otherwise how long, in milliseconds; `unknown` until such a turn was measured. */
  readonly for: number | 'restart' | 'unknown';
}

/** @param earlier runs to learn from @returns each guest that a run of this plan interrupts */
export function estimateGuestDowntimes(plan: Plan, earlier: readonly RunState[]): readonly EstimatedDowntime[] {
  const usual = buildStepDurationStats(earlier);
  const between = (steps: readonly Step[], from: number, to: number) =>
    sumMedianDurations(steps.slice(from, to), { plan }, usual) ?? 'unknown';
  const ofNodes = plan.tracks.flatMap(({ steps, guests, rebootReasons }) => {
    const stopped = Math.max(findStepIndex(steps, 'drain'), findStepIndex(steps, 'stop-guests')) + 1;
    return guests.flatMap(({ title, way, restarts }): readonly EstimatedDowntime[] => {
      if (isShutdownMethod(way)) return [{ title, for: between(steps, stopped, findStepIndex(steps, 'return')) }];
      if (way === 'leave' && rebootReasons.length > 0)
        return [{ title, for: between(steps, findStepIndex(steps, 'reboot'), findStepIndex(steps, 'return')) }];
      return restarts === true ? [{ title, for: 'restart' }] : [];
    });
  });
  const ofMachines = (plan.machines ?? []).flatMap(({ node, steps }) =>
    steps.flatMap(({ kind, guest, dependants = [] }, index): readonly EstimatedDowntime[] => {
      if (getShortStepKind(kind) === 'restart' && guest !== undefined) return [{ title: node, for: 'restart' }];
      if (getShortStepKind(kind) !== 'shut-guests') return [];
      return dependants.map(({ title }) => ({ title, for: between(steps, index + 1, findStepIndex(steps, 'start-guests')) }));
    }),
  );
  const all = [...ofNodes, ...ofMachines];
  const longestFirst = [...all.filter((one) => one.for !== 'restart'), ...all.filter((one) => one.for === 'restart')];
  return longestFirst.filter(({ title }, index) => longestFirst.findIndex((other) => other.title === title) === index);
}

function findStepIndex(steps: readonly Step[], word: string): number {
  return steps.findIndex(({ kind }) => getShortStepKind(kind) === word);
}

function estimateRemainingTime(
  state: RunState,
  row: MachineStatusRow,
  nowMs: number,
  usual: StepDurationStats,
): { readonly middle: number; readonly variance: number } | undefined {
  let middle = 0;
  let variance = 0;
  for (const step of row.steps) {
    const now = state.steps.get(step.id);
    if (now?.status === 'done') continue;
    const whole = estimateStep(state, step, usual);
    if (whole === undefined) return undefined;
    const gone = now?.status === 'in-flight' ? getActiveDurationMs(now.startedAtMs, nowMs, state.pauses) : 0;
    if (gone > Math.max(2 * whole.p50, whole.p95)) return undefined;
    middle += Math.max(0, whole.p50 - gone);
    variance += (whole.p95 - whole.p50) ** 2;
  }
  return { middle, variance };
}

function estimateStep(state: Pick<RunState, 'plan'>, step: Step, usual: StepDurationStats): DurationPercentiles | undefined {
  const usuallyS = isMachineStep(step) ? step.usuallyS : findStepTraits(step.kind)?.usuallyS;
  if (!usual.isMeasured(getTimedStepKind(step)))
    return usuallyS === undefined || usuallyS >= longStepS ? undefined : guessPercentiles(usuallyS);
  if (step.kind !== 'drain' && step.kind !== 'return') return usual.estimate(step.node, getTimedStepKind(step));
  const bytes = getEvacuatedMemoryBytes(state, step.node);
  // A node without guests that leave it is empty at once.
  return bytes === 0 ? { p50: 0, p95: 0 } : usual.estimate(step.node, step.kind, bytes);
}

/**
 * Estimates end times and guest downtimes by adding up the typical durations of steps.
 *
 * If a step has run far longer than usual, no estimate is given for that step or any later one, because a wrong estimate is worse than no
 * estimate.
 */
import { type Plan, listPlannedTurns } from '../../model/plan/plan.ts';
import { listPlannedInterruptions, type PlannedInterruption } from '../../model/plan/planned-interruptions.ts';
import { findStepKindProperties } from '../../model/plan/step-traits.ts';
import { isMachineStep, getStepKindWithoutStage, type Step, type StepName } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { MachineStatusRow } from '../status/machine-rows.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import {
  defaultDurationPercentiles,
  getEvacuatedMemoryBytes,
  getStepDurationCategory,
  buildStepDurationStats,
  type DurationPercentiles,
  type StepDurationStats,
} from './step-durations.ts';

/** Steps that take at least this many seconds dominate a run, so they are estimated only from measurements and never guessed. */
const longStepS = 60;

/** The median and the 95th percentile of an end time, in milliseconds since the epoch. */
export type EstimatedEndTime = DurationPercentiles;

/**
 * Estimates when each machine will be done.
 *
 * @param earlierRuns - Their step times are used together with those of the current run.
 * @returns The end times by machine name. A machine without a reliable estimate has no entry.
 */
export function estimateMachineEndTimes(
  state: RunState,
  rows: readonly MachineStatusRow[],
  nowMs: number,
  earlierRuns: readonly RunState[] = [],
): ReadonlyMap<string, EstimatedEndTime> {
  const ends = new Map<string, EstimatedEndTime>();
  // No estimate is possible before the plan exists, because the nodes are still contacting their mirrors, which takes an unpredictable
  // time.
  if (state.phase !== 'running' || state.plan === undefined) return ends;
  // A drain run ends only after the administrator's work, which cannot be estimated.
  if (state.manualNode !== undefined && state.drainedAtMs === undefined) return ends;
  const stats = buildStepDurationStats([...earlierRuns, state]);
  let medianMs = 0;
  // The delays of steps are independent, so their variances add up.
  let variance = 0;
  for (const row of rows) {
    if (row.done !== undefined) continue;
    const remaining = estimateRemainingTime(state, row, nowMs, stats);
    if (remaining === undefined) return ends;
    medianMs += remaining.middle;
    variance += remaining.variance;
    ends.set(row.machine, { p50: nowMs + medianMs, p95: nowMs + medianMs + Math.sqrt(variance) });
  }
  return ends;
}

/** Estimates how long it takes to update one node according to the plan, or returns `undefined` if there is too little data. */
export function estimateNodeUpdateDurationMs(
  state: Pick<RunState, 'plan'>,
  node: string,
  earlierRuns: readonly RunState[],
): number | undefined {
  const nodePlan = state.plan?.nodePlans.find((other) => other.node === node);
  return nodePlan === undefined ? undefined : sumMedianDurations(nodePlan.steps, state, buildStepDurationStats(earlierRuns));
}

function sumMedianDurations(steps: readonly Step[], state: Pick<RunState, 'plan'>, stats: StepDurationStats): number | undefined {
  const estimates = steps.map((step) => estimateStep(state, step, stats));
  if (estimates.includes(undefined)) return undefined;
  return estimates.reduce((sum, estimate) => sum + (estimate?.p50 ?? 0), 0);
}

/** Estimates the duration of a run, or returns `undefined` if a long step of a node has never been measured. */
export function estimateRunDurationMs(plan: Plan, earlierRuns: readonly RunState[]): number | undefined {
  const stats = buildStepDurationStats(earlierRuns);
  const steps = listPlannedTurns(plan).flatMap((nodePlan): readonly Step[] => nodePlan.steps);
  const turnsMs = sumMedianDurations(steps, { plan }, stats);
  // All nodes refresh their package lists and download packages in parallel at the start of the run, so these steps count only once.
  const [refresh, fetch] = (['refresh', 'fetch'] as const).map((kind) => stats.estimate('', kind)?.p50 ?? 0);
  return turnsMs === undefined ? undefined : turnsMs + (refresh ?? 0) + (fetch ?? 0);
}

export interface EstimatedDowntime {
  readonly title: string;
  /**
   * The downtime in milliseconds, `restart` for a brief restart, `possible` for a restart that may not be needed, `freeze` for a backup that
   * freezes the guest, or `unknown` if the steps involved have never been measured.
   */
  readonly for: number | 'restart' | 'possible' | 'freeze' | 'unknown';
}

/** Lists each guest that the plan interrupts, with its longest kind of downtime as estimated from earlier runs. */
export function estimateGuestDowntimes(plan: Plan, earlierRuns: readonly RunState[]): readonly EstimatedDowntime[] {
  const stats = buildStepDurationStats(earlierRuns);
  const estimate = (interruption: PlannedInterruption): EstimatedDowntime['for'] => {
    if (interruption.effect === 'freeze') return 'freeze';
    if (interruption.certainty === 'possible') return 'possible';
    if (interruption.effect === 'restart') return 'restart';
    return sumMedianDurations(listStepsWhileStopped(interruption, plan), { plan }, stats) ?? 'unknown';
  };
  const getRank = ({ for: time }: EstimatedDowntime) => (time === 'possible' ? 3 : time === 'freeze' ? 2 : time === 'restart' ? 1 : 0);
  const longestFirst = listPlannedInterruptions(plan)
    .filter(({ kind }) => kind === 'guest')
    .map((interruption) => ({ title: interruption.title, for: estimate(interruption) }))
    .sort((a, b) => getRank(a) - getRank(b));
  return longestFirst.filter(({ title }, index) => longestFirst.findIndex((other) => other.title === title) === index);
}

function listStepsWhileStopped({ turn, vmid }: PlannedInterruption, { nodePlans, machines = [] }: Plan): readonly Step[] {
  const nodePlan = nodePlans.find(({ node }) => node === turn);
  if (nodePlan === undefined) {
    const steps = machines.find(({ machine }) => machine === turn)?.steps ?? [];
    return steps.slice(findStepIndex(steps, 'shut-guests') + 1, findStepIndex(steps, 'start-guests'));
  }
  const { steps, guests } = nodePlan;
  const stopsWithNode = guests.some((guest) => guest.vmid === vmid && guest.method === 'leave');
  const first = stopsWithNode
    ? findStepIndex(steps, 'reboot')
    : Math.max(findStepIndex(steps, 'drain'), findStepIndex(steps, 'stop-guests')) + 1;
  return steps.slice(first, findStepIndex(steps, 'return'));
}

function findStepIndex(steps: readonly Step[], word: StepName): number {
  return steps.findIndex(({ kind }) => getStepKindWithoutStage(kind) === word);
}

function estimateRemainingTime(
  state: RunState,
  row: MachineStatusRow,
  nowMs: number,
  stats: StepDurationStats,
): { readonly middle: number; readonly variance: number } | undefined {
  let medianMs = 0;
  let variance = 0;
  for (const step of row.steps) {
    const stepState = state.steps.get(step.id);
    if (stepState?.status === 'done') continue;
    const typical = estimateStep(state, step, stats);
    if (typical === undefined) return undefined;
    const elapsedMs = stepState?.status === 'in-flight' ? getDurationExcludingPausesMs(stepState.startedAtMs, nowMs, state.pauses) : 0;
    if (elapsedMs > Math.max(2 * typical.p50, typical.p95)) return undefined;
    medianMs += Math.max(0, typical.p50 - elapsedMs);
    variance += (typical.p95 - typical.p50) ** 2;
  }
  return { middle: medianMs, variance };
}

function estimateStep(state: Pick<RunState, 'plan'>, step: Step, stats: StepDurationStats): DurationPercentiles | undefined {
  const usuallyS = isMachineStep(step) ? step.usuallyS : findStepKindProperties(step.kind)?.usuallyS;
  if (!stats.isMeasured(getStepDurationCategory(step))) {
    // Patching a guest or an external machine takes only a small part of a run, so a default is good enough even for its long steps.
    const hasDefault = usuallyS !== undefined && (isMachineStep(step) || usuallyS < longStepS);
    return hasDefault ? defaultDurationPercentiles(usuallyS) : undefined;
  }
  if (step.kind !== 'drain' && step.kind !== 'return') return stats.estimate(step.machine, getStepDurationCategory(step));
  const bytes = getEvacuatedMemoryBytes(state, step.machine);
  // Draining takes no time if no guest has to leave the node.
  return bytes === 0 ? { p50: 0, p95: 0 } : stats.estimate(step.machine, step.kind, bytes);
}

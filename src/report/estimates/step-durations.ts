/** Computes the typical duration of each kind of step from earlier runs and from the finished steps of the current run. */
import { listGuestsLeavingBeforeUpgrade } from '../../model/plan/plan.ts';
import { findStepKindProperties } from '../../model/plan/step-traits.ts';
import { getFastRebootMethod, type FastRebootMethod, type Step, type StepKind } from '../../model/plan/step.ts';
import type { RunState, StepState } from '../../engine/journal/run-state.ts';

/** The median and the 95th percentile of a duration, in milliseconds. */
export interface DurationPercentiles {
  readonly p50: number;
  readonly p95: number;
}

/** Soft reboots and quick boots are timed separately from normal reboots, because they skip the firmware and the boot loader. */
export type StepDurationCategory = StepKind | FastRebootMethod;

export function getStepDurationCategory(step: Step): StepDurationCategory {
  return getFastRebootMethod(step) ?? step.kind;
}

export interface StepDurationStats {
  /**
   * Returns the typical duration of a step, or `undefined` if it was never measured and has no default, as with a first drain.
   *
   * @param movedBytes - The total memory of the guests that leave the node.
   */
  readonly estimate: (node: string, kind: StepDurationCategory, movedBytes?: number) => DurationPercentiles | undefined;
  /** Returns whether this kind of step has been measured at least once. If not, its estimate is only a default value. */
  readonly isMeasured: (kind: StepDurationCategory) => boolean;
}

interface Sample {
  readonly machine: string;
  readonly kind: StepDurationCategory;
  readonly ms: number;
  /** The total memory of the guests that were moved. It matters only for the drain and return steps. */
  readonly bytes: number;
}

/**
 * Once a node has this many measurements, its estimates ignore those of other nodes, because some servers always boot slower than others.
 */
const minOwnSamples = 3;

/** Builds the statistics from earlier runs and the current one, which may be given in any order. */
export function buildStepDurationStats(runs: readonly RunState[]): StepDurationStats {
  const byKind = new Map<StepDurationCategory, Sample[]>();
  for (const sample of runs.flatMap(getSamples)) {
    const same = byKind.get(sample.kind);
    if (same === undefined) byKind.set(sample.kind, [sample]);
    else same.push(sample);
  }
  // A soft reboot or quick boot that was never measured is assumed to take as long as a normal reboot.
  const getSamplesByKind = (kind: StepDurationCategory) =>
    byKind.get(kind) ?? (kind === 'soft' || kind === 'quick' ? byKind.get('reboot') : undefined) ?? [];
  return {
    isMeasured: (kind) => getSamplesByKind(kind).length > 0,
    estimate: (node, kind, movedBytes) => {
      const all = getSamplesByKind(kind);
      const own = all.filter((sample) => sample.machine === node);
      const relevant = own.length >= minOwnSamples ? own : all;
      if (kind === 'drain' || kind === 'return') return estimateMigrations(relevant, movedBytes);
      if (relevant.length > 0) return computePercentiles(relevant.map(({ ms }) => ms));
      const usuallyS = findStepKindProperties(kind)?.usuallyS;
      return usuallyS === undefined ? undefined : defaultDurationPercentiles(usuallyS);
    },
  };
}

export function defaultDurationPercentiles(usuallyS: number): DurationPercentiles {
  return { p50: usuallyS * 1000, p95: 2 * usuallyS * 1000 };
}

/**
 * Estimates how long the migrations take from the measured speed and the amount of memory to move. There is no estimate if that amount is
 * unknown or zero.
 */
function estimateMigrations(samples: readonly Sample[], movedBytes: number | undefined): DurationPercentiles | undefined {
  if (movedBytes === undefined) return undefined;
  const rates = samples.filter(({ bytes }) => bytes > 0).map(({ ms, bytes }) => ms / bytes);
  if (movedBytes === 0 || rates.length === 0) return undefined;
  const { p50, p95 } = computePercentiles(rates);
  return { p50: p50 * movedBytes, p95: p95 * movedBytes };
}

/** Caches the step durations of each run, because the live view requests them for the same earlier runs every second. */
const samplesCache = new WeakMap<RunState, readonly Sample[]>();

/** After a longer absence, the server was probably switched off. Such a sample could make every maintenance window seem too short. */
const maxOwnRebootMs = 30 * 60_000;

/**
 * Returns `undefined` for a step that was interrupted, because a pause or a crash distorts the duration. The reboot of proxroll's own node
 * always ends the process, so it is timed by the journal.
 */
function measureStepMs(known: StepState, { node, pauses }: RunState): number | undefined {
  if (known.status !== 'done' || known.step.id.startsWith('put-back/')) return undefined;
  const { step, how, firstAtMs, startedAtMs, endedAtMs } = known;
  if (how === 'ran' && firstAtMs === undefined) return known.tookMs;
  if (step.kind !== 'reboot' || step.machine !== node) return undefined;
  const ms = endedAtMs - startedAtMs;
  const wasPaused = pauses.some((pause) => pause.startedAtMs >= startedAtMs && pause.startedAtMs <= endedAtMs);
  return ms > 0 && ms <= maxOwnRebootMs && !wasPaused ? ms : undefined;
}

function getSamples(state: RunState): readonly Sample[] {
  // The steps of a drain run are not typical: its node has usually been up for a while when the run verifies it.
  if (state.manualNode !== undefined) return [];
  const cached = samplesCache.get(state);
  if (cached !== undefined) return cached;
  const samples = [...state.steps.values()].flatMap((stepState): readonly Sample[] => {
    const { step } = stepState;
    const ms = measureStepMs(stepState, state);
    if (ms === undefined) return [];
    return [{ machine: step.machine, kind: getStepDurationCategory(step), ms, bytes: getEvacuatedMemoryBytes(state, step.machine) ?? 0 }];
  });
  samplesCache.set(state, samples);
  return samples;
}

/** Returns the total memory of the guests that are planned to leave a node, or `undefined` if it is unknown for any of them. */
export function getEvacuatedMemoryBytes(state: Pick<RunState, 'plan'>, node: string): number | undefined {
  const nodePlan = state.plan?.nodePlans.find((other) => other.node === node);
  if (nodePlan === undefined || !nodePlan.drained) return undefined;
  const bytes = listGuestsLeavingBeforeUpgrade(nodePlan).map((guest) => guest.memoryBytes);
  return bytes.includes(undefined) ? undefined : bytes.reduce<number>((sum, item) => sum + (item ?? 0), 0);
}

/** Returns the median and the 95th percentile of the values. The list must not be empty. */
export function computePercentiles(values: readonly number[]): DurationPercentiles {
  const sorted = [...values].sort((a, b) => a - b);
  return { p50: percentile(sorted, 0.5), p95: percentile(sorted, 0.95) };
}

/** Interpolates linearly between the two nearest values. The list must be in ascending order and not empty. */
function percentile(sorted: readonly number[], fraction: number): number {
  const position = (sorted.length - 1) * fraction;
  const below = sorted[Math.floor(position)] ?? 0;
  const above = sorted[Math.ceil(position)] ?? below;
  return below + (above - below) * (position - Math.floor(position));
}

/** What steps usually take, learned from earlier runs and from what the run at hand has done already. */
import { listGuestsLeavingBeforeUpgrade } from '../../model/plan/plan.ts';
import { findStepTraits } from '../../model/plan/step-traits.ts';
import { getFastRebootMethod, type FastRebootMethod, type Step, type StepKind } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';

/** The middle of what was measured, and what nineteen of twenty stayed below. Milliseconds. */
export interface DurationPercentiles {
  readonly p50: number;
  readonly p95: number;
}

/** Soft reboots and quick boots take none of the time of firmware and boot loader. */
export type TimedStepKind = StepKind | FastRebootMethod;

export function getTimedStepKind(step: Step): TimedStepKind {
  return getFastRebootMethod(step) ?? step.kind;
}

export interface StepDurationStats {
  /** Nothing where nothing was measured, and nothing is usual: a node that has never been emptied. @param movedBytes memory of the guests that leave */
  readonly estimate: (node: string, kind: TimedStepKind, movedBytes?: number) => DurationPercentiles | undefined;
  /** Whether it was measured at least once; otherwise it is a plain guess. */
  readonly isMeasured: (kind: TimedStepKind) => boolean;
}

interface Sample {
  readonly node: string;
  readonly kind: TimedStepKind;
  readonly ms: number;
  /** Of a drain or return: memory of the guests that went. */
  readonly bytes: number;
}

/** A node that has been seen so often is judged by itself alone: a server with a slow memory test is always slow. */
const minOwnSamples = 3;

/** @param runs earlier runs and the one at hand, in any order */
export function buildStepDurationStats(runs: readonly RunState[]): StepDurationStats {
  const byKind = new Map<TimedStepKind, Sample[]>();
  for (const sample of runs.flatMap(getSamples)) {
    const same = byKind.get(sample.kind);
    if (same === undefined) byKind.set(sample.kind, [sample]);
    else same.push(sample);
  }
  // They take no longer than a normal boot.
  const ofKind = (kind: TimedStepKind) =>
    byKind.get(kind) ?? (kind === 'soft' || kind === 'quick' ? byKind.get('reboot') : undefined) ?? [];
  return {
    isMeasured: (kind) => ofKind(kind).length > 0,
    estimate: (node, kind, movedBytes) => {
      const all = ofKind(kind);
      const own = all.filter((sample) => sample.node === node);
      const known = own.length >= minOwnSamples ? own : all;
      if (kind === 'drain' || kind === 'return') return estimateMigrations(known, movedBytes);
      if (known.length > 0) return computePercentiles(known.map(({ ms }) => ms));
      const usuallyS = findStepTraits(kind)?.usuallyS;
      return usuallyS === undefined ? undefined : guessPercentiles(usuallyS);
    },
  };
}

export function guessPercentiles(usuallyS: number): DurationPercentiles {
  return { p50: usuallyS * 1000, p95: 2 * usuallyS * 1000 };
}

/** How long it takes depends on how much memory goes; without memory it is told by its time alone. */
function estimateMigrations(samples: readonly Sample[], movedBytes: number | undefined): DurationPercentiles | undefined {
  if (movedBytes === undefined) return undefined;
  const rates = samples.filter(({ bytes }) => bytes > 0).map(({ ms, bytes }) => ms / bytes);
  if (movedBytes === 0 || rates.length === 0) return undefined;
  const { p50, p95 } = computePercentiles(rates);
  return { p50: p50 * movedBytes, p95: p95 * movedBytes };
}

/** A view of a run asks for the same earlier ones each second. */
const samplesCache = new WeakMap<RunState, readonly Sample[]>();

/** Only steps that one process began and ended: a pause or a crash distorts the time. */
function getSamples(state: RunState): readonly Sample[] {
  const before = samplesCache.get(state);
  if (before !== undefined) return before;
  const samples = [...state.steps.values()].flatMap((known): readonly Sample[] =>
    known.status === 'done' && known.how === 'ran' && known.firstAtMs === undefined && !known.step.id.startsWith('put-back/')
      ? [
          {
            node: known.step.node,
            kind: getTimedStepKind(known.step),
            ms: known.tookMs,
            bytes: getEvacuatedMemoryBytes(state, known.step.node) ?? 0,
          },
        ]
      : [],
  );
  samplesCache.set(state, samples);
  return samples;
}

/** @returns memory of the guests that leave a node for its turn, as planned; nothing when it is not known of all of them */
export function getEvacuatedMemoryBytes(state: Pick<RunState, 'plan'>, node: string): number | undefined {
  const track = state.plan?.tracks.find((other) => other.node === node);
  if (track === undefined || !track.drained) return undefined;
  const bytes = listGuestsLeavingBeforeUpgrade(track).map((guest) => guest.memoryBytes);
  return bytes.includes(undefined) ? undefined : bytes.reduce<number>((sum, one) => sum + (one ?? 0), 0);
}

/** @param values at least one */
export function computePercentiles(values: readonly number[]): DurationPercentiles {
  const sorted = [...values].sort((a, b) => a - b);
  return { p50: percentile(sorted, 0.5), p95: percentile(sorted, 0.95) };
}

/** Between two values it is interpolated. @param sorted at least one, ascending */
function percentile(sorted: readonly number[], part: number): number {
  const place = (sorted.length - 1) * part;
  const below = sorted[Math.floor(place)] ?? 0;
  const above = sorted[Math.ceil(place)] ?? below;
  return below + (above - below) * (place - Math.floor(place));
}

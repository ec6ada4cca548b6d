/** Breaks down the duration of a run by activity, and finds the delays in it. */
import { formatDuration } from '../../model/text/format.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import { findStepKindProperties } from '../../model/plan/step-traits.ts';
import { isMachineStep, type StepKind } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { GuestHistory } from './guest-history.ts';
import { formatStepName } from '../status/results.ts';
import type { RunTimeSpans, StepTimeSpan } from './time-spans.ts';
import { getEvacuatedMemoryBytes, computePercentiles, buildStepDurationStats } from '../estimates/step-durations.ts';
import { formatStepTitle } from '../../model/plan/step-descriptions.ts';
import { describeChecking } from '../../model/run/single-server.ts';

export interface RunActivityDuration {
  readonly what: string;
  readonly ms: number;
}

/** Describes time that a run lost to a pause, a crash, a retry or an unusually slow step. */
export interface RunDelay {
  readonly what: string;
  /** The same in plain words. It is only set if `what` contains a step id. */
  readonly description?: string;
  readonly why: string;
  readonly ms: number;
}

const pausedLabel = 'waiting for you';
const interruptedLabel = 'proxroll was not running';

/** Returns the time spent on each activity, longest first. The times add up to the duration of the run. */
export function computeRunTimeBreakdown(state: RunState, { steps, pauses, orphaned }: RunTimeSpans): readonly RunActivityDuration[] {
  const endMs = state.lastAtMs;
  const bounds = [
    state.beganAtMs,
    endMs,
    ...[...steps, ...pauses, ...orphaned].flatMap((span) => [span.startedAtMs, getSpanEndMs(span, endMs)]),
  ].sort((a, b) => a - b);
  const sums = new Map<string, number>();
  for (const [index, from] of bounds.entries()) {
    const to = bounds[index + 1] ?? from;
    if (to <= from) continue;
    const coversInterval = (span: TimeSpan) => span.startedAtMs <= from && getSpanEndMs(span, endMs) >= to;
    const what = pauses.some(coversInterval)
      ? pausedLabel
      : orphaned.some(coversInterval)
        ? interruptedLabel
        : getActivityLabel(steps.find(coversInterval), state);
    sums.set(what, (sums.get(what) ?? 0) + to - from);
  }
  return [...sums].map(([what, ms]) => ({ what, ms })).sort((a, b) => b.ms - a.ms);
}

type TimeSpan = Pick<StepTimeSpan, 'startedAtMs' | 'endedAtMs' | 'leftAtMs'>;

function getSpanEndMs({ endedAtMs, leftAtMs }: TimeSpan, endMs: number): number {
  return endedAtMs ?? leftAtMs ?? endMs;
}

function getActivityLabel(step: StepTimeSpan | undefined, state: RunState): string {
  return step === undefined || step.untouched === true
    ? describeChecking(state)
    : (findStepKindProperties(step.kind)?.work ?? formatStepName(step.kind));
}

/** Formats a share as `65 %`. A share that would round to zero is shown as `<1 %`. */
export function formatPercentage(ms: number, totalMs: number): string {
  const percent = Math.round((ms / totalMs) * 100);
  return percent === 0 && ms > 0 ? '<1 %' : `${percent} %`;
}

const minReportedDelayMs = 10_000;
/** A step counts as slow only if it exceeds its typical duration by at least this much. */
const minSlowdownMs = 60_000;

/** Lists the delays of a run, longest first. Typical step times come from earlier runs or from the other nodes of this run. */
export function findRunDelays(
  state: RunState,
  spans: RunTimeSpans,
  guests: readonly GuestHistory[],
  earlierRuns: readonly RunState[],
): readonly RunDelay[] {
  return [
    // The time of a manual maintenance is not lost, because it is what a drain run is for.
    ...spans.pauses
      .filter(({ code }) => code !== 'node.drained')
      .map((pause) => ({
        what: `the run was paused [${pause.code}]`,
        why: pause.what,
        ms: (pause.endedAtMs ?? state.lastAtMs) - pause.startedAtMs,
      })),
    ...spans.orphaned.map((orphan) => ({
      what: interruptedLabel,
      why: 'the proxroll process ended unexpectedly (it crashed, was killed or lost power)',
      ms: orphan.endedAtMs - orphan.startedAtMs,
    })),
    ...spans.steps.flatMap((span) => findRetryDelay(span, spans.pauses)),
    ...spans.steps.flatMap((span) => findSlowStepDelay(state, span, spans, earlierRuns)),
    ...guests.flatMap((guest) =>
      guest.operations
        .filter((entry) => entry.end === 'stayed')
        .map((entry) => ({
          what: `${guest.title} did not ${entry.how === 'shutdown' || entry.how === 'halt' ? 'shut down' : entry.how === 'start' ? 'start' : `leave ${entry.from}`}`,
          why: entry.detail ?? '',
          ms: entry.tookMs ?? 0,
        })),
    ),
  ]
    .filter((lost) => lost.ms >= minReportedDelayMs)
    .sort((a, b) => b.ms - a.ms);
}

function findRetryDelay({ id, startedAtMs, retries }: StepTimeSpan, pauses: RunTimeSpans['pauses']): readonly RunDelay[] {
  const last = retries.at(-1);
  return last === undefined
    ? []
    : [
        {
          what: `${id} had to be retried`,
          description: `${formatStepTitle(id)} had to be retried`,
          why: last.detail,
          ms: getDurationExcludingPausesMs(startedAtMs, last.atMs, pauses),
        },
      ];
}

function findSlowStepDelay(
  state: RunState,
  span: StepTimeSpan,
  { steps }: RunTimeSpans,
  earlierRuns: readonly RunState[],
): readonly RunDelay[] {
  if (span.foundDone || span.retries.length > 0 || (span.endedAtMs === undefined && state.phase === 'running')) return [];
  const { tookMs } = span;
  const typicalMs = findTypicalDurationMs(state, span, steps, earlierRuns);
  const excessMs = typicalMs === undefined ? 0 : tookMs - typicalMs;
  if (typicalMs === undefined || excessMs < Math.max(minSlowdownMs, typicalMs)) return [];
  const outcome = span.endedAtMs === undefined ? 'did not finish' : 'was slow';
  const took = span.endedAtMs === undefined ? 'the run waited' : 'it took';
  return [
    {
      what: `${span.id} ${outcome}`,
      description: `${formatStepTitle(span.id)} ${outcome}`,
      why: `${took} ${formatDuration(tookMs)}, usually ${formatDuration(typicalMs)}`,
      ms: excessMs,
    },
  ];
}

/**
 * Returns a step's median duration in earlier runs or, failing that, on the other nodes of this run. The built-in default estimates are not
 * used, so that a step is reported as slow only on the basis of measurements.
 */
function findTypicalDurationMs(
  state: RunState,
  span: StepTimeSpan,
  steps: readonly StepTimeSpan[],
  earlierRuns: readonly RunState[],
): number | undefined {
  const step = state.steps.get(span.id)?.step;
  // Machines that are not nodes range from small containers to a NAS, so each machine is compared only with its own earlier runs.
  if (step !== undefined && isMachineStep(step)) {
    const own = earlierRuns.flatMap(({ steps: known }) => {
      const same = known.get(span.id);
      return same?.status === 'done' && same.how === 'ran' && same.firstAtMs === undefined ? [same.tookMs] : [];
    });
    return own.length === 0 ? undefined : computePercentiles(own).p50;
  }
  const kind = span.kind as StepKind;
  const stats = buildStepDurationStats(earlierRuns);
  if (stats.isMeasured(kind)) return stats.estimate(span.machine, kind, getEvacuatedMemoryBytes(state, span.machine))?.p50;
  const others = steps.filter(
    (other) => other.id !== span.id && other.endedAtMs !== undefined && state.steps.get(other.id)?.step.kind === (step?.kind ?? kind),
  );
  if (kind === 'drain' || kind === 'return' || others.length === 0) return undefined;
  return computePercentiles(others.map((other) => other.tookMs)).p50;
}

/** Where the time of a run went, and which of it need not have been. */
import { formatDuration } from '../../model/text/format.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import { findStepTraits } from '../../model/plan/step-traits.ts';
import { isMachineStep, type StepKind } from '../../model/plan/step.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { GuestHistory } from './guest-history.ts';
import { formatStepName } from '../status/results.ts';
import type { RunTimeSpans, StepTimeSpan } from './time-spans.ts';
import { getEvacuatedMemoryBytes, computePercentiles, buildStepDurationStats } from '../estimates/step-durations.ts';

export interface ActivityDuration {
  readonly what: string;
  readonly ms: number;
}

/** Time that the run would not have taken on a good day. */
export interface RunDelay {
  readonly what: string;
  readonly why: string;
  readonly ms: number;
}

const pausedLabel = 'waiting for you';
const interruptedLabel = 'proxroll was not running';
const checkingLabel = 'checking the cluster';

/** @returns every share that took time, the longest first; together they are the run's duration */
export function computeTimeBreakdown(state: RunState, { steps, pauses, orphaned }: RunTimeSpans): readonly ActivityDuration[] {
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
    const during = (span: TimeSpan) => span.startedAtMs <= from && getSpanEndMs(span, endMs) >= to;
    const what = pauses.some(during) ? pausedLabel : orphaned.some(during) ? interruptedLabel : getActivityLabel(steps.find(during));
    sums.set(what, (sums.get(what) ?? 0) + to - from);
  }
  return [...sums].map(([what, ms]) => ({ what, ms })).sort((a, b) => b.ms - a.ms);
}

type TimeSpan = Pick<StepTimeSpan, 'startedAtMs' | 'endedAtMs' | 'leftAtMs'>;

function getSpanEndMs({ endedAtMs, leftAtMs }: TimeSpan, endMs: number): number {
  return endedAtMs ?? leftAtMs ?? endMs;
}

function getActivityLabel(step: StepTimeSpan | undefined): string {
  return step === undefined || step.untouched === true ? checkingLabel : (findStepTraits(step.kind)?.work ?? formatStepName(step.kind));
}

/** `65 %`; what took time is never nothing. */
export function formatPercentage(ms: number, whole: number): string {
  const percent = Math.round((ms / whole) * 100);
  return percent === 0 && ms > 0 ? '<1 %' : `${percent} %`;
}

/** Less is not worth a line. */
const minReportedDelayMs = 10_000;
/** A step counts as slow from so much beyond what it usually takes. */
const minSlowdownMs = 60_000;

/** @param earlier runs that tell what is usual; the other nodes of this run tell it too @returns the longest first */
export function findRunDelays(
  state: RunState,
  spans: RunTimeSpans,
  guests: readonly GuestHistory[],
  earlier: readonly RunState[],
): readonly RunDelay[] {
  return [
    ...spans.pauses.map((pause) => ({
      what: `the run was paused [${pause.code}]`,
      why: pause.what,
      ms: (pause.endedAtMs ?? state.lastAtMs) - pause.startedAtMs,
    })),
    ...spans.orphaned.map((orphan) => ({
      what: interruptedLabel,
      why: 'its process ended unexpectedly: a crash, a kill or a power cut',
      ms: orphan.endedAtMs - orphan.startedAtMs,
    })),
    ...spans.steps.flatMap((span) => findRetryDelay(span, spans.pauses)),
    ...spans.steps.flatMap((span) => findSlowStepDelay(state, span, spans, earlier)),
    ...guests.flatMap((guest) =>
      guest.legs
        .filter((leg) => leg.end === 'stayed')
        .map((leg) => ({
          what: `${guest.title} did not ${leg.how === 'shutdown' || leg.how === 'halt' ? 'shut down' : leg.how === 'start' ? 'start' : `leave ${leg.from}`}`,
          why: leg.detail ?? '',
          ms: leg.tookMs ?? 0,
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
    : [{ what: `${id} had to be tried again`, why: last.detail, ms: getActiveDurationMs(startedAtMs, last.atMs, pauses) }];
}

function findSlowStepDelay(
  state: RunState,
  span: StepTimeSpan,
  { steps }: RunTimeSpans,
  earlier: readonly RunState[],
): readonly RunDelay[] {
  if (span.foundDone || span.retries.length > 0 || (span.endedAtMs === undefined && state.phase === 'running')) return [];
  const { tookMs } = span;
  const usual = findTypicalDurationMs(state, span, steps, earlier);
  const over = usual === undefined ? 0 : tookMs - usual;
  if (usual === undefined || over < Math.max(minSlowdownMs, usual)) return [];
  const what = span.endedAtMs === undefined ? `${span.id} did not end` : `${span.id} was slow`;
  const took = span.endedAtMs === undefined ? 'it was waited for' : 'it took';
  return [{ what, why: `${took} ${formatDuration(tookMs)}, usually ${formatDuration(usual)}`, ms: over }];
}

/** What was measured elsewhere: in earlier runs, else on the other nodes of this one. Nothing is slow by a guess. */
function findTypicalDurationMs(
  state: RunState,
  span: StepTimeSpan,
  steps: readonly StepTimeSpan[],
  earlier: readonly RunState[],
): number | undefined {
  const step = state.steps.get(span.id)?.step;
  // A container is no measure for a NAS, and neither for a node: a machine that is no node is measured by itself alone.
  if (step !== undefined && isMachineStep(step)) {
    const own = earlier.flatMap(({ steps: known }) => {
      const same = known.get(span.id);
      return same?.status === 'done' && same.how === 'ran' && same.firstAtMs === undefined ? [same.tookMs] : [];
    });
    return own.length === 0 ? undefined : computePercentiles(own).p50;
  }
  const kind = span.kind as StepKind;
  const learned = buildStepDurationStats(earlier);
  if (learned.isMeasured(kind)) return learned.estimate(span.node, kind, getEvacuatedMemoryBytes(state, span.node))?.p50;
  const others = steps.filter(
    (other) => other.id !== span.id && other.endedAtMs !== undefined && state.steps.get(other.id)?.step.kind === (step?.kind ?? kind),
  );
  if (kind === 'drain' || kind === 'return' || others.length === 0) return undefined;
  return computePercentiles(others.map((other) => other.tookMs)).p50;
}

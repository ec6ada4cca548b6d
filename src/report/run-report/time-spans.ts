/** Reconstructs from a run's journal when each step, pause and interruption began and ended. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { PauseCode } from '../../model/run/pause.ts';
import { findEndOfCancelledPauseMs, getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import type { StepId } from '../../model/plan/step.ts';
import { createJournalReducer } from '../../engine/journal/run-state-reducer.ts';

/** Describes one execution of a step. A step that is executed again gets a second span. */
export interface StepTimeSpan {
  readonly id: StepId;
  readonly machine: string;
  /** The last segment of the step id, such as `reboot` or `drain`. */
  readonly kind: string;
  readonly why: string;
  readonly startedAtMs: number;
  /** The time when the step finished. It is missing if the step is still running or never finished. */
  readonly endedAtMs?: number;
  /** The time when the step was abandoned, because it was restarted, its node was skipped or the run was cancelled. */
  readonly leftAtMs?: number;
  /**
   * How long the step ran until it ended or was abandoned, or until the last journal entry if it is still running. Pauses that began during
   * the step are subtracted. Nothing is subtracted for a step that reverted a temporary change while the run was already paused.
   */
  readonly tookMs: number;
  /** This is set if the step has not got past its checks, or had no effect. */
  readonly untouched?: true;
  /** This is true if a resumed run found that the step had already completed. */
  readonly foundDone: boolean;
  readonly detail?: string;
  /** The kernel that the node booted. Only reboot steps have it. */
  readonly kernel?: string;
  readonly retries: readonly { readonly atMs: number; readonly detail: string }[];
}

export interface PauseTimeSpan {
  readonly startedAtMs: number;
  /** The time when the pause ended. It is missing while the run is still paused. */
  readonly endedAtMs?: number;
  readonly code: PauseCode;
  readonly what: string;
  readonly step?: StepId;
}

/** The time from the last journal entry of a process that crashed or was killed to the first entry of the next process. */
export interface InterruptionTimeSpan {
  readonly startedAtMs: number;
  readonly endedAtMs: number;
}

export interface RunTimeSpans {
  readonly steps: readonly StepTimeSpan[];
  readonly pauses: readonly PauseTimeSpan[];
  readonly orphaned: readonly InterruptionTimeSpan[];
}

type OpenSpan = Omit<StepTimeSpan, 'tookMs'>;

export function buildRunTimeSpans(entries: readonly JournalEntry[]): RunTimeSpans {
  const steps: OpenSpan[] = [];
  const pauses: PauseTimeSpan[] = [];
  const orphaned: InterruptionTimeSpan[] = [];
  let executingNode = '';
  /** Marks the matching open spans as abandoned. If the run paused during a span, the span ends at the start of that pause. */
  const abandonSpans = (at: number, matches: (span: OpenSpan) => boolean): void => {
    const paused = pauses.at(-1)?.startedAtMs ?? 0;
    for (const [index, span] of steps.entries())
      if (isOpen(span) && matches(span)) steps[index] = { ...span, leftAtMs: paused >= span.startedAtMs ? paused : at };
  };
  /** Ends the current pause, and returns whether there was one. */
  const endPause = (at: number): boolean => {
    const last = pauses.at(-1);
    if (last === undefined || last.endedAtMs !== undefined) return false;
    pauses[pauses.length - 1] = { ...last, endedAtMs: at };
    return true;
  };
  const reduce = createJournalReducer();
  const open = new Set<StepId>();
  for (const [index, entry] of entries.entries()) {
    const { at, event } = entry;
    switch (event.type) {
      case 'run.began':
        executingNode = event.node;
        break;
      case 'step.started': {
        const [, node = '', name = ''] = event.step.split('/');
        // A node has several Ceph restarts, so their ids name the daemons instead of the step kind.
        const kind = /^restart-(osds$|mon\.|mgr\.|mds\.)/.test(name) ? 'restart-ceph' : name;
        abandonSpans(at, ({ id }) => id === event.step);
        open.add(event.step);
        steps.push({ id: event.step, machine: node, kind, why: event.why, startedAtMs: at, foundDone: false, retries: [] });
        break;
      }
      case 'step.retried':
        updateLatestSpan(steps, event.step, (span) => ({ ...span, retries: [...span.retries, { atMs: at, detail: event.detail }] }));
        break;
      case 'step.done': {
        updateLatestSpan(steps, event.step, ({ untouched: _, ...span }) => ({
          ...span,
          ...omitUndefined({ detail: event.detail, kernel: event.kernel }),
          endedAtMs: at,
          foundDone: event.how === 'found-done',
        }));
        break;
      }
      case 'steps.planned': {
        const ids = new Set(event.steps.map((step) => step.id));
        abandonSpans(at, ({ id }) => ids.has(id));
        break;
      }
      case 'node.done':
        abandonSpans(at, ({ machine, id }) => machine === event.machine && !id.startsWith('put-back/'));
        break;
      case 'run.paused': {
        // An attempt to resume can fail before it is written to the journal. The previous pause then has no end yet, so it is ended here.
        endPause(at);
        pauses.push({ startedAtMs: at, code: event.code, what: event.headline, ...omitUndefined({ step: event.step }) });
        break;
      }
      case 'run.resumed': {
        const before = entries[index - 1];
        // The planned reboot of the node that runs proxroll does not count as an interruption.
        if (
          !endPause(at) &&
          before !== undefined &&
          !steps.some((span) => isOpen(span) && span.kind === 'reboot' && span.machine === executingNode)
        )
          orphaned.push({ startedAtMs: before.at, endedAtMs: at });
        executingNode = event.node;
        break;
      }
      case 'run.abandoned': {
        abandonSpans(at, () => true);
        const startsMs = steps.map(({ startedAtMs }) => startedAtMs);
        endPause(findEndOfCancelledPauseMs(pauses.at(-1)?.startedAtMs ?? at, startsMs, at));
        break;
      }
      default:
    }
    const state = reduce(entry);
    // The state forgets a step that is planned again or dropped, so each open span follows it.
    for (const id of open) {
      const stepState = state.steps.get(id);
      const isHeld = stepState?.status === 'in-flight' && stepState.held !== undefined;
      if (stepState?.status !== 'in-flight') open.delete(id);
      else updateLatestSpan(steps, id, ({ untouched: _, ...span }) => (isHeld ? { ...span, untouched: true } : span));
    }
  }
  const endMs = entries.at(-1)?.at ?? 0;
  const tookMs = ({ startedAtMs, endedAtMs, leftAtMs }: OpenSpan) =>
    getDurationExcludingPausesMs(
      startedAtMs,
      endedAtMs ?? leftAtMs ?? endMs,
      pauses.filter((pause) => pause.startedAtMs >= startedAtMs),
    );
  return { steps: steps.map((span) => ({ ...span, tookMs: tookMs(span) })), pauses, orphaned };
}

function isOpen(span: OpenSpan): boolean {
  return span.endedAtMs === undefined && span.leftAtMs === undefined;
}

function updateLatestSpan(steps: OpenSpan[], id: StepId, change: (span: OpenSpan) => OpenSpan): void {
  for (let at = steps.length - 1; at >= 0; at -= 1) {
    const span = steps[at];
    if (span?.id !== id) continue;
    steps[at] = change(span);
    return;
  }
}

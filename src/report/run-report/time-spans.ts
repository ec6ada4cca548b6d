/** When what was going on in a run, told from its journal from the first entry to the last. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { getBootedKernel, type JournalEntry } from '../../model/run/event.ts';
import { getPauseTraits, type PauseCode } from '../../model/run/pause.ts';
import { getActiveDurationMs } from '../../model/time/active-duration.ts';
import type { StepId } from '../../model/plan/step.ts';

/** One time that a step was in flight; a step that is done once more has two. */
export interface StepTimeSpan {
  readonly id: StepId;
  readonly node: string;
  /** `reboot`, `drain`, …: the last word of the id. */
  readonly kind: string;
  readonly why: string;
  readonly startedAtMs: number;
  /** Missing while it is in flight, and where it did not come to its end. */
  readonly endedAtMs?: number;
  /** When it was left unfinished: to be begun anew, because its node was passed over, or because the run was given up. */
  readonly leftAtMs?: number;
  /** Up to its end, to where it was left, or to the last entry. A pause that came meanwhile does not count; one in which something was put back does. */
  readonly tookMs: number;
  /** A pause came before it had changed anything. */
  readonly untouched?: true;
  /** A new process found that it had happened. */
  readonly foundDone: boolean;
  readonly detail?: string;
  /** After a reboot. */
  readonly kernel?: string;
  readonly retries: readonly { readonly atMs: number; readonly detail: string }[];
}

export interface PauseTimeSpan {
  readonly startedAtMs: number;
  /** Missing while it lasts. */
  readonly endedAtMs?: number;
  readonly code: PauseCode;
  readonly what: string;
  readonly step?: StepId;
}

/** From the last word of a process that ended without one to the first of the next. */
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
  let carrier = '';
  /** What is in flight of these steps goes on no more. Where the run was paused meanwhile, it ended with that. */
  const leave = (at: number, isMeant: (span: OpenSpan) => boolean): void => {
    const paused = pauses.at(-1)?.startedAtMs ?? 0;
    for (const [index, span] of steps.entries())
      if (isOpen(span) && isMeant(span)) steps[index] = { ...span, leftAtMs: paused >= span.startedAtMs ? paused : at };
  };
  /** @returns whether there was one */
  const endPause = (at: number): boolean => {
    const open = pauses.at(-1);
    if (open === undefined || open.endedAtMs !== undefined) return false;
    pauses[pauses.length - 1] = { ...open, endedAtMs: at };
    return true;
  };
  for (const [index, { at, event }] of entries.entries()) {
    switch (event.type) {
      case 'run.began':
        carrier = event.node;
        break;
      case 'step.started': {
        const [, node = '', kind = ''] = event.step.split('/');
        leave(at, ({ id }) => id === event.step);
        steps.push({ id: event.step, node, kind, why: event.why, startedAtMs: at, foundDone: false, retries: [] });
        break;
      }
      case 'step.retried':
        updateLatestSpan(steps, event.step, (span) => ({ ...span, retries: [...span.retries, { atMs: at, detail: event.detail }] }));
        break;
      case 'step.done': {
        updateLatestSpan(steps, event.step, ({ untouched: _, ...span }) => ({
          ...span,
          ...omitUndefined({ detail: event.detail, kernel: getBootedKernel(event) }),
          endedAtMs: at,
          foundDone: event.how === 'found-done',
        }));
        break;
      }
      case 'steps.planned': {
        const ids = new Set(event.steps.map((step) => step.id));
        leave(at, ({ id }) => ids.has(id));
        break;
      }
      case 'node.done':
        leave(at, ({ node, id }) => node === event.node && !id.startsWith('put-back/'));
        break;
      case 'run.paused': {
        // Somebody tried to go on, and it did not get as far as that.
        endPause(at);
        pauses.push({ startedAtMs: at, code: event.code, what: event.what, ...omitUndefined({ step: event.step }) });
        if (event.step !== undefined && getPauseTraits(event.code).gate === true)
          updateLatestSpan(steps, event.step, (span) => (isOpen(span) ? { ...span, untouched: true } : span));
        break;
      }
      case 'run.resumed': {
        const before = entries[index - 1];
        // The reboot of its own node is no interruption.
        if (!endPause(at) && before !== undefined && !steps.some((span) => isOpen(span) && span.kind === 'reboot' && span.node === carrier))
          orphaned.push({ startedAtMs: before.at, endedAtMs: at });
        carrier = event.node;
        // It is tried anew now, and what becomes of it is not known yet.
        for (const [index, { untouched: _, ...span }] of steps.entries()) if (isOpen(span)) steps[index] = span;
        break;
      }
      case 'run.abandoned':
        leave(at, () => true);
        endPause(at);
        break;
      default:
    }
  }
  const endMs = entries.at(-1)?.at ?? 0;
  const tookMs = ({ startedAtMs, endedAtMs, leftAtMs }: OpenSpan) =>
    getActiveDurationMs(
      startedAtMs,
      endedAtMs ?? leftAtMs ?? endMs,
      pauses.filter((pause) => pause.startedAtMs >= startedAtMs),
    );
  return { steps: steps.map((span) => ({ ...span, tookMs: tookMs(span) })), pauses, orphaned };
}

function isOpen(span: OpenSpan): boolean {
  return span.endedAtMs === undefined && span.leftAtMs === undefined;
}

/** The newest span of a step that is still open. */
function updateLatestSpan(steps: OpenSpan[], id: StepId, change: (span: OpenSpan) => OpenSpan): void {
  for (let at = steps.length - 1; at >= 0; at -= 1) {
    const span = steps[at];
    if (span?.id !== id) continue;
    steps[at] = change(span);
    return;
  }
}

/**
 * Selects and words the events for somebody who watches a run, in the terminal or the web UI. The run's result follows these lines and says
 * what to do, so they do not. The service log and `proxroll history` have every event in full.
 */
import type { RunState } from '../engine/journal/run-state.ts';
import { getRunOutcome } from '../engine/outcome/outcome.ts';
import { wasRolledBack } from '../engine/turns/machine-changes.ts';
import type { RunEvent, RunEventPayload } from '../model/run/event.ts';
import { toTextParts } from '../model/text/rich-text.ts';
import { punctuate } from '../model/text/sentences.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { formatBriefTurnResult } from '../report/status/results.ts';
import { formatRunLogLines, isRedundantLogEvent, type RunLogLine } from './run-log.ts';
import { capitalizeSentence } from '../report/terminal/text-layout.ts';

/** Returns false for the journal's bookkeeping, which only repeats what the steps say. */
export function isProgressEvent(event: RunEvent): boolean {
  if (event.type === 'steps.planned') return event.failed !== undefined;
  if (event.type === 'change.reverted') return event.staysOn !== undefined;
  return event.type !== 'change.made' && event.type !== 'guests.probed' && !isRedundantLogEvent(event);
}

/** @param debug - Whether to return the lines of the debug log instead. */
export function formatProgressLines(event: RunEvent, state: RunState, debug = false): readonly RunLogLine[] {
  const lines = formatRunLogLines(event, state, debug);
  // The end of a step has no line of its own, but may have some for what the HA manager has done meanwhile.
  if (debug || event.type === 'step.done') return lines;
  if (!isProgressEvent(event)) return [];
  const text = rewordEvent(event, state);
  return lines.map((line, index) => (index === 0 && text !== undefined ? { ...line, text: toSingleLine(text) } : line));
}

function rewordEvent(event: RunEvent, state: RunState): string | undefined {
  switch (event.type) {
    case 'steps.planned':
      return event.failed && punctuate(event.failed.why);
    case 'node.done':
      return event.left.length === 0 ? undefined : `${event.machine}: ${formatBriefTurnResult(event, state)}`;
    case 'warned':
      return describeWarning(event, state);
    case 'run.paused':
      return `run ${event.code === 'node.drained' ? 'waits' : 'paused'} [${event.code}]: ${punctuate(event.headline)}`;
    case 'work.postponed':
      return `the run ends early [${event.code}]: ${punctuate(event.headline)}`;
    case 'run.finished':
    case 'run.abandoned':
      return `run ${getRunOutcome(state)}`;
    default:
      return undefined;
  }
}

/** A warning keeps its advice if the run may be waiting for that. */
function describeWarning({ subject, headline, advice, isDoubt, isRemainingWork }: RunEventPayload<'warned'>, state: RunState): string {
  const text = `${subject}: ${punctuate(headline)}`;
  if (advice === '' || (isDoubt ?? isRemainingWork ?? wasRolledBack(subject, state))) return text;
  return `${text}. ${toTextParts(advice)[0]?.kind === 'command' ? 'Run: ' : ''}${capitalizeSentence(advice)}`;
}

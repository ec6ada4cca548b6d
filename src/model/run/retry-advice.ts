/** The advice of a pause is written for a run that will be resumed. This module adapts it to a run that goes on in another way. */
import type { PauseReason } from './pause.ts';

export function replaceRetryCommand(advice: string, command: string): string {
  return advice.replaceAll('proxroll resume', command);
}

/** Keeps the repair, and puts the command in place of all ways to continue the run. */
export function endAtRetryCommand(advice: string, command: string): string {
  return advice.replace(/proxroll (resume|undrain).*$/, command);
}

/** Replaces the advice, together with the field from which a view would write it again. */
export function withAdvice({ nextWindow: _nextWindow, ...reason }: PauseReason, advice: string): PauseReason {
  return { ...reason, advice };
}

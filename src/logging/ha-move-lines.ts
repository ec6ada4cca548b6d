/** Describes the moves of the HA manager. */
import type { HaAction, RunState } from '../engine/journal/run-state.ts';
import type { RunEvent } from '../model/run/event.ts';

export function describeHaMove({ title, from, to = from }: Pick<HaAction, 'title' | 'from' | 'to'>): string {
  return `${title}: moved from ${from} to ${to} by the HA manager`;
}

/**
 * Describes the moves that have no event of their own.
 *
 * @param state - The run's state after this event was applied.
 */
export function describeHaMovesOfStep(event: RunEvent, { haActions, lastAtMs }: RunState): readonly string[] {
  if (event.type !== 'step.done') return [];
  return haActions.filter(({ step, atMs }) => step === event.step && atMs === lastAtMs).map(describeHaMove);
}

/** Gives steps the data with which they measure ages and timeouts. */
import type { Timeline } from '../../model/time/age.ts';
import type { RunContext } from '../run-context.ts';

export function readTimeline(context: RunContext): Timeline {
  return { nowMs: context.runtime.ports.clock.now(), clockChanges: [] };
}

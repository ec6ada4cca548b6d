/** Gives steps the data with which they measure ages and timeouts. */
import type { Timeline } from '../../model/time/age.ts';
import type { Timekeeper } from './timekeeper.ts';

export function readTimeline({ timekeeper }: { readonly timekeeper: Timekeeper }): Timeline {
  return timekeeper.readTimeline();
}

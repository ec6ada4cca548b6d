/** Decides what becomes of a schedule's start if the service ends, for example by a kill, before the run has begun or was refused. */
import type { Finding } from '../../model/run/finding.ts';
import type { FailedScheduleStart } from '../../model/schedules/schedule-status.ts';
import type { QueuedStart, ScheduleQueue } from './queue.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const maxInterruptions = 3;
const findCauseAdvice = rich`find the cause, such as a lack of memory: ${cmd`journalctl -u proxroll`}`;

/** Puts the start at the end of the queue, so that it cannot starve the others. A newer start of its schedule takes its place. */
export function requeueInterruptedStart(queue: ScheduleQueue, { name, dueAtMs, isRetry, interruptions = 0 }: QueuedStart): ScheduleQueue {
  const newer = queue.waiting.find((entry) => entry.name === name);
  const others = queue.waiting.filter((entry) => entry !== newer);
  return { ...queue, waiting: [...others, newer ?? { name, dueAtMs, ...(isRetry && { isRetry }), interruptions: interruptions + 1 }] };
}

/** Returns the reason to refuse a start that has been interrupted too often. */
export function checkStartRetryLimit({ interruptions = 0 }: QueuedStart): Finding | undefined {
  if (interruptions < maxInterruptions) return undefined;
  return createFinding(`the service ended ${interruptions} times before the run had begun, so this start is given up`);
}

/** Call this only while the service is inactive, because the start is otherwise still in progress. */
export function describeInterruptedStart({ starting }: ScheduleQueue, schedule: string): FailedScheduleStart | undefined {
  if (starting?.name !== schedule) return undefined;
  const finding = checkStartRetryLimit({ ...starting, interruptions: (starting.interruptions ?? 0) + 1 });
  return { state: 'interrupted', atMs: starting.dueAtMs, findings: [finding ?? createFinding('its run had not begun')] };
}

function createFinding(headline: string): Finding {
  return { check: 'lock', severity: 'blocker', subject: 'cluster', headline, evidence: '', advice: findCauseAdvice };
}

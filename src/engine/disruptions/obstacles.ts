/** Waits until nothing stands in the way of a disruption. */
import type { Obstacle } from '../../model/run/obstacle.ts';
import type { RunContext } from '../context/run-context.ts';
import { waitUntil, type PollResult } from '../waiting/wait.ts';

export type { Obstacle };

const pollMs = 5000;
const maxPollMs = 30_000;
const warnAfterMs = 15_000;

/**
 * Waits until `findObstacle` finds none.
 *
 * @param subject - The machine that warnings are about.
 * @returns True if the run had to wait, which makes earlier answers stale.
 * @throws PauseError or CancelRequestedError.
 */
export function waitForObstaclesToClear(
  subject: string,
  findObstacle: () => Promise<Obstacle | undefined>,
  context: RunContext,
): Promise<boolean> {
  // Each kind is timed from its first appearance, so that two alternating obstacles cannot hold the run forever.
  const firstSeenMs = new Map<Obstacle['kind'], number>();
  const poll = async (waitedMs: number): Promise<PollResult<boolean>> => {
    const obstacle = await findObstacle();
    if (obstacle === undefined) return { value: firstSeenMs.size > 0 };
    const { kind, waitingFor, advice, timeoutMs, pause } = obstacle;
    const sinceMs = firstSeenMs.get(kind) ?? waitedMs;
    firstSeenMs.set(kind, sinceMs);
    return {
      waitingFor,
      advice,
      noticeKey: String(advice),
      timeoutMs: sinceMs + timeoutMs,
      limitMs: timeoutMs,
      onTimeout: () => {
        throw pause;
      },
    };
  };
  const notice = { subject, afterMs: warnAfterMs, cleared: 'the problem has cleared, and the run continues' };
  return waitUntil({ purpose: 'precondition', timeoutMs: 0, pollMs, maxPollMs, notice, poll }, context);
}

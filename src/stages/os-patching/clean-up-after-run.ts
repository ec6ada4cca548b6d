/** The work on guests that follows the final health check. The stages share this function, so that it runs once. */
import type { RunContext } from '../../engine/context/run-context.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import { pruneCopiesAfterRun } from './copies/prune-copies.ts';
import { completeEarlierRollbacks } from './rollback/earlier-rollbacks.ts';
import { expireCopiesAfterRun } from './copies/expire-copies.ts';

/** Pruning comes first, because it may free the room that a rollback needs. */
export async function cleanUpGuestsAfterRun(unhealthy: readonly HealthProblem[], context: RunContext): Promise<void> {
  await pruneCopiesAfterRun(unhealthy, context);
  await expireCopiesAfterRun(unhealthy, context);
  await completeEarlierRollbacks(context);
}

/** Decides when a verification looks at its machine again. Each look enters the machine and starts a dozen commands there. */
import { getTimeUntilSteadyMs, hasSeenCrash } from '../../../gates/machine-health/crash-loops.ts';
import { stableForMs } from './startup-grace-period.ts';
import type { HealthVerdict } from './verdict.ts';

const closePollMs = 5000;
const calmPollMs = 20_000;
/** The ages that a machine reports may be rounded. */
const minPollMs = 1000;

/**
 * Returns the pause before the next look at a machine on which nothing is missing. Restart counts and process IDs show what has happened
 * between two looks, so few are enough until something has crashed, or a port may have closed. One falls on the end of the watch.
 *
 * @param portOwners - The different `portOwners` of the looks so far.
 */
export function getWatchPollMs(
  { result, settling, crashes }: HealthVerdict,
  portOwners: ReadonlySet<string | undefined>,
  atMs: number,
): number {
  if (hasSeenCrash(crashes) || portOwners.size > 1 || portOwners.has(undefined)) return closePollMs;
  const [leftMs, maxMs] =
    result === 'up' ? [getTimeUntilSteadyMs(crashes, atMs), calmPollMs] : [settling.sinceMs + stableForMs - atMs, closePollMs];
  return Math.max(minPollMs, Math.min(leftMs, maxMs));
}

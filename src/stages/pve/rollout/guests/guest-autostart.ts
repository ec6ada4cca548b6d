/** Waits until the nodes that have just booted have started their guests. A plan that is made earlier would take those guests for stopped. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { detectStartingGuests } from '../../discovery/guests/live-guests.ts';
import { guestAutostartTimeoutS, isAutostartingGuests } from '../../discovery/nodes/node-selectors.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';

const timeoutMs = 10 * 60_000;

function hasJustBooted({ online, host }: NodeFacts): boolean {
  if (!online || !host.answered || !host.facts.uptimeS.known) return false;
  const uptimeS = host.facts.uptimeS.value;
  return uptimeS < guestAutostartTimeoutS || isAutostartingGuests(uptimeS, valueOrDefault(host.facts.services, {}));
}

/**
 * The run continues after the timeout, and reports the guests that are still stopped. A node that cannot be asked is left to the checks.
 *
 * @throws PauseError or CancelRequestedError if an operator asks for that.
 */
export async function waitForGuestAutostart(context: RunContext): Promise<void> {
  // A node that is being rolled back may crash again at any moment.
  if (getPurpose(context.runtime.config).kind === 'node-rollback') return;
  let isFirst = true;
  const poll = async (): Promise<PollResult<undefined>> => {
    try {
      const cluster = isFirst ? context.getClusterState() : await context.refreshClusterState();
      isFirst = false;
      for (const { name } of cluster.nodes.filter(hasJustBooted)) {
        const starting = await detectStartingGuests(name, valueOrDefault(cluster.guests, []), context);
        if (starting !== undefined) return { waitingFor: `guests to start: ${starting}`, onTimeout: () => undefined };
      }
    } catch (error) {
      if (!isTransientError(error)) throw error;
    }
    return { value: undefined };
  };
  const notice = { subject: 'cluster', afterMs: 60_000, cleared: 'the guests have started' };
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs: 10_000, notice, poll }, context);
}

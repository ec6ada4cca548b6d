/** Gives corosync time to notice that a vote depended on a guest that has just left its node. Until then, corosync still counts that vote. */
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { waitUntil } from '../../../../engine/waiting/wait.ts';
import { defaultVoteLossDelayMs, mayVotesDependOnUnseenGuest } from '../../../../gates/disruption/routers.ts';
import { measureAge } from '../../../../model/time/age.ts';

/**
 * Waits until the node's drain is older than corosync's timeouts, unless all votes are known to reach the cluster without a guest.
 *
 * @returns Whether there was anything to wait for.
 * @throws PauseError, CancelRequestedError
 */
export async function waitForCorosyncToNoticeDrain(node: string, context: RunContext): Promise<boolean> {
  const cluster = context.getClusterState();
  if (!mayVotesDependOnUnseenGuest(cluster)) return false;
  const timeline = readTimeline(context);
  const agesMs = [...context.state().steps.values()].flatMap((state) => {
    const { kind, machine: drained } = state.step;
    if (state.status !== 'done' || drained !== node || (kind !== 'drain' && kind !== 'stop-guests')) return [];
    const { ms, isCertain } = measureAge(timeline, state.endedAtMs);
    return [isCertain ? ms : 0];
  });
  const timeoutMs = (cluster.voteLossDelayMs ?? defaultVoteLossDelayMs) - Math.min(...agesMs);
  if (timeoutMs <= 0) return false;
  const pending = { waitingFor: `corosync to show whether a vote depends on the guests of ${node}`, onTimeout: () => undefined };
  await waitUntil({ purpose: 'precondition', timeoutMs, pollMs: timeoutMs, poll: () => Promise.resolve(pending) }, context);
  return true;
}

/** Keeps a run that has given up a drain from ending while a guest may still shut down, because nobody would start that guest again. */
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { revertTemporaryChanges } from '../../../../engine/steps/revert-changes.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { findNodeLimit } from '../../../../model/run/node-limit.ts';
import { measureAge } from '../../../../model/time/age.ts';
import { isGuestUp } from '../../discovery/guests/live-guests.ts';
import { usualMaxShutdownMs } from '../../guest-decisions/open-shutdown.ts';

const pollMs = 30_000;

export async function waitForLateShutdowns(context: RunContext): Promise<void> {
  for (const change of context.state().temporaryChanges) {
    if (change.kind !== 'guest-stopped' || change.askedAtMs === undefined || findNodeLimit(context.state(), change.home) === undefined)
      continue;
    const { vmid, guest: kind, title, home, on: node = home } = change;
    const poll = async (): Promise<PollResult<void>> => {
      try {
        if (!(await isGuestUp({ node, vmid, kind }, context))) return { value: undefined };
      } catch (error) {
        if (!isTransientError(error)) throw error;
      }
      return { waitingFor: `a late shutdown of ${title}, to start it again`, onTimeout: () => undefined };
    };
    const timeoutMs = usualMaxShutdownMs - measureAge(readTimeline(context), change.askedAtMs).ms;
    await waitUntil(
      { purpose: 'optional', timeoutMs, pollMs, notice: { subject: title, afterMs: 0 }, reportsTimeout: true, poll },
      context,
    );
    await revertTemporaryChanges([change], context);
  }
}

/** Keeps the consumers of a storage server stopped while the run waits in a machine's step. A drain or return does that by itself. */
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { ignoringControlRequests } from '../../../../engine/requests/control-requests.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { warnAboutFailedHooks } from '../../../../engine/hooks/run-hooks.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { measureAge } from '../../../../model/time/age.ts';
import { listHeldConsumers } from '../../guest-decisions/consumer-hold.ts';
import { runRound } from '../../migration/round.ts';
import { beginRound, createSession } from '../../migration/session.ts';

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The monotonic time before which the consumers are not checked again. */
    nextConsumerCheckMs?: number;
  }
}

const checkIntervalMs = 15_000;

/** Most restarts are over by then, so they cost no query. */
const minRequestAgeMs = 60_000;

export async function watchHeldConsumers(context: RunContext): Promise<void> {
  if (!isCheckDue(context)) return;
  const { perRun, runtime } = context;
  // Machines are patched concurrently, and only one of their steps may make the check.
  perRun.nextConsumerCheckMs = Number.POSITIVE_INFINITY;
  try {
    await runRound({ goal: 'consumers-stopped' }, beginRound(createSession(ignoringControlRequests(context))));
  } catch (error) {
    // A consumer's hook must not fail the waiting step. The checks end instead, and the consumer's return tries the hook again.
    if (error instanceof PauseError) return warnAboutFailedHooks([error], context);
    // The consumer's node is unreachable while it boots, so the next check asks it again.
    if (!isTransientError(error)) throw error;
  }
  perRun.nextConsumerCheckMs = runtime.ports.clock.elapsed() + checkIntervalMs;
}

function isCheckDue(context: RunContext): boolean {
  const run = context.state();
  if (!run.temporaryChanges.some(({ kind }) => kind === 'guest-stopped')) return false;
  if (context.runtime.ports.clock.elapsed() < (context.perRun.nextConsumerCheckMs ?? 0)) return false;
  const timeline = readTimeline(context);
  const held = listHeldConsumers({ run, timeline, cachedCluster: context.getClusterState() });
  return held.some(({ serverRequestedAtMs }) => measureAge(timeline, serverRequestedAtMs).ms >= minRequestAgeMs);
}

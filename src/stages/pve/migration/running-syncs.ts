/**
 * Waits for running replication jobs. A sync holds its guest's migration lock, which the guest's configuration does not show. A rollback,
 * the deletion of a snapshot and a migration all give up on that lock after ten seconds.
 */
import { tryQuery } from '../../../clients/core/query.ts';
import { ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult, type Wait } from '../../../engine/waiting/wait.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { Step, StepId } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { replicationStateQuery } from '../clients/replication.ts';

type LocatedGuest = Pick<GuestFacts, 'vmid' | 'node'>;

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    stepsWithSyncTimeout?: Set<StepId>;
  }
}

/** Returns the ID of a job that is syncing one of the guests. If the jobs cannot be read, the lock itself still protects the sync. */
export async function findRunningSync(guests: readonly LocatedGuest[], context: RunContext): Promise<string | undefined> {
  const known = valueOrDefault(context.getClusterState().guests, []).filter(({ replicas }) => replicas !== undefined);
  const replicated = guests.filter(({ vmid }) => known.some((guest) => guest.vmid === vmid));
  for (const source of new Set(replicated.map(({ node }) => node))) {
    const states = valueOrDefault(await tryQuery(getHostShell(context, source), replicationStateQuery), []);
    const running = states.find(({ job, isSyncing }) => isSyncing && replicated.some(({ vmid }) => job.startsWith(`${vmid}-`)));
    if (running !== undefined) return running.job;
  }
  return undefined;
}

type SyncWaitResult = 'idle' | 'waited' | 'timed-out';

export function waitForRunningSyncs(
  guests: readonly LocatedGuest[],
  { subject, ...wait }: { readonly subject: string } & Pick<Wait<SyncWaitResult>, 'purpose' | 'timeoutMs' | 'createStopError'>,
  context: RunContext,
): Promise<SyncWaitResult> {
  let value: SyncWaitResult = 'idle';
  const poll = async (): Promise<PollResult<SyncWaitResult>> => {
    const job = await findRunningSync(guests, context);
    if (job === undefined) return { value };
    value = 'waited';
    return { waitingFor: `replication job ${job} to finish`, onTimeout: () => 'timed-out' };
  };
  // The notice of an optional wait would remain as a warning after its timeout.
  const notice =
    wait.purpose === 'optional' ? {} : { notice: { subject, afterMs: 30_000, cleared: 'replication has finished, and the run continues' } };
  return waitUntil({ ...wait, ...notice, pollMs: 10_000, maxPollMs: 30_000, poll }, context);
}

/** Returns whether it has waited. After a timeout, the step's further attempts do not wait again. */
export async function waitForSyncsBeforeStep(
  step: Step,
  guests: readonly LocatedGuest[],
  context: RunContext,
  limitMs = Number.POSITIVE_INFINITY,
): Promise<boolean> {
  if (hasSyncWaitTimedOut(step, context)) return false;
  const timeoutMs = Math.min(limitMs, minutesToMs(context.runtime.config.deadlines.drain));
  const createStopError = (): Error => new ProcessStoppedError(step);
  const result = await waitForRunningSyncs(guests, { subject: step.machine, purpose: 'precondition', timeoutMs, createStopError }, context);
  if (result === 'timed-out') (context.perRun.stepsWithSyncTimeout ??= new Set()).add(step.id);
  return result !== 'idle';
}

export function hasSyncWaitTimedOut({ id }: Step, { perRun }: RunContext): boolean {
  return perRun.stepsWithSyncTimeout?.has(id) === true;
}

/**
 * Restarts the replication jobs that a node's reboot has made fail. Proxmox VE mails each such failure, and retries the job only after five
 * minutes or more, when the next node may be down. Source: `job_status` in PVE::ReplicationState.
 */
import { tryQuery } from '../../../clients/core/query.ts';
import { getHostShell, type RunContext, getLocalShell } from '../../../engine/context/run-context.ts';
import { catchTransientError } from '../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { replicationStateQuery, scheduleReplicationNow, type ReplicationState } from '../clients/replication.ts';
import { clusterConfigQuery } from '../../../clients/proxmox/cluster/cluster-config.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';

interface SourcedJob {
  readonly job: string;
  readonly source: string;
}

export type FailedReplicationJob = SourcedJob & ReplicationState;

/** A failed job is not retried while its target is offline, so one with more failures was broken before the reboot. */
const maxFailuresPerReboot = 2;

/** The wait only keeps these syncs out of the next node's drain, which waits for a longer one itself. */
const syncTimeoutMs = 3 * 60_000;

/** Call this before the guests return, because a migration syncs its guest and so erases the failure. */
export async function listJobsFailedByReboot(node: string, context: RunContext): Promise<readonly FailedReplicationJob[]> {
  if (valueOrDefault(context.getClusterState().guests, []).every(({ replicas }) => replicas === undefined)) return [];
  // The drain has reversed the jobs of the node's own guests.
  const [config, locations] = await Promise.all([
    tryQuery(getLocalShell(context), clusterConfigQuery),
    tryQuery(getLocalShell(context), guestLocationsQuery),
  ]);
  const suspects = (config.known ? config.value.replication : []).flatMap(({ id: job, vmid, target, enabled }) => {
    const source = valueOrDefault(locations, []).find((guest) => guest.vmid === vmid)?.node;
    return enabled && source !== undefined && [source, target].includes(node) ? [{ job, source }] : [];
  });
  return (await readJobs(suspects, context)).filter(({ failCount }) => failCount > 0 && failCount <= maxFailuresPerReboot);
}

/** A job that cannot be started is left to Proxmox VE's own retry, and the next node's checks report a replica that grows stale. */
export async function restartFailedJobs(jobs: readonly FailedReplicationJob[], context: RunContext): Promise<void> {
  const requested = new Set<string>();
  const isPending = ({ job, failCount }: FailedReplicationJob): boolean =>
    failCount > 0 && jobs.some((before) => before.job === job && before.failCount === failCount);
  const poll = async (): Promise<PollResult<void>> => {
    const pending = (await readJobs(jobs, context)).filter(isPending);
    for (const { job, source, isSyncing } of pending) {
      // pvesr would block on the lock that a running sync holds.
      if (isSyncing || requested.has(job)) continue;
      if ((await catchTransientError(() => scheduleReplicationNow(getHostShell(context, source), job))) === undefined) requested.add(job);
    }
    return pending.length === 0 ? { value: undefined } : { waitingFor: 'the failed replication jobs', onTimeout: () => undefined };
  };
  await waitUntil({ purpose: 'optional', timeoutMs: syncTimeoutMs, pollMs: 15_000, poll }, context);
}

/** A job whose guest has left the source is missing from the result. */
async function readJobs(jobs: readonly SourcedJob[], context: RunContext): Promise<readonly FailedReplicationJob[]> {
  const found: FailedReplicationJob[] = [];
  for (const source of new Set(jobs.map((job) => job.source)))
    for (const state of valueOrDefault(await tryQuery(getHostShell(context, source), replicationStateQuery), []))
      if (jobs.some(({ job }) => job === state.job)) found.push({ ...state, source });
  return found;
}

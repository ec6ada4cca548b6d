/**
 * Ensures that only one run is active per cluster, using a lock directory on the cluster file system (pmxcfs). The lock expires 120 s after
 * its last refresh, and another node may then take it.
 *
 * pmxcfs locks are held per node, not per process. Callers must therefore lock the local state directory first, to exclude other processes
 * on this node.
 */
import type { HostShell } from '../../clients/core/command.ts';
import {
  expireStaleClusterLock,
  clusterLockHolderQuery,
  refreshClusterLock,
  removeClusterLock,
  removeClusterLockHolderFile,
  createClusterLock as takeFolder,
  writeClusterLockHolderFile,
} from '../../clients/proxmox/cluster/cluster-lock.ts';
import { runQuery } from '../../clients/core/query.ts';
import { quorumQuery, type QuorumStatus } from '../../clients/proxmox/cluster/quorum.ts';
import { getNodeBootId, type ClusterLockHolder, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Clock } from '../../ports/clock.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import type { Runtime } from '../context/runtime.ts';
import { retryTransientErrors, type RetryOptions } from '../errors/retry.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { findForeignDrainLock } from '../../model/run/orphaned-drain.ts';
import { createWaitContext, waitForDuration, waitUntil, type PollResult } from '../waiting/wait.ts';
import { repeatInBackground } from '../waiting/background.ts';
import { formatZonedDateTime } from '../../model/time/time-zone.ts';

export interface ClusterLock {
  /**
   * Refreshes the lock. It throws if the owner cannot be determined, for example without quorum.
   *
   * @returns The new holder if this run has lost the lock.
   */
  refresh(): Promise<string | undefined>;
  /**
   * Releases the cluster lock if this run still holds it. Without quorum the lock cannot be released, and it expires after a timeout
   * instead.
   */
  release(): Promise<void>;
}

export type ClusterLockAttemptResult =
  | { readonly kind: 'taken'; readonly lock: ClusterLock }
  | { readonly kind: 'busy'; readonly holder: string };

const refreshIntervalMs = 30_000;
const pollMs = 2000;
const holderNameTimeoutMs = 10_000;
/** When asked to expire a stale lock, pmxcfs replies first and removes the lock a moment later. */
const expiryDelayMs = 1000;

/**
 * Acquires the cluster lock, or reports who holds it.
 *
 * Two kinds of stale lock are taken over: a lock that has not been refreshed for 120 s, and a lock left by an earlier process on this node.
 * The earlier process must have exited, because the current process holds the lock on the state directory. The lock of another run that
 * drains a node is never stale.
 *
 * @throws PauseError if the cluster file system stays read-only until the timeout, for example without quorum.
 */
export async function acquireClusterLock(
  runtime: Runtime,
  cluster: ClusterState,
  { run, manualNode }: Pick<ClusterLockHolder, 'run' | 'manualNode'>,
  retry: Pick<RetryOptions, 'timeoutMs' | 'advice' | 'onLongWait'> & { readonly stop: AbortSignal },
): Promise<ClusterLockAttemptResult> {
  const { shell, clock } = runtime.ports;
  const localShell: HostShell = { shell, host: { name: cluster.ownNode, own: true } };
  const headline = 'cannot acquire the cluster lock';
  return retryTransientErrors(
    { ...retry, headline, diagnose: async () => describeMissingQuorum(await runQuery(localShell, quorumQuery)) },
    async () => {
      const drain = await findOwnDrain(localShell, runtime);
      if (drain !== undefined) return { kind: 'taken', lock: shareLockOfDrain(localShell, drain) };
      const holder = (await findDrainHolder(localShell, cluster, run)) ?? (await tryAcquire(localShell, clock, run));
      if (holder !== undefined) return { kind: 'busy', holder };
      await writeClusterLockHolderFile(localShell, {
        node: cluster.ownNode,
        run,
        bootId: getNodeBootId(cluster, cluster.ownNode),
        sinceMs: clock.now(),
        ...omitUndefined({ manualNode }),
      });
      return { kind: 'taken', lock: createLockHandle(localShell, run) };
    },
    createWaitContext(clock, { stop: retry.stop }),
  );
}

/**
 * Releases the lock if it still names this run, whose process died after journaling the run's end. The lock itself would expire, but the
 * file that names its holder would not, and every later check would report that the run is still in progress.
 */
export function releaseLeftoverClusterLock({ ports }: Runtime, { node, run }: Pick<ClusterLockHolder, 'node' | 'run'>): Promise<void> {
  return createLockHandle({ shell: ports.shell, host: { name: node, own: true } }, run).release();
}

function describeMissingQuorum({ quorate, totalVotes, expectedVotes, threshold, flags }: QuorumStatus): string | undefined {
  if (quorate) return undefined;
  const needed =
    totalVotes >= threshold && flags.includes('WaitForAll')
      ? 'but after a full cluster shutdown quorum only returns once all nodes are online together (corosync option wait_for_all)'
      : `${threshold} are needed`;
  return `no quorum: ${totalVotes} of ${expectedVotes} votes are present, ${needed}`;
}

/**
 * Refreshes the lock until `done` is aborted or the lock is lost. A failed refresh is tolerated, because without quorum no node in this
 * partition can take the lock either.
 */
export async function keepClusterLockAlive(
  lock: ClusterLock,
  clock: Clock,
  done: AbortSignal,
  onLost: (holder: string) => void,
): Promise<void> {
  await repeatInBackground(clock, refreshIntervalMs, done, async () => {
    try {
      const holder = await lock.refresh();
      if (holder === undefined) return refreshIntervalMs;
      onLost(holder);
      return undefined;
    } catch (error) {
      if (!isTransientError(error)) throw error;
      return refreshIntervalMs;
    }
  });
}

async function findOwnDrain(localShell: HostShell, { config: { reservations = [] } }: Runtime): Promise<string | undefined> {
  if (reservations.length === 0) return undefined;
  const holder = findForeignDrainLock(await runQuery(localShell, clusterLockHolderQuery), undefined);
  return reservations.find(({ run }) => run === holder?.run)?.run;
}

/** The lock of a drain never expires, so it keeps the other nodes out of a run beside that drain too, and stays in place afterwards. */
function shareLockOfDrain(localShell: HostShell, drain: string): ClusterLock {
  return { refresh: () => findOtherHolder(localShell, drain), release: () => Promise.resolve() };
}

/** The holder's file protects a drained node even if the lock directory is gone. It is read again only if the cluster state leaves doubt. */
async function findDrainHolder(localShell: HostShell, { lock }: ClusterState, run: string): Promise<string | undefined> {
  if (lock.known && findForeignDrainLock(lock.value, run) === undefined) return undefined;
  const holder = findForeignDrainLock(await runQuery(localShell, clusterLockHolderQuery), run);
  return holder && formatLockHolder(holder);
}

async function tryAcquire(localShell: HostShell, clock: Clock, run: string): Promise<string | undefined> {
  if ((await takeFolder(localShell)) === 'taken') return undefined;
  const holder = await waitForHolderName(localShell, clock);
  // Nothing refreshes the lock while a node is drained for manual maintenance, so its age says nothing.
  const drain = findForeignDrainLock(holder, run);
  if (drain !== undefined) return formatLockHolder(drain);
  // An earlier process on this node may have left the lock behind, possibly without a holder name. Refreshing the lock tests for this
  // safely, because pmxcfs accepts a refresh only from the node that created the lock directory. Without quorum the refresh fails and is
  // retried.
  if (holder === 'free' ? await tryRefresh(localShell) : holder.node === localShell.host.name) {
    await refreshClusterLock(localShell);
    // A refresh succeeds even if the lock directory has just been removed, so the directory is created again here, unless another node has
    // created it first.
    await takeFolder(localShell);
    return undefined;
  }
  await expireStaleClusterLock(localShell);
  await waitForDuration(expiryDelayMs, createWaitContext(clock));
  if ((await takeFolder(localShell)) === 'taken') return undefined;
  return holder === 'free' ? 'another node (name not recorded yet)' : formatLockHolder(holder);
}

/** Waits briefly for the lock holder's name, which the holder writes only after creating the lock directory. */
function waitForHolderName(localShell: HostShell, clock: Clock): Promise<ClusterLockHolder | 'free'> {
  const poll = async (): Promise<PollResult<ClusterLockHolder | 'free'>> => {
    const holder = await runQuery(localShell, clusterLockHolderQuery);
    return holder === 'free' ? { waitingFor: "the lock holder's name", onTimeout: () => holder } : { value: holder };
  };
  return waitUntil({ purpose: 'report', timeoutMs: holderNameTimeoutMs, pollMs, poll }, createWaitContext(clock));
}

async function tryRefresh(localShell: HostShell): Promise<boolean> {
  try {
    await refreshClusterLock(localShell);
    return true;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return false;
  }
}

async function findOtherHolder(localShell: HostShell, run: string): Promise<string | undefined> {
  const holder = await runQuery(localShell, clusterLockHolderQuery);
  if (holder === 'free') return 'an unknown holder (this run is no longer recorded as the owner)';
  return holder.run === run && holder.node === localShell.host.name ? undefined : formatLockHolder(holder);
}

function createLockHandle(localShell: HostShell, run: string): ClusterLock {
  return {
    refresh: async () => {
      await refreshClusterLock(localShell);
      await takeFolder(localShell);
      return findOtherHolder(localShell, run);
    },
    release: async () => {
      try {
        if ((await findOtherHolder(localShell, run)) !== undefined) return;
        await removeClusterLockHolderFile(localShell);
        await removeClusterLock(localShell);
      } catch (error) {
        if (!isTransientError(error)) throw error;
      }
    },
  };
}

export function formatLockHolder(holder: ClusterLockHolder): string {
  const purpose = holder.manualNode === undefined ? '' : ` (manual maintenance of ${holder.manualNode})`;
  return `run ${holder.run} on ${holder.node}${purpose}, since ${formatZonedDateTime(holder.sinceMs)}`;
}

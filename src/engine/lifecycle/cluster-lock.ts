/**
 * One run per cluster: a lock folder on pmxcfs. Its owner is a node, not a process, so the state folder's own lock is taken first. It expires 120 s
 * after its last refresh; then another node may take it.
 */
import type { HostShell } from '../../clients/core/command.ts';
import {
  expireStaleClusterLock,
  lockHolderQuery,
  refreshClusterLock,
  removeClusterLock,
  removeLockHolder,
  createClusterLock as takeFolder,
  writeLockHolder,
} from '../../clients/proxmox/cluster/cluster-lock.ts';
import { runQuery } from '../../clients/core/query.ts';
import { quorumQuery, type QuorumStatus } from '../../clients/proxmox/cluster/quorum.ts';
import { getNodeBootId, type LockHolder, type ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Clock } from '../../ports/clock.ts';
import { isTransientError } from '../steps/transient-errors.ts';
import type { Runtime } from '../runtime.ts';
import { retryTransientErrors, type RetryOptions } from '../steps/waiting.ts';

export interface ClusterLock {
  /** @returns the new holder, if the lock is not ours any more @throws if that is unknown, as without quorum */
  refresh(): Promise<string | undefined>;
  /** Releases it, if it is still ours. Without quorum that fails, and the lock expires by itself. */
  release(): Promise<void>;
}

export type LockAttemptResult = { readonly kind: 'taken'; readonly lock: ClusterLock } | { readonly kind: 'busy'; readonly holder: string };

const refreshIntervalMs = 30_000;
const pollMs = 2000;
const holderNameTimeoutMs = 10_000;
/** pmxcfs removes an expired lock with a message that comes after its answer. */
const expiryDelayMs = 1000;

/**
 * @returns the lock, or its holder. A folder made by this very node is taken over: the process that made it is gone, because we hold the state
 * folder's lock. A holder that was silent for 120 s loses it here.
 * @throws PauseError when the cluster file system could not be written to for `patienceMs`, as without quorum
 */
export async function acquireClusterLock(
  site: Runtime,
  snapshot: ClusterState,
  run: string,
  wait: Pick<RetryOptions, 'timeoutMs' | 'stop' | 'next' | 'onLongWait'>,
): Promise<LockAttemptResult> {
  const { shell, clock } = site.ports;
  const own: HostShell = { shell, host: { name: snapshot.ownNode, own: true } };
  const what = 'the cluster cannot be locked for this run';
  return retryTransientErrors(
    { ...wait, clock, what, diagnose: async () => describeMissingQuorum(await runQuery(own, quorumQuery)) },
    async () => {
      const holder = await tryAcquire(own, clock);
      if (holder !== undefined) return { kind: 'busy', holder };
      await writeLockHolder(own, { node: snapshot.ownNode, run, bootId: getNodeBootId(snapshot, snapshot.ownNode), sinceMs: clock.now() });
      return { kind: 'taken', lock: createLockHandle(own, run) };
    },
  );
}

function describeMissingQuorum({ quorate, totalVotes, expectedVotes, threshold, flags }: QuorumStatus): string | undefined {
  if (quorate) return undefined;
  const needed =
    totalVotes >= threshold && flags.includes('WaitForAll')
      ? 'and after all nodes were down all must see each other once'
      : `${threshold} are needed`;
  return `no quorum: ${totalVotes} of ${expectedVotes} votes are present, ${needed}`;
}

/** Refreshes until `over`, or until the lock is lost. A refresh may fail: while we have no quorum, nobody here can take the lock either. */
export async function keepClusterLockAlive(
  lock: ClusterLock,
  clock: Clock,
  over: AbortSignal,
  lost: (holder: string) => void,
): Promise<void> {
  while (!over.aborted) {
    await clock.sleep(refreshIntervalMs, over);
    if (over.aborted) return;
    try {
      const holder = await lock.refresh();
      if (holder !== undefined) return lost(holder);
    } catch (error) {
      if (!isTransientError(error)) throw error;
    }
  }
}

async function tryAcquire(own: HostShell, clock: Clock): Promise<string | undefined> {
  if ((await takeFolder(own)) === 'taken') return undefined;
  const holder = await waitForHolderName(own, clock);
  // A process of ours may have left it before a reboot or crash, perhaps before it wrote its name. pmxcfs accepts a refresh only from the node that
  // made the folder, so this cannot steal another node's lock; without quorum it fails, and is tried again.
  if (holder === 'free' ? await tryRefresh(own) : holder.node === own.host.name) {
    await refreshClusterLock(own);
    // A refresh succeeds also if the folder was removed meanwhile; then this makes it anew, if no other node has.
    await takeFolder(own);
    return undefined;
  }
  await expireStaleClusterLock(own);
  await clock.sleep(expiryDelayMs);
  if ((await takeFolder(own)) === 'taken') return undefined;
  return holder === 'free' ? 'another node, which has not written its name yet' : formatLockHolder(holder);
}

/** A holder writes its name a moment after it has made the folder. */
async function waitForHolderName(own: HostShell, clock: Clock): Promise<LockHolder | 'free'> {
  const until = clock.elapsed() + holderNameTimeoutMs;
  for (;;) {
    const holder = await runQuery(own, lockHolderQuery);
    if (holder !== 'free' || clock.elapsed() >= until) return holder;
    await clock.sleep(pollMs);
  }
}

async function tryRefresh(own: HostShell): Promise<boolean> {
  try {
    await refreshClusterLock(own);
    return true;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return false;
  }
}

function createLockHandle(own: HostShell, run: string): ClusterLock {
  const otherHolder = async () => {
    const holder = await runQuery(own, lockHolderQuery);
    if (holder === 'free') return 'no other run, although this one has lost it';
    return holder.run === run && holder.node === own.host.name ? undefined : formatLockHolder(holder);
  };
  return {
    refresh: async () => {
      await refreshClusterLock(own);
      await takeFolder(own);
      return otherHolder();
    },
    release: async () => {
      try {
        if ((await otherHolder()) !== undefined) return;
        await removeLockHolder(own);
        await removeClusterLock(own);
      } catch (error) {
        if (!isTransientError(error)) throw error;
      }
    },
  };
}

export function formatLockHolder(holder: LockHolder): string {
  return `run ${holder.run} on ${holder.node}, since ${new Date(holder.sinceMs).toISOString().replace('T', ' ').slice(0, 16)} UTC`;
}

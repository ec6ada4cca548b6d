/** Finds and releases a drain whose cluster lock has outlived its journal. */
import type { HostShell } from '../../clients/core/command.ts';
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { clusterLockHolderQuery } from '../../clients/proxmox/cluster/cluster-lock.ts';
import { clusterMembersQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { knownValue, type QueryResult } from '../../model/query-result.ts';
import { findForeignDrainLock, type OrphanedDrain } from '../../model/run/orphaned-drain.ts';
import { isRunOver } from '../journal/run-state.ts';
import { listRuns, readRun } from '../stored-runs/stored-runs.ts';
import type { Runtime } from '../context/runtime.ts';
import { releaseLeftoverClusterLock } from './cluster-lock.ts';

/** Only a drain that this node began can be found, because the journals of other nodes cannot be read from here. */
export async function readOrphanedDrain({ ports: { shell, store } }: Runtime): Promise<QueryResult<OrphanedDrain | 'none'>> {
  const localShell: HostShell = { shell, host: { name: 'this node', own: true } };
  const lock = await tryQuery(localShell, clusterLockHolderQuery);
  if (!lock.known) return lock;
  const holder = findForeignDrainLock(lock.value, undefined);
  // The lock's file is also missing while `/etc/pve` is not mounted, which only the member list shows.
  const members = await tryQuery(localShell, clusterMembersQuery);
  if (!members.known) return members;
  if (holder === undefined) return knownValue('none');
  const { manualNode: node, node: host, run, sinceMs } = holder;
  if (host !== members.value.ownNode) return knownValue('none');
  const drain = { node, host, run, sinceMs };
  if (!(await listRuns(store)).includes(run)) return knownValue({ ...drain, journal: 'missing', recordedChanges: [] });
  const stored = await readRun(store, run);
  if (!stored.readable) return knownValue({ ...drain, journal: 'damaged', recordedChanges: stored.before?.temporaryChanges ?? [] });
  return knownValue(isRunOver(stored.state) ? { ...drain, journal: 'ended', recordedChanges: stored.state.temporaryChanges } : 'none');
}

/**
 * The caller must hold the lock on the state directory.
 *
 * @returns False if the cluster lock is still in place, for example because the cluster has no quorum.
 */
export async function releaseOrphanedDrainLock(runtime: Runtime, { host, run }: OrphanedDrain): Promise<boolean> {
  await releaseLeftoverClusterLock(runtime, { node: host, run });
  const holder = await runQuery({ shell: runtime.ports.shell, host: { name: host, own: true } }, clusterLockHolderQuery);
  return holder === 'free' || holder.run !== run;
}

/** A drain that ends without quorum cannot release its lock, which would then keep every later run from starting. */
export async function releaseLockOfEndedDrain(runtime: Runtime): Promise<void> {
  const { store } = runtime.ports;
  const run = (await listRuns(store)).at(-1);
  const stored = run === undefined ? undefined : await readRun(store, run);
  if (stored?.readable === true && stored.state.manualNode !== undefined && isRunOver(stored.state))
    await releaseLeftoverClusterLock(runtime, stored.state);
}

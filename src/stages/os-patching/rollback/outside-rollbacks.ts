/**
 * Treats a return to proxroll's snapshot or backup with Proxmox VE's own button like `proxroll rollback GUEST`. Every plan looks for one. A run or a
 * refresh stores it, before a further turn or the snapshot's deletion could remove its traces.
 */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import { addFailedSet, RejectionListError } from '../../../clients/proxmox/cluster/rejections.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { readMachineRecords, updateMachineRecords } from '../../../engine/records/record-store.ts';
import { addOutsideRollback } from '../../../engine/records/requested-rollback.ts';
import { findLastRollback, findRestoredSnapshot } from '../../../gates/rollback/outside-rollback.ts';
import { describeUndoneWork } from '../../../gates/rollback/requested-guest-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isOwnCopy } from '../../../model/records/guest-copy.ts';
import { listRollbackCopies, listRollbackSnapshots, type RollbackSnapshot } from '../../../model/records/rollback-snapshots.ts';
import type { SnapshotTask } from '../../../model/copies/snapshot-history.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import { mayBeSecurityFix, updateCommandName } from '../../../model/rejected-versions/rejection-expiry.ts';
import { adviseOnTakenBackUpdates } from '../../../model/rejected-versions/rejection-text.ts';
import type { Rejection } from '../../../model/rejected-versions/rejection.ts';
import type { OutsideRollback } from '../../../model/run/guest-rollback.ts';
import { cmd } from '../../../model/text/rich-text.ts';
import type { Ports } from '../../../ports/ports.ts';
import { listGuestsInTurn } from '../copies/expire-copies.ts';
import { snapshotTreeQuery } from '../clients/guest-snapshots.ts';
import { restoredArchiveQuery, snapshotTasksQuery } from '../clients/snapshot-history.ts';
import { findGuest } from '../storage/read-pools.ts';
import { readPastTurns } from './past-turns.ts';
import { describeTakenBackSet, toFailedSet } from './reject-versions.ts';

type ReadingPorts = Pick<Ports, 'shell' | 'store'>;

/** Lists the rollbacks that the records do not have yet. A node that cannot be read is asked again next time. */
export async function findOutsideRollbacks(
  ports: ReadingPorts,
  cluster: ClusterState,
  records: readonly MachineRecord[],
): Promise<readonly OutsideRollback[]> {
  const watched = records.filter((record) => record.isGone !== true && listRollbackCopies(record).some(isOwnCopy));
  if (watched.length === 0) return [];
  // The guest may have moved since its rollback.
  const hosts = cluster.nodes.filter(({ online }) => online).map((node) => buildNodeConnectionTarget(node, cluster.ownNode));
  const lists = await Promise.all(hosts.map((host) => tryQuery({ shell: ports.shell, host }, snapshotTasksQuery)));
  const tasks = lists.flatMap((list) => valueOrDefault(list, []));
  const found: OutsideRollback[] = [];
  for (const record of watched) {
    const own = tasks.filter(({ vmid }) => vmid === record.guest?.vmid);
    const rollback = await findRollbackOfGuest(record, own, ports, cluster);
    if (rollback !== undefined) found.push(rollback);
  }
  return found;
}

async function findRollbackOfGuest(
  record: MachineRecord,
  tasks: readonly SnapshotTask[],
  { shell, store }: ReadingPorts,
  cluster: ClusterState,
): Promise<OutsideRollback | undefined> {
  const { title, lastTurn, outsideRollback } = record;
  const sinceMs = Math.max(lastTurn?.atMs ?? 0, outsideRollback?.atMs ?? 0);
  const [task, guest] = [findLastRollback(tasks, sinceMs), findGuest(cluster, record.guest?.vmid)];
  // A turn that has not ended may have done the rollback itself.
  if (task === undefined || guest === undefined || (await listGuestsInTurn(store)).includes(title)) return undefined;
  const snapshot =
    task.upid === undefined
      ? await readRestoredSnapshot(record, guest, { tasks, sinceMs }, shell, cluster)
      : await readRestoredBackup(record, task.upid, shell, cluster);
  if (snapshot === undefined) return undefined;
  const turns = await readPastTurns(store, guest.vmid, [snapshot.run], record);
  // A person who only completes an interrupted rollback has not chosen to take the update back.
  if (turns[0]?.run !== snapshot.run || turns.at(-1)?.isRollbackUnfinished === true) return undefined;
  const { runs, updates, suspects } = describeUndoneWork(snapshot.run, turns, record);
  return updates.length === 0 ? undefined : { title, vmid: guest.vmid, snapshot: snapshot.name, atMs: task.atMs, runs, suspects };
}

async function readRestoredSnapshot(
  record: MachineRecord,
  guest: GuestFacts,
  { tasks, sinceMs }: { readonly tasks: readonly SnapshotTask[]; readonly sinceMs: number },
  shell: Ports['shell'],
  { ownNode }: ClusterState,
): Promise<RollbackSnapshot | undefined> {
  const tree = await tryQuery({ shell, host: { name: ownNode, own: true } }, snapshotTreeQuery(guest.node, guest));
  const snapshots = listRollbackSnapshots(record);
  const names = snapshots.map(({ name }) => name);
  return tree.known ? snapshots.find(({ name }) => name === findRestoredSnapshot(names, tree.value, tasks, sinceMs)) : undefined;
}

async function readRestoredBackup(
  record: MachineRecord,
  upid: string,
  shell: Ports['shell'],
  { nodes, ownNode }: ClusterState,
): Promise<RollbackSnapshot | undefined> {
  const node = nodes.find(({ name }) => name === upid.split(':')[1]);
  const read = node && (await tryQuery({ shell, host: buildNodeConnectionTarget(node, ownNode) }, restoredArchiveQuery(upid)));
  const archive = read && valueOrDefault(read, undefined);
  if (archive === undefined) return undefined;
  return listRollbackCopies(record).find((copy) => isOwnCopy(copy) && copy.name.endsWith(`:backup/${archive}`));
}

export function listOutsideRejections({ vmid, runs: [run = ''], suspects, atMs }: OutsideRollback): readonly Rejection[] {
  const reason = `the guest was rolled back in Proxmox VE to before run ${run}, which a person has requested`;
  return toFailedSet(suspects, { reason, atMs, machine: `${vmid}`, isRequested: true });
}

/** @returns The rollbacks that were found, each with the error that has kept it from being stored. */
export async function storeOutsideRollbacks(
  ports: Pick<Ports, 'shell' | 'store' | 'clock'>,
  cluster: ClusterState,
): Promise<readonly (OutsideRollback & { readonly error?: string })[]> {
  const results: (OutsideRollback & { readonly error?: string })[] = [];
  for (const rollback of await findOutsideRollbacks(ports, cluster, await readMachineRecords(ports.store, cluster))) {
    try {
      await addFailedSet(ports.shell, `${rollback.vmid}`, listOutsideRejections(rollback));
    } catch (error) {
      if (!(error instanceof RejectionListError) && !isTransientError(error)) throw error;
      results.push({ ...rollback, error: error.message });
      continue;
    }
    const add = (record: MachineRecord): MachineRecord =>
      record.title === rollback.title && record.isGone !== true ? addOutsideRollback(record, rollback) : record;
    await updateMachineRecords(ports, (records) => records.map(add), cluster);
    results.push(rollback);
  }
  return results;
}

export async function noteOutsideRollbacks(context: RunContext): Promise<void> {
  if (context.state().guestRollback !== undefined) return;
  const found = await storeOutsideRollbacks(context.runtime.ports, context.getClusterState());
  if (found.length === 0) return;
  for (const rollback of found) {
    const { title: subject, vmid, suspects, error } = rollback;
    // A missing fix or command has opened a problem, which has a message of its own.
    const isProblem = suspects.some((update) => mayBeSecurityFix(update) || update.name === updateCommandName);
    if (suspects.length === 0 || (isProblem && error === undefined)) continue;
    const event = 'it was rolled back in Proxmox VE';
    const [headline, advice] =
      error === undefined
        ? [`${event}, so ${describeTakenBackSet(listOutsideRejections(rollback))}`, adviseOnTakenBackUpdates(vmid, suspects)]
        : [
            `${event}, but its update could not be rejected, and may return: ${error}`,
            cmd`proxroll reject --machine ${vmid} PACKAGE VERSION`,
          ];
    await context.record({ type: 'warned', subject, headline, advice });
  }
  delete context.perRun.machineRecords;
  await context.refreshClusterState();
}

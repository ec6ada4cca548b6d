/**
 * Deletes the saves that a person has named. Nothing else deletes a save. The results go straight into the records, and no journal is
 * needed, because a deletion finishes in its own unit, and every save is looked up first.
 */
import { runQuery } from '../../clients/core/query.ts';
import { getHostShell } from '../../engine/context/run-context.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { catchTransientError } from '../../engine/errors/transient-errors.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { applyJournalEntry } from '../../engine/journal/run-state-reducer.ts';
import { withStoreLock } from '../../engine/locks/store-lock.ts';
import { updateMachineRecords } from '../../engine/records/record-store.ts';
import { listUnfinishedRollbacks } from '../../engine/records/run-copies.ts';
import { listUnfinishedRuns } from '../../engine/stored-runs/stored-runs.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { decideCopies } from '../../model/copies/decide-copies.ts';
import { getSaveKind, listSaves, type Save } from '../../model/copies/saves.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { findOwningRun } from '../../stages/os-patching/clients/vzdump.ts';
import { CopyTracker } from '../../stages/os-patching/copies/copy-tracker.ts';
import { copyExpiryLock, listGuestsInTurn } from '../../stages/os-patching/copies/expire-copies.ts';
import { deleteOwnBackup } from '../../stages/os-patching/copies/own-backups.ts';
import { deleteOwnSnapshot } from '../../stages/os-patching/copies/own-snapshots.ts';
import type { SavedGuest } from '../../stages/os-patching/saved-state/retrieval-advice.ts';
import { guestBackupsQuery } from '../../stages/pve/clients/stored-backups.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { createEndedRunContext } from '../problems/ended-run-context.ts';
import { findSaveStorage, locateSavedGuest, readRecordsWithAllSaves } from './list-saves.ts';
import { isSameCopy } from '../../model/records/guest-copy.ts';
import { deleteZfsSave } from './zfs-saves.ts';

export interface SaveDeletion {
  readonly name: string;
  /** Set if the save stays. */
  readonly failure?: SaveDeletionFailure;
}

interface SaveDeletionFailure {
  readonly reason: string;
  readonly remedy: RichText;
}

const tryAgain = 'fix that, and try again';

/**
 * A deletion locks its guest, which would fail a run's snapshot or migration. So it gives way to a run that is at work, and a run that
 * begins meanwhile waits for the lock.
 *
 * @param names - The saves that the person has seen. A newer one stays.
 */
export async function deleteSaves(
  runtime: Runtime,
  vmid: number,
  names: readonly string[],
  isServiceActive: () => Promise<boolean>,
): Promise<readonly SaveDeletion[] | 'busy'> {
  const { ports } = runtime;
  const work = async (): Promise<readonly SaveDeletion[] | 'busy'> => {
    const cluster = await discoverCluster(runtime);
    const deletions: SaveDeletion[] = [];
    for (const record of await readRecordsWithAllSaves(runtime, cluster)) {
      const guest = locateSavedGuest(record, cluster);
      if (guest?.vmid !== vmid) continue;
      for (const save of listSaves(record).filter(({ name }) => names.includes(name))) {
        const runs = await listUnfinishedRuns(ports.store);
        const isBusy = runs.some(({ phase }) => phase === 'running') && (await isServiceActive());
        if (isBusy && deletions.length === 0) return 'busy';
        const failure = isBusy
          ? { reason: 'a run has begun', remedy: 'try again when it has ended' }
          : ((await findUse(save, record, runs, runtime)) ?? (await deleteAndForget(save, record, guest, cluster, runtime)));
        deletions.push(failure === undefined ? { name: save.name } : { name: save.name, failure });
      }
    }
    return deletions;
  };
  return withStoreLock(ports, copyExpiryLock, work, () => 'busy');
}

/** Says what still needs the save. Until its rollback has ended well, it may be all that is left of the guest. */
async function findUse(
  save: Save,
  record: MachineRecord,
  runs: readonly RunState[],
  { ports }: Runtime,
): Promise<SaveDeletionFailure | undefined> {
  const facts = { nowMs: ports.clock.now(), rollbacks: listUnfinishedRollbacks(record.title, runs) };
  const isNeeded =
    decideCopies(record, facts).some(({ copy, reason }) => copy === save && reason === 'rollback') ||
    (runs.some(({ run }) => run === save.run) && (await listGuestsInTurn(ports.store)).includes(record.title));
  return isNeeded
    ? { reason: 'its rollback has not been finished', remedy: rich`to see how to finish it: ${cmd`proxroll status`}` }
    : undefined;
}

async function deleteAndForget(
  save: Save,
  record: MachineRecord,
  guest: SavedGuest,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<SaveDeletionFailure | undefined> {
  const tracker = openTracker(save, record, cluster, runtime);
  let obstacle: string | undefined;
  const error = await catchTransientError(async () => void (obstacle = await deleteSave(save, guest, tracker)));
  const left = tracker.list().find(({ name }) => name === save.name);
  if (left?.state === 'undeletable' && left.problem !== undefined) return { reason: left.problem.summary, remedy: left.problem.nextStep };
  if (left !== undefined) return { reason: error?.message ?? obstacle ?? 'it still exists', remedy: tryAgain };
  const deleted = (record.copies ?? []).flatMap((copy) => (tracker.list().some((other) => isSameCopy(other, copy)) ? [] : [copy.name]));
  const forget = (one: MachineRecord): MachineRecord =>
    one.title === record.title ? { ...one, copies: one.copies?.filter(({ name }) => !deleted.includes(name)) } : one;
  await updateMachineRecords(runtime.ports, (records) => records.map(forget), cluster);
  return undefined;
}

/**
 * The save is gone once the tracker no longer lists it.
 *
 * @returns The likely cause if it stays without an error.
 */
async function deleteSave(save: Save, guest: SavedGuest, tracker: CopyTracker): Promise<string | undefined> {
  const { context } = tracker;
  switch (getSaveKind(save)) {
    case 'snapshot':
      await deleteOwnSnapshot(tracker, save, { hostShell: getHostShell(context, guest.node), guest });
      return 'the guest is locked, or it is stopped and the snapshot may be the only copy of one of its disks';
    case 'zfs':
      if (save.zfs !== undefined) await deleteZfsSave(save, save.zfs, guest, tracker);
      return undefined;
    case 'backup': {
      const row = findSaveStorage(save, context.getClusterState());
      if (typeof row === 'string') return row;
      const hostShell = getHostShell(context, row.node);
      const volumes = await runQuery(hostShell, guestBackupsQuery(row.node, row.storage, guest.vmid));
      // A backup whose notes have been edited is its owner's.
      const isOwn = volumes.some((backup) => backup.volume === save.name && findOwningRun(backup) !== undefined);
      await (isOwn ? deleteOwnBackup(tracker, save, { hostShell, storage: row.storage, volumes }) : tracker.record(save, 'gone'));
      return undefined;
    }
  }
}

/** The code that deletes copies works within a run. The save may have outlived its journal, so an empty run stands in for that. */
function openTracker({ run }: Save, record: MachineRecord, cluster: ClusterState, runtime: Runtime): CopyTracker {
  const event = { type: 'run.began', run, node: cluster.ownNode, bootId: '', version: '', cluster: '', only: [] } as const;
  const copyChecks: RunEventPayload<'copy.checked'>[] = [];
  const state = { ...applyJournalEntry(undefined, { v: 1, seq: 1, at: runtime.ports.clock.now(), event }), copyChecks };
  return CopyTracker.afterRun(record, {
    ...createEndedRunContext(runtime, cluster, state),
    record: (one) => Promise.resolve(void (one.type === 'copy.checked' && copyChecks.push(one))),
  });
}

/** Looks the recorded saves up in Proxmox VE, for `proxroll saves`. Nothing is changed. */
import type { Runtime } from '../../engine/context/runtime.ts';
import { forgetDeletedSnapshots } from '../../engine/records/match-cluster.ts';
import { readMachineRecords } from '../../engine/records/record-store.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { getSaveKind, listSaves, type Save, type SaveKind } from '../../model/copies/saves.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import { queryBackups } from '../../stages/os-patching/backup/plan-backup.ts';
import { findOwningRun } from '../../stages/os-patching/clients/vzdump.ts';
import { adviseOnRetrieval, type SavedGuest } from '../../stages/os-patching/saved-state/retrieval-advice.ts';
import { findGuest } from '../../stages/os-patching/storage/read-pools.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { findBackupStorageRow } from '../problems/missing-backups.ts';
import { getZfsSaveBase } from '../../model/guests/zfs-save.ts';
import { lookUpZfsSave } from './zfs-saves.ts';
import { addCopiesOfRun } from '../../engine/records/run-copies.ts';
import { listUnfinishedRuns } from '../../engine/stored-runs/stored-runs.ts';

export interface ListedSave {
  readonly machine: string;
  readonly vmid: number;
  readonly kind: SaveKind;
  readonly name: string;
  readonly run: string;
  readonly atMs: number;
  readonly bytes?: number;
  readonly leftOut: readonly string[];
  /** Says why the save could not be looked up. */
  readonly unknown?: string;
  /** The snapshot that a save on ZFS needs, if that has been deleted. */
  readonly lostSnapshot?: string;
  readonly retrieval: RichText;
  readonly cleanUp: RichText;
}

/** @param vmid - Without it, the saves of all guests are listed. */
export async function listExistingSaves(runtime: Runtime, vmid?: number): Promise<readonly ListedSave[]> {
  const cluster = await discoverCluster(runtime);
  const listed: ListedSave[] = [];
  for (const record of await readRecordsWithAllSaves(runtime, cluster)) {
    const guest = locateSavedGuest(record, cluster);
    if (guest === undefined || guest.vmid !== (vmid ?? guest.vmid)) continue;
    for (const save of listSaves(forgetDeletedSnapshots(record, cluster))) {
      const found = await lookUpSave(save, guest, cluster, runtime);
      if (found === 'gone') continue;
      const { name, run, atMs, backup } = save;
      const advice = await adviseOnRetrieval(save, guest, { cluster, shell: runtime.ports.shell });
      const leftOut = backup?.leftOut ?? [];
      const facts = { ...found, ...omitUndefined({ lostSnapshot: findLostBase(save, guest) }) };
      listed.push({ machine: record.title, vmid: guest.vmid, kind: getSaveKind(save), name, run, atMs, leftOut, ...facts, ...advice });
    }
  }
  return listed;
}

/** A save is in its guest's record only once the turn has ended, but it may be the only copy before that. */
export async function readRecordsWithAllSaves({ ports }: Runtime, cluster: ClusterState): Promise<readonly MachineRecord[]> {
  const runs = await listUnfinishedRuns(ports.store);
  return (await readMachineRecords(ports.store, cluster)).map((record) => runs.reduce(addCopiesOfRun, record));
}

function findLostBase({ zfs }: Save, { facts }: SavedGuest): string | undefined {
  if (zfs === undefined || facts?.config.known === false) return undefined;
  const base = getZfsSaveBase(zfs);
  return facts?.config.value.snapshots?.includes(base) === true ? undefined : base;
}

export function locateSavedGuest({ guest, isGone }: MachineRecord, cluster: ClusterState): SavedGuest | undefined {
  const facts = isGone === true ? undefined : findGuest(cluster, guest?.vmid);
  return guest && { kind: guest.kind, vmid: guest.vmid, node: facts?.node ?? cluster.ownNode, facts };
}

/** @returns Why the save's storage cannot be asked, if no node has it. */
export function findSaveStorage({ backup }: Save, cluster: ClusterState): StorageFacts | string {
  return (backup && findBackupStorageRow(backup, cluster)) ?? `storage ${backup?.storage} is not available on ${backup?.node}`;
}

async function lookUpSave(
  save: Save,
  { vmid }: SavedGuest,
  cluster: ClusterState,
  { ports }: Runtime,
): Promise<'gone' | Pick<ListedSave, 'bytes' | 'unknown'>> {
  switch (getSaveKind(save)) {
    // The guest's configuration has listed it. It shares its blocks with the guest, so it has no size of its own.
    case 'snapshot':
      return {};
    case 'zfs':
      return save.zfs === undefined ? 'gone' : lookUpZfsSave(save.name, save.zfs, cluster, ports.shell);
    case 'backup': {
      const row = findSaveStorage(save, cluster);
      if (typeof row === 'string') return { unknown: row };
      const volumes = await queryBackups({ node: row.node, vmid }, row.storage, cluster, ports);
      if (!volumes.known) return { unknown: volumes.why };
      const found = volumes.value.find((backup) => backup.volume === save.name && findOwningRun(backup) !== undefined);
      return found === undefined ? 'gone' : omitUndefined({ bytes: found.bytes });
    }
  }
}

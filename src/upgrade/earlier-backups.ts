/** Brings the backups that releases up to 0.10.0 have left in line with today's rules. What fails is tried again at the next refresh. */
import { buildNodeConnectionTarget, runCommandOrThrow, type HostShell } from '../clients/core/command.ts';
import { runQuery } from '../clients/core/query.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { catchTransientError } from '../engine/errors/transient-errors.ts';
import { readMachineRecords, updateMachineRecords } from '../engine/records/record-store.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { isOwnCopy, type GuestCopy } from '../model/records/guest-copy.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import { ignoreDiskFullError } from '../ports/store.ts';
import { restrictArchiveCommand } from '../stages/os-patching/clients/private-archive.ts';
import { unprotectBackupCommand } from '../stages/os-patching/clients/vzdump.ts';
import { guestBackupsQuery } from '../stages/pve/clients/stored-backups.ts';
import { findBackupStorageRow } from '../inventory/problems/missing-backups.ts';

/** This file exists once every archive of an earlier release is readable only by root. */
const restrictedMarker = 'inventory/archives-restricted';

export async function upgradeEarlierBackups(runtime: Runtime, cluster: ClusterState): Promise<void> {
  const records = await readMachineRecords(runtime.ports.store, cluster);
  await releaseOwnersBackups(records, cluster, runtime);
  await restrictArchives(records, cluster, runtime);
}

/** Those releases protected the owner's backup while it was a damaged guest's way back. */
async function releaseOwnersBackups(records: readonly MachineRecord[], cluster: ClusterState, runtime: Runtime): Promise<void> {
  const released = new Set<string | undefined>();
  for (const { guest, copies = [] } of records)
    for (const copy of copies.filter(({ state }) => state === 'held-foreign')) {
      const release = async (hostShell: HostShell, volume: string, storage: string): Promise<void> => {
        const listed = await runQuery(hostShell, guestBackupsQuery(hostShell.host.name, storage, guest?.vmid));
        if (listed.some((backup) => backup.volume === volume && backup.isProtected))
          await runCommandOrThrow(hostShell, unprotectBackupCommand(hostShell.host.name, volume));
      };
      if (await tryOnStorage(copy, cluster, runtime, release)) released.add(copy.name);
    }
  const note = (copy: GuestCopy): GuestCopy => (released.has(copy.name) ? { ...copy, state: 'foreign' } : copy);
  if (released.size > 0)
    await updateMachineRecords(runtime.ports, (all) => all.map((record) => ({ ...record, copies: record.copies?.map(note) })), cluster);
}

async function restrictArchives(records: readonly MachineRecord[], cluster: ClusterState, runtime: Runtime): Promise<void> {
  const { store } = runtime.ports;
  const backups = records.flatMap(({ copies = [] }) => copies).filter((copy) => copy.backup !== undefined && isOwnCopy(copy));
  if (backups.length === 0 || (await store.read(restrictedMarker)) !== undefined) return;
  const restrict = async (hostShell: HostShell, volume: string): Promise<void> =>
    void (await runCommandOrThrow(hostShell, restrictArchiveCommand(volume)));
  let isComplete = true;
  for (const copy of backups) if (!(await tryOnStorage(copy, cluster, runtime, restrict))) isComplete = false;
  if (isComplete) await ignoreDiskFullError(store.write(restrictedMarker, '\n'));
}

/** Returns whether the action has succeeded on a node that has the backup's storage. */
async function tryOnStorage(
  { name, backup }: GuestCopy,
  cluster: ClusterState,
  { ports: { shell } }: Runtime,
  action: (hostShell: HostShell, volume: string, storage: string) => Promise<void>,
): Promise<boolean> {
  const row = backup && findBackupStorageRow(backup, cluster);
  const node = cluster.nodes.find((one) => one.name === row?.node);
  if (name === undefined || row === undefined || node === undefined) return false;
  const hostShell = { shell, host: buildNodeConnectionTarget(node, cluster.ownNode) };
  return (await catchTransientError(() => action(hostShell, name, row.storage))) === undefined;
}

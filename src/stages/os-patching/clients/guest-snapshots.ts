/** Lists, takes, restores and deletes guest snapshots. `qm` and `pct` have the same subcommands for that. */
import { isSavedSnapshotName } from '../../../model/records/guest-copy.ts';
import type { SnapshotTree } from '../../../model/copies/snapshot-history.ts';
import { z } from 'zod';
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { Argv, GuestExecRoute, ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { jsonQuery, lenientBooleanSchema } from '../../../clients/core/lenient-json.ts';
import { textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';
import { assertValidRunId } from '../../../clients/linux/systemd/unit-names.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import { wasCommandRefusedByLock } from '../../../clients/proxmox/guests/qm-pct.ts';

type GuestRef = Pick<GuestExecRoute, 'kind' | 'vmid'>;

/** Reads a guest's configuration file, which takes milliseconds where `listsnapshot` and `status` take a second of CPU. */
function guestFileQuery<T>(
  node: string,
  { kind, vmid }: GuestRef,
  parse: (current: string, snapshots: readonly SnapshotSection[]) => T,
): Query<T> {
  const path = `/etc/pve/nodes/${node}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), (text, source) => {
    const [current = '', ...sections] = text.split(/^\[/m);
    // The error quotes nothing, because the file may hold a password.
    if (!/^[a-z]\w*: /m.test(current)) throw createUnparsableOutputError(source, "a guest's configuration", '');
    return parse(
      current,
      sections.flatMap((section) => parseSnapshotSection(section, kind)),
    );
  });
}

interface SnapshotSection {
  readonly name: string;
  readonly parent: string | undefined;
  readonly takenAtS: number | undefined;
  readonly state: string | undefined;
}

/** Pending changes and special sections are no snapshots. Source: `parse_vm_config` in PVE::QemuServer, and `parse_pct_config`. */
function parseSnapshotSection(section: string, kind: GuestRef['kind']): readonly SnapshotSection[] {
  const name = /^([a-z][\w-]+)\]/i.exec(section)?.[1];
  if (name === undefined || (kind === 'qemu' && name.toLowerCase() === 'pending')) return [];
  const time = /^snaptime: *(\d{1,12})$/m.exec(section)?.[1];
  return [
    {
      name,
      parent: findValue(section, 'parent'),
      takenAtS: time === undefined ? undefined : Number(time),
      state: findValue(section, 'snapstate'),
    },
  ];
}

function findValue(section: string, key: string): string | undefined {
  return new RegExp(`^${key}: *(\\S+)`, 'm').exec(section)?.[1];
}

/** Lists a guest's snapshots as `listsnapshot` does: each before its children, and siblings oldest first (`print_snapshot_tree`). */
export function guestSnapshotsQuery(node: string, guest: GuestRef): Query<readonly string[]> {
  return guestFileQuery(node, guest, (_current, snapshots) => {
    const oldestFirst = [...snapshots].sort((a, b) => (a.takenAtS ?? 0) - (b.takenAtS ?? 0));
    const names = new Set<string>();
    const visit = ({ name }: SnapshotSection): void => {
      if (names.has(name)) return;
      names.add(name);
      for (const child of oldestFirst.filter(({ parent }) => parent === name)) visit(child);
    };
    const roots = oldestFirst.filter(({ parent }) => snapshots.every(({ name }) => name !== parent));
    // A snapshot whose parents form a circle has no root, but exists.
    for (const snapshot of [...roots, ...oldestFirst]) visit(snapshot);
    return [...names];
  });
}

/** Source: `__snapshot_commit`, `snapshot_rollback` and `snapshot_delete` in PVE::AbstractConfig. */
export function snapshotTreeQuery(node: string, guest: GuestRef): Query<SnapshotTree> {
  return guestFileQuery(node, guest, (current, snapshots) => ({
    parent: findValue(current, 'parent'),
    snapshots: snapshots.flatMap(({ name, parent, takenAtS }) => (takenAtS === undefined ? [] : { name, parent, atMs: takenAtS * 1000 })),
  }));
}

export interface GuestSnapshotState {
  readonly lock?: string;
  /** The snapshots whose creation (`prepare`) or deletion (`delete`) has begun but not ended. */
  readonly unfinished: readonly { readonly name: string; readonly state: string }[];
}

export function guestSnapshotStateQuery(node: string, guest: GuestRef): Query<GuestSnapshotState> {
  return guestFileQuery(node, guest, (current, snapshots) => ({
    ...omitUndefined({ lock: findValue(current, 'lock') }),
    unfinished: snapshots.flatMap(({ name, state }) => (state === undefined ? [] : [{ name, state }])),
  }));
}

/** Asks whether all of a guest's volumes support snapshots. The query must run on the guest's node. */
export function snapshotSupportQuery(node: string, { kind, vmid }: GuestRef): Query<boolean> {
  const command = pveshGetCommand(`/nodes/${node}/${kind}/${vmid}/feature`);
  return jsonQuery(
    { ...command, argv: [...command.argv, '--feature', 'snapshot'] },
    z.object({ hasFeature: lenientBooleanSchema }),
    ({ hasFeature }) => hasFeature,
  );
}

/** Returns whether the log of a failed snapshot says that one of the guest's storages cannot take snapshots. */
export function lacksSnapshotSupport(log: string): boolean {
  return log.includes('snapshot feature is not available');
}

/** Recognises the refusals of ZFS and of LVM-thin. */
export function lacksSnapshotSpace(log: string): boolean {
  return (log.includes('cannot create snapshot') && log.includes('out of space')) || log.includes('Cannot create new thin volume');
}

/** A rollback removes the newer snapshots of replication. Until each job has run again, ours is its only base, which `--force` would destroy. */
export function isSnapshotNeededByReplication(log: string): boolean {
  return log.includes('needed by replication job');
}

/** On a storage with `snapshot-as-volume-chain`, a running VM with a TPM keeps its newest snapshot. Source: PVE::API2::Qemu. */
export function isSnapshotKeptForTpm(log: string): boolean {
  return log.includes('top-most snapshot of TPM state');
}

/** Returns whether the log of a failed deletion shows a cause that ends by itself. */
export function wasDeletionRefusedForNow(log: string): boolean {
  return wasCommandRefusedByLock(log) || isSnapshotNeededByReplication(log);
}

/** @param vmid - Set for a guest that shares a volume with another, whose snapshot must have another name. */
export function getRunSnapshotName(run: string, vmid?: number): string {
  return `proxroll-${assertValidRunId(run)}${vmid === undefined ? '' : `-${vmid}`}`;
}

/** Names the snapshot of the state that a run's rollback discards. */
export function getSavedSnapshotName(run: string): string {
  return `${getRunSnapshotName(run)}-saved`;
}

/**
 * Returns whether a snapshot name was generated by a proxroll run. A name that an administrator chose, such as `proxroll-test`, does not
 * match.
 */
export function isProxrollSnapshot(name: string): boolean {
  return /^proxroll-\d{8}-\d{4}-[0-9a-f]{4}(?:-saved|-\d{3,9})?$/.test(name);
}

/** Unlike a saved state, such a snapshot is a way back. */
export function isSnapshotBeforeUpdate(name: string): boolean {
  return isProxrollSnapshot(name) && !isSavedSnapshotName(name);
}

export function findRunOfSnapshot(name: string): string | undefined {
  return isProxrollSnapshot(name) ? /\d{8}-\d{4}-[0-9a-f]{4}/.exec(name)?.[0] : undefined;
}

type SnapshotPurpose = 'update' | 'saved-state' | 'save-base';

/** Proxmox VE shows the description beside its own Rollback and Remove buttons, which know nothing of saves. */
function describeSnapshot(vmid: number, name: string, purpose: SnapshotPurpose): string {
  switch (purpose) {
    case 'update':
      return `From before an update. To roll it back, run: proxroll rollback ${vmid} --snapshot ${name}`;
    case 'saved-state':
      return `What a rollback by proxroll has discarded. For details, run: proxroll saves ${vmid}`;
    case 'save-base':
      return `Do not remove: the data that a rollback has saved can only be read with this snapshot. For details, run: proxroll saves ${vmid}`;
  }
}

/** The snapshot does not include RAM, so after a rollback the guest boots as if it had lost power. */
export function takeSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  const description = describeSnapshot(vmid, name, isSavedSnapshotName(name) ? 'saved-state' : 'update');
  return [getGuestCliTool(kind), 'snapshot', `${vmid}`, assertNotCliOption(name), '--description', description];
}

/** It must run on the guest's node. */
export function describeSnapshotCommand(node: string, { kind, vmid }: GuestRef, name: string, purpose: SnapshotPurpose): ShellCommand {
  const path = `/nodes/${node}/${kind}/${vmid}/snapshot/${name}/config`;
  return mutatingCommand(commandTimeoutsMs.pvesh, 'pvesh', 'set', path, '--description', describeSnapshot(vmid, name, purpose));
}

/**
 * Builds the command that rolls a guest back to a snapshot. The command stops a running guest and does not start it again, as the recorded
 * command outputs `qm-rollback-not-last` and `qm-status-after-rollback` show.
 */
export function rollBackSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'rollback', `${vmid}`, assertNotCliOption(name)];
}

export function deleteSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'delsnapshot', `${vmid}`, assertNotCliOption(name)];
}

/** The arguments of each script are the tool (`qm` or `pct`), the VMID and the snapshot name. */
export const snapshotRepairScripts = {
  unlock: '"$1" unlock "$2"',
  remove: '"$1" delsnapshot "$2" "$3" --force',
  'unlock-and-remove': '"$1" unlock "$2" && "$1" delsnapshot "$2" "$3" --force',
  // The start comes first, so that a deletion that fails does not keep the guest down.
  'start-and-remove': '"$1" unlock "$2" && "$1" start "$2" && "$1" delsnapshot "$2" "$3" --force',
  'roll-back': '"$1" unlock "$2" && "$1" rollback "$2" "$3"',
  // `pct unlock` fails if the administrator has already removed the lock. A lock that stays makes the rollback fail.
  'roll-back-and-start': '"$1" unlock "$2"; "$1" rollback "$2" "$3" && "$1" start "$2"',
} as const;

export type SnapshotRepair = keyof typeof snapshotRepairScripts;

/**
 * Builds the command that cleans up after a snapshot operation has failed or was interrupted. The guest must be unlocked first, and an
 * unfinished snapshot can only be deleted with `--force`. Everything runs as one shell command, so that the repair finishes even if
 * proxroll is interrupted. Source: `snapshot_create`, `snapshot_delete` and `snapshot_rollback` in PVE::AbstractConfig.
 */
export function repairSnapshotArgv({ kind, vmid }: GuestRef, name: string, what: SnapshotRepair): Argv {
  return ['sh', '-c', snapshotRepairScripts[what], 'after-cut', getGuestCliTool(kind), `${vmid}`, assertNotCliOption(name)];
}

/** Lists, takes, restores and deletes guest snapshots. `qm` and `pct` have the same subcommands for that. */
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import type { Argv, GuestAccessViaNode } from '../../../ports/shell.ts';
import { readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, matchOutputOrThrow, textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';
import { assertValidRunId } from '../../../clients/linux/unit-names.ts';

type GuestRef = Pick<GuestAccessViaNode, 'kind' | 'vmid'>;

/**
 * Lists a guest's snapshots in the order that `qm` or `pct` prints them, without the pseudo-snapshot `current`. Source: the recordings
 * `qm-listsnapshot`.
 */
export function guestSnapshotsQuery({ kind, vmid }: GuestRef): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'listsnapshot', `${vmid}`), (text, source) => {
    const names = nonEmptyLines(text).map((line) => {
      const [name] = matchOutputOrThrow(line, /^\s*`-> (\S+)\s/, 'a snapshot', source);
      return name;
    });
    if (!names.includes('current')) throw createUnparsableOutputError(source, 'the guest as it is now', text);
    return names.filter((name) => name !== 'current');
  });
}

export function getRunSnapshotName(run: string): string {
  return `proxroll-${assertValidRunId(run)}`;
}

/** Matches the snapshots of any run, but not a name like `proxroll-test` that an administrator chose. */
export function isProxrollSnapshot(name: string): boolean {
  return /^proxroll-\d{8}-\d{4}-[0-9a-f]{4}$/.test(name);
}

/** The snapshot does not include RAM, so after a rollback the guest boots as if it had lost power. */
export function takeSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'snapshot', `${vmid}`, assertNotCliOption(name)];
}

/**
 * A rollback stops a running guest and does not start it again. Source: the recordings `qm-rollback-not-last` and
 * `qm-status-after-rollback`.
 */
export function rollBackSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'rollback', `${vmid}`, assertNotCliOption(name)];
}

export function deleteSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'delsnapshot', `${vmid}`, assertNotCliOption(name)];
}

/** The arguments of each script are the tool (`qm` or `pct`), the VMID and the snapshot name. */
export const snapshotRepairScripts = {
  'remove-and-start': '"$1" unlock "$2" && "$1" delsnapshot "$2" "$3" --force && "$1" start "$2"',
  'roll-back': '"$1" unlock "$2" && "$1" rollback "$2" "$3"',
} as const;

/**
 * Repairs a snapshot after a power loss, in one command so that it finishes even if proxroll is interrupted. The guest has to be unlocked,
 * and an unfinished snapshot can only be deleted with `--force`. Source: `snapshot_create`, `snapshot_delete` and `snapshot_rollback` in
 * PVE::AbstractConfig.
 */
export function repairSnapshotArgv({ kind, vmid }: GuestRef, name: string, what: keyof typeof snapshotRepairScripts): Argv {
  return ['sh', '-c', snapshotRepairScripts[what], 'after-cut', getGuestCliTool(kind), `${vmid}`, assertNotCliOption(name)];
}

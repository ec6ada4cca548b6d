/** Snapshots of guests. `qm` and `pct` have the same commands for them. */
import { getGuestCliTool } from '../../../model/guests/guest.ts';
import type { Argv, GuestAccess } from '../../../ports/shell.ts';
import { readOnlyCommand, assertNotOption, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, matchOrThrow, textQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';
import { assertValidRunId } from '../../../clients/linux/unit-names.ts';

type GuestRef = Pick<GuestAccess, 'kind' | 'vmid'>;

/** In the order of the tool, without `current`. Source: recordings `qm-listsnapshot`. */
export function guestSnapshotsQuery({ kind, vmid }: GuestRef): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'listsnapshot', `${vmid}`), (text, source) => {
    const names = nonEmptyLines(text).map((line) => {
      const [name] = matchOrThrow(line, /^\s*`-> (\S+)\s/, 'a snapshot', source);
      return name;
    });
    if (!names.includes('current')) throw unparsableOutput(source, 'the guest as it is now', text);
    return names.filter((name) => name !== 'current');
  });
}

export function getRunSnapshotName(run: string): string {
  return `proxroll-${assertValidRunId(run)}`;
}

/** Of any run. A person's `proxroll-test` is not one. */
export function isProxrollSnapshot(name: string): boolean {
  return /^proxroll-\d{8}-\d{4}-[0-9a-f]{4}$/.test(name);
}

/** Without memory: after a rollback the guest starts as after a power cut. */
export function takeSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'snapshot', `${vmid}`, assertNotOption(name)];
}

/** Stops a running guest, and does not start it. Source: recordings `qm-rollback-not-last`, `qm-status-after-rollback`. */
export function rollBackSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'rollback', `${vmid}`, assertNotOption(name)];
}

export function deleteSnapshotArgv({ kind, vmid }: GuestRef, name: string): Argv {
  return [getGuestCliTool(kind), 'delsnapshot', `${vmid}`, assertNotOption(name)];
}

/** `$1`: the tool. `$2`: the vmid. `$3`: the snapshot. */
export const snapshotRepairScripts = {
  'remove-and-start': '"$1" unlock "$2" && "$1" delsnapshot "$2" "$3" --force && "$1" start "$2"',
  'roll-back': '"$1" unlock "$2" && "$1" rollback "$2" "$3"',
} as const;

/**
 * Repairs a snapshot after a power cut, as one command that runs on without us. The guest is locked, and an unfinished snapshot can only be removed
 * with --force. Source: `snapshot_create`, `snapshot_delete` and `snapshot_rollback` of PVE::AbstractConfig.
 */
export function repairSnapshotArgv({ kind, vmid }: GuestRef, name: string, what: keyof typeof snapshotRepairScripts): Argv {
  return ['sh', '-c', snapshotRepairScripts[what], 'after-cut', getGuestCliTool(kind), `${vmid}`, assertNotOption(name)];
}

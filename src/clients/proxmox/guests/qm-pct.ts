/**
 * Builds `qm` and `pct` commands, which must run on the node that hosts the guest. For slow operations, only the arguments are returned, so
 * that the caller can run them in a transient systemd unit.
 */
import { getGuestCliTool, type GuestStatus } from '../../../model/guests/guest.ts';
import type { Argv, ShellCommand, GuestExecRoute } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../../core/command.ts';
import { parseGuestStatus } from '../cluster/cluster-resources.ts';
import { rawQuery, nonEmptyLines, matchOutputOrThrow, textQuery, createUnparsableOutputError, type Query } from '../../core/query.ts';
import { standingWarningPattern } from '../../core/standing-warnings.ts';

type Guest = Pick<GuestExecRoute, 'kind' | 'vmid'>;

export type GuestStatusOnNode =
  /** The guest has moved to another node or was deleted. The tools print the same message in both cases. */
  | { readonly kind: 'not-here' }
  | { readonly kind: 'here'; readonly status: GuestStatus; readonly lock?: string; readonly uptimeS?: number };

/**
 * Reads a guest's status and lock. `qmpstatus` takes precedence over `status`, which reports a paused VM as running. pct shows the lock
 * only with `--verbose`. Indented lines are nested values and are ignored.
 */
export function guestStatusQuery({ kind, vmid }: Guest): Query<GuestStatusOnNode> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'status', `${vmid}`, '--verbose'),
    (result, source, fail) => {
      if (result.exitCode !== 0) {
        if (/Configuration file '[^'\n]*' does not exist/.test(result.stderr)) return { kind: 'not-here' };
        throw fail();
      }
      const field = (name: string) => new RegExp(`^${name}: *(\\S+)`, 'm').exec(result.stdout)?.[1];
      const status = parseGuestStatus(field('qmpstatus') ?? field('status'));
      if (!status.known) throw createUnparsableOutputError(source, 'status', result.stdout);
      const [lock, uptime] = [field('lock'), field('uptime')];
      return {
        kind: 'here',
        status: status.value,
        ...(lock === undefined ? {} : { lock }),
        ...(uptime === undefined || !/^[1-9]\d*$/.test(uptime) ? {} : { uptimeS: Number(uptime) }),
      };
    },
  );
}

/**
 * Lists the VMIDs of the node's containers that are not stopped. `pct list` prints nothing if there are no containers, and the columns
 * after the status may be empty.
 */
export const runningContainersQuery: Query<readonly number[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'pct', 'list'),
  (stdout, source) => {
    const [header, ...lines] = nonEmptyLines(stdout);
    if (header !== undefined && !/^VMID\s+Status\b/.test(header)) throw createUnparsableOutputError(source, 'the heading', header);
    return lines.flatMap((line) => {
      const [vmid, status] = matchOutputOrThrow(line, /^(\d+)\s+([a-z]+)\b/, 'a container', source);
      return status === 'stopped' ? [] : [Number(vmid)];
    });
  },
);

/**
 * Live-migrates a running VM. For an HA-managed VM, this only queues the migration.
 *
 * @param withLocalDisks Also copies disks that are on local storage.
 */
export function liveMigrationArgv(vmid: number, target: string, withLocalDisks: boolean): Argv {
  return ['qm', 'migrate', `${vmid}`, assertNotCliOption(target), '--online', '1', ...(withLocalDisks ? ['--with-local-disks', '1'] : [])];
}

/**
 * Migrates a running container by stopping, moving and starting it. If the shutdown times out, the command fails and the container may stay
 * stopped.
 */
export function restartMigrationArgv(vmid: number, target: string, timeoutS: number): Argv {
  return ['pct', 'migrate', `${vmid}`, assertNotCliOption(target), '--restart', '1', '--timeout', `${timeoutS}`];
}

/** Migrates a stopped guest, including local disks that have no replica on the target. The command fails if the guest is running. */
export function offlineMigrationArgv({ kind, vmid }: Guest, target: string): Argv {
  return [getGuestCliTool(kind), 'migrate', `${vmid}`, assertNotCliOption(target)];
}

/** Shuts a guest down. If the guest has not stopped within `timeoutS`, the command fails and leaves it running. */
export function guestShutdownArgv({ kind, vmid }: Guest, timeoutS: number): Argv {
  return [getGuestCliTool(kind), 'shutdown', `${vmid}`, '--timeout', `${timeoutS}`];
}

/** Stops a guest at once, like a power cut. */
export function guestStopArgv({ kind, vmid }: Guest): Argv {
  return [getGuestCliTool(kind), 'stop', `${vmid}`];
}

/** This script restarts a container. It is used instead of `pct reboot`, which would kill a container that is slow to shut down. */
export const containerRestartScript = 'pct shutdown "$1" --timeout "$2" && pct start "$1"';

/**
 * Builds the command that shuts a guest down and starts it again, which applies a VM's pending config changes. On a timeout, the command
 * fails and leaves the guest running. Source: recorded output of `qm reboot`.
 */
export function guestRestartArgv({ kind, vmid }: Guest, timeoutS: number): Argv {
  return kind === 'qemu'
    ? ['qm', 'reboot', `${vmid}`, '--timeout', `${timeoutS}`]
    : ['sh', '-c', containerRestartScript, 'pct-restart', `${vmid}`, `${timeoutS}`];
}

/** Starts a guest. The command fails if the guest is already running. */
export function guestStartArgv({ kind, vmid }: Guest): Argv {
  return [getGuestCliTool(kind), 'start', `${vmid}`];
}

/** Sets "Start at boot", which takes effect at once. It fails for a locked guest. */
export function guestAutostartCommand({ kind, vmid }: Guest, isOn: boolean): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'set', `${vmid}`, '--onboot', isOn ? '1' : '0');
}

/** Thaws a container as vzdump does (`resume_vm` in PVE::VZDump::LXC). */
export function containerUnfreezeCommand({ vmid }: Pick<Guest, 'vmid'>): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, 'lxc-unfreeze', '-n', `${vmid}`);
}

/** Removes a guest's lock, regardless of who set it. If there is no lock, `pct` fails but `qm` succeeds. */
export function guestUnlockCommand({ kind, vmid }: Guest): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'unlock', `${vmid}`);
}

/**
 * Classifies why `qm` or `pct` failed.
 *
 * - `no-quorum`: No guest can start or migrate until the cluster has quorum again.
 * - `busy`: The guest's disks are being replicated or its config is being changed. The tools wait only 10 s for that lock.
 * - `unreachable`: The target node did not respond, and the guest was not touched.
 * - `still-up`: A container had not stopped when pct gave up, but may still stop later.
 */
export type GuestCommandFailureKind = 'no-quorum' | 'busy' | 'unreachable' | 'still-up' | 'other';

const failurePatterns: readonly (readonly [refusal: GuestCommandFailureKind, shape: RegExp])[] = [
  ['no-quorum', /cluster not ready - no quorum/],
  ['busy', /can't lock file '[^'\n]*' - got timeout/],
  ['unreachable', /Can't connect to destination address/],
  ['still-up', /container did not stop/],
];

/**
 * Determines why a `qm` or `pct` command failed.
 *
 * @param log The log of the systemd unit in which the command ran.
 */
export function classifyGuestCommandFailure(log: string): GuestCommandFailureKind {
  return failurePatterns.find(([, pattern]) => pattern.test(log))?.[0] ?? 'other';
}

/**
 * Returns whether the log of a failed `qm` or `pct` command shows that the guest was left unchanged, because of missing quorum or a lock.
 */
export function didCommandFailBeforeTouchingGuest(log: string): boolean {
  return log.includes('cluster not ready - no quorum') || wasCommandRefusedByLock(log);
}

/** Returns whether a failed `pct migrate --restart` had stopped its container, and started it again (`final_cleanup` in PVE::LXC::Migrate). */
export function wasContainerRestartedOnSource(log: string): boolean {
  return log.includes('start container on source node');
}

export function wasCommandRefusedByLock(log: string): boolean {
  return /can't lock file '[^'\n]*' - got timeout|(VM|CT) is locked|Failed to obtain guest migration lock/.test(log);
}

/**
 * Returns whether the log of a failed start points to a problem on the node: quorum, a lock, a storage, a bridge, a device, a hookscript or
 * memory.
 */
export function isStartFailureCausedByHost(log: string): boolean {
  const hostErrorPattern = /storage '|bridge '|Device \S{1,200} does not exist|hookscript error|Cannot allocate memory/;
  return (
    didCommandFailBeforeTouchingGuest(log) ||
    log.split('\n').some((line) => hostErrorPattern.test(line) && !standingWarningPattern.test(line))
  );
}

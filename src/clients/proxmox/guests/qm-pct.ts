/**
 * `qm` and `pct`, on the node that has the guest: they know no others. Most commands are the same for both. What takes long is given as argv for a
 * transient unit (`systemd.ts`).
 */
import { getGuestCliTool, type GuestStatus } from '../../../model/guests/guest.ts';
import type { Argv, ShellCommand, GuestAccess } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotOption, commandTimeoutsMs } from '../../core/command.ts';
import { parseGuestStatus } from '../cluster/cluster-resources.ts';
import { rawQuery, nonEmptyLines, matchOrThrow, textQuery, unparsableOutput, type Query } from '../../core/query.ts';

type Guest = Pick<GuestAccess, 'kind' | 'vmid'>;

export type GuestStatusOnNode =
  /** Its config is not on this node: elsewhere, or gone; the message is the same. */
  | { readonly kind: 'not-here' }
  | { readonly kind: 'here'; readonly status: GuestStatus; readonly lock?: string; readonly uptimeS?: number };

/**
 * Run state and lock of a guest. `qmpstatus` wins over `status`, which calls a paused VM running; without `--verbose` pct does not tell the lock.
 * Nested values are indented.
 */
export function guestStatusQuery({ kind, vmid }: Guest): Query<GuestStatusOnNode> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'status', `${vmid}`, '--verbose'),
    (answer, source, fail) => {
      if (answer.exitCode !== 0) {
        if (/Configuration file '[^'\n]*' does not exist/.test(answer.stderr)) return { kind: 'not-here' };
        throw fail();
      }
      const field = (name: string) => new RegExp(`^${name}: *(\\S+)`, 'm').exec(answer.stdout)?.[1];
      const status = parseGuestStatus(field('qmpstatus') ?? field('status'));
      if (!status.known) throw unparsableOutput(source, 'status', answer.stdout);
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

/** Vmids of the node's containers that are not stopped. `pct list` prints nothing where there is no container; behind the status a column may be empty. */
export const runningContainersQuery: Query<readonly number[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'pct', 'list'),
  (stdout, source) => {
    const [head, ...lines] = nonEmptyLines(stdout);
    if (head !== undefined && !/^VMID\s+Status\b/.test(head)) throw unparsableOutput(source, 'the heading', head);
    return lines.flatMap((line) => {
      const [vmid, status] = matchOrThrow(line, /^(\d+)\s+([a-z]+)\b/, 'a container', source);
      return status === 'stopped' ? [] : [Number(vmid)];
    });
  },
);

/** Moves a running VM live. For a VM under HA it only queues the move. @param withLocalDisks copies disks on local storage along */
export function liveMigrationArgv(vmid: number, target: string, withLocalDisks: boolean): Argv {
  return ['qm', 'migrate', `${vmid}`, assertNotOption(target), '--online', '1', ...(withLocalDisks ? ['--with-local-disks', '1'] : [])];
}

/** Moves a running container by stop, move and start. When it stops too late, this fails, and the container may stay stopped. */
export function restartMigrationArgv(vmid: number, target: string, timeoutS: number): Argv {
  return ['pct', 'migrate', `${vmid}`, assertNotOption(target), '--restart', '1', '--timeout', `${timeoutS}`];
}

/** Moves a guest that is down, with local disks that have no replica there. Fails when it runs. */
export function offlineMigrationArgv({ kind, vmid }: Guest, target: string): Argv {
  return [getGuestCliTool(kind), 'migrate', `${vmid}`, assertNotOption(target)];
}

/** Fails when the guest is not down within `timeoutS`, and leaves it running. */
export function guestShutdownArgv({ kind, vmid }: Guest, timeoutS: number): Argv {
  return [getGuestCliTool(kind), 'shutdown', `${vmid}`, '--timeout', `${timeoutS}`];
}

/** `pct reboot` would kill a container that takes longer. */
export const containerRestartScript = 'pct shutdown "$1" --timeout "$2" && pct start "$1"';

/** Shuts the guest down and starts it again, a VM with the changes of its config. Fails as `guestShutdownArgv` does. Recorded as `qm-reboot`. */
export function guestRestartArgv({ kind, vmid }: Guest, timeoutS: number): Argv {
  return kind === 'qemu'
    ? ['qm', 'reboot', `${vmid}`, '--timeout', `${timeoutS}`]
    : ['sh', '-c', containerRestartScript, 'pct-restart', `${vmid}`, `${timeoutS}`];
}

/** Fails when the guest runs already. */
export function guestStartArgv({ kind, vmid }: Guest): Argv {
  return [getGuestCliTool(kind), 'start', `${vmid}`];
}

/** Removes the lock of a guest, whoever set it. Without a lock `pct` fails, and `qm` does not. */
export function guestUnlockCommand({ kind, vmid }: Guest): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, getGuestCliTool(kind), 'unlock', `${vmid}`);
}

/**
 * `no-quorum`: nothing starts or moves until there is quorum again. `busy`: its disks are being replicated, or its config is being changed; the tool
 * waits for that lock for 10 s only. `unreachable`: the target did not answer, and nothing was done to the guest yet. `still-up`: a container had
 * not stopped when the tool gave up, and may stop later.
 */
export type GuestCommandFailureKind = 'no-quorum' | 'busy' | 'unreachable' | 'still-up' | 'other';

const failurePatterns: readonly (readonly [refusal: GuestCommandFailureKind, shape: RegExp])[] = [
  ['no-quorum', /cluster not ready - no quorum/],
  ['busy', /can't lock file '[^'\n]*' - got timeout/],
  ['unreachable', /Can't connect to destination address/],
  ['still-up', /container did not stop/],
];

/** @param log of the unit that the tool ran in */
export function classifyGuestCommandFailure(log: string): GuestCommandFailureKind {
  return failurePatterns.find(([, shape]) => shape.test(log))?.[0] ?? 'other';
}

/** @param log of a tool that has failed @returns whether it failed before it asked anything of the guest */
export function failedBeforeReachingGuest(log: string): boolean {
  return /cluster not ready - no quorum|can't lock file '[^'\n]*' - got timeout|(VM|CT) is locked/.test(log);
}

/** Whether the log of a failed start blames the node: its quorum, a lock, a storage, a bridge, a device, a hookscript or its memory. */
export function isStartFailureCausedByHost(log: string): boolean {
  const ofHost = /storage '|bridge '|Device \S{1,200} does not exist|hookscript error|Cannot allocate memory/;
  return failedBeforeReachingGuest(log) || ofHost.test(log);
}

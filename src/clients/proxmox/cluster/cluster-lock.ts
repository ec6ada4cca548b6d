/**
 * The cluster-wide lock is a folder in pmxcfs that only one node can create. It expires after 120 s without a refresh. A separate file
 * names the node that holds it. This module only runs the commands; the engine decides when to lock.
 */
import { z } from 'zod';
import type { ClusterLockHolder } from '../../../model/cluster/cluster-state.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import {
  mutatingCommand,
  CommandFailedError,
  runCommandOrThrow,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../core/command.ts';
import { lenientNumberSchema, parseJsonOutput } from '../../core/lenient-json.ts';
import { isFileNotFound, optionalFileQuery, type Query } from '../../core/query.ts';

const lockFolder = '/etc/pve/priv/lock/proxroll';
const holderFile = '/etc/pve/priv/proxroll-holder.json';

/**
 * Takes the cluster-wide lock by creating its folder in `/etc/pve`.
 *
 * @returns `busy` if any node, including this one, already holds the lock.
 * @throws CommandFailedError if the cluster has no quorum.
 * @throws ShellError if the command could not be run.
 */
export async function createClusterLock(hostShell: HostShell): Promise<'taken' | 'busy'> {
  const command = mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'mkdir', lockFolder);
  const result = await hostShell.shell.run(hostShell.host, command);
  if (result.exitCode === 0) return 'taken';
  if (/File exists/.test(result.stderr)) return 'busy';
  throw new CommandFailedError(hostShell.host.name, command.argv, result);
}

/**
 * Renews the lock for another 120 s by touching its folder. If this fails, treat the lock as lost. Success does not prove that the folder
 * still exists.
 *
 * `-r` writes the folder's existing timestamp again. The current time could be older than that after the clock was set back, and pmxcfs
 * refuses an older timestamp. Without `-c`, `touch` would replace a folder that has just expired with a file that nobody could lock or
 * remove.
 *
 * @throws CommandFailedError if another node owns the folder or the cluster has no quorum.
 * @throws ShellError if the command could not be run.
 */
export async function refreshClusterLock(hostShell: HostShell): Promise<void> {
  await runIgnoringMissingFile(hostShell, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'touch', '-c', '-r', lockFolder, lockFolder));
}

/**
 * Asks pmxcfs to remove the cluster lock if it has not been refreshed for 120 s. The request is made by setting the lock folder's timestamp
 * to 0. The exit code does not show whether the lock was removed, so try `createClusterLock` a moment later.
 */
export async function expireStaleClusterLock(hostShell: HostShell): Promise<void> {
  await hostShell.shell.run(hostShell.host, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'touch', '-c', '-d', '@0', lockFolder));
}

/** Releases the cluster-wide lock. This succeeds even if the lock no longer exists. */
export async function removeClusterLock(hostShell: HostShell): Promise<void> {
  await runIgnoringMissingFile(hostShell, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'rmdir', lockFolder));
}

async function runIgnoringMissingFile(hostShell: HostShell, command: ShellCommand): Promise<void> {
  const result = await hostShell.shell.run(hostShell.host, command);
  if (result.exitCode !== 0 && !isFileNotFound(result)) throw new CommandFailedError(hostShell.host.name, command.argv, result);
}

const holderSchema = z.object({
  node: z.string(),
  run: z.string(),
  bootId: z.string(),
  sinceMs: lenientNumberSchema,
  manualNode: z.string().optional(),
});

/**
 * Reads the file that names the lock holder, or returns `free` if there is none. The result is only a hint: the file is written after the
 * lock is taken, and may remain after the lock has expired.
 */
export const clusterLockHolderQuery: Query<ClusterLockHolder | 'free'> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', holderFile),
  'free',
  (text, source) => parseJsonOutput(holderSchema, text, source),
);

/** Records who holds the lock, so that other nodes can name the holder in their messages. */
export async function writeClusterLockHolderFile(hostShell: HostShell, holder: ClusterLockHolder): Promise<void> {
  await runCommandOrThrow(hostShell, {
    ...mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'tee', holderFile),
    stdin: `${JSON.stringify(holder)}\n`,
  });
}

export async function removeClusterLockHolderFile(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'rm', '-f', holderFile));
}

/**
 * The cluster-wide lock: a folder that only one node can create in pmxcfs, which removes it after 120 s without a refresh; and a file beside it that
 * names the node. `run/lock.ts` decides.
 */
import { z } from 'zod';
import type { LockHolder } from '../../../model/cluster/cluster-state.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, CommandFailedError, runOrThrow, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { lenientNumber, parseJsonOutput } from '../../core/lenient-json.ts';
import { isFileNotFound, optionalFileQuery, type Query } from '../../core/query.ts';

const lockFolder = '/etc/pve/priv/lock/proxroll';
const holderFile = '/etc/pve/priv/proxroll-holder.json';

/** `busy`: another node or this one has the lock. @throws CommandFailedError (no quorum), ShellError */
export async function createClusterLock(at: HostShell): Promise<'taken' | 'busy'> {
  const command = mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'mkdir', lockFolder);
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode === 0) return 'taken';
  if (/File exists/.test(answer.stderr)) return 'busy';
  throw new CommandFailedError(at.host.name, command.argv, answer);
}

/**
 * Any write starts the 120 s again. After a failure the lock must be counted as lost; a success does not prove that the folder still exists. The
 * folder keeps its time, because pmxcfs refuses an older one, as from a clock that was set back. Without `-c`, `touch` would create a file in place
 * of a folder that has just gone, which nobody could lock or remove. @throws CommandFailedError (another node's folder, no quorum), ShellError
 */
export async function refreshClusterLock(at: HostShell): Promise<void> {
  await runIgnoringMissingFile(at, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'touch', '-c', '-r', lockFolder, lockFolder));
}

/**
 * Asks pmxcfs to remove a lock that was not refreshed for 120 s: the time 0 means that, and a newer lock stays. The exit code says nothing; try
 * `takeLock` a moment later.
 */
export async function expireStaleClusterLock(at: HostShell): Promise<void> {
  await at.shell.run(at.host, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'touch', '-c', '-d', '@0', lockFolder));
}

/** No error if it is gone already. */
export async function removeClusterLock(at: HostShell): Promise<void> {
  await runIgnoringMissingFile(at, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'rmdir', lockFolder));
}

async function runIgnoringMissingFile(at: HostShell, command: ShellCommand): Promise<void> {
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode !== 0 && !isFileNotFound(answer)) throw new CommandFailedError(at.host.name, command.argv, answer);
}

const holderSchema = z.object({ node: z.string(), run: z.string(), bootId: z.string(), sinceMs: lenientNumber });

/** `free` without the file. The file may outlive the lock, or not exist yet. */
export const lockHolderQuery: Query<LockHolder | 'free'> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', holderFile),
  'free',
  (text, source) => parseJsonOutput(holderSchema, text, source),
);

/** For messages on other nodes. */
export async function writeLockHolder(at: HostShell, holder: LockHolder): Promise<void> {
  await runOrThrow(at, { ...mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'tee', holderFile), stdin: `${JSON.stringify(holder)}\n` });
}

export async function removeLockHolder(at: HostShell): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'rm', '-f', holderFile));
}

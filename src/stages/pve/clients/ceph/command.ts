/** Builds `ceph` command lines. Each command needs a monitor quorum, may hang, and costs about 0.4 s of CPU time. */
import { mutatingCommand, readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import type { ShellCommand } from '../../../../ports/shell.ts';

/**
 * The path of ceph.conf is given explicitly, because the default link in `/etc/ceph` exists only on nodes with a Ceph daemon
 * (setup_pve_symlinks in PVE::Ceph::Tools). The keyring is available on all nodes.
 */
export const cephBaseArgv = ['ceph', '-c', '/etc/pve/ceph.conf'] as const;

export function cephJsonCommand(...parts: readonly string[]): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, '--connect-timeout', '10', ...parts, '-f', 'json');
}

export function cephChangeCommand(...parts: readonly string[]): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, ...parts);
}

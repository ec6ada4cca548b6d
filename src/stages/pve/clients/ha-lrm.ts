/** Keeps a node's HA local resource manager (LRM) from starting, and starts it again. */
import { mutatingCommand, runCommandOrThrow, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { lrmDropInFolder, lrmDropInPath, lrmUnit } from '../../../model/cluster/ha-lrm.ts';

const daemonReloadCommand = mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'daemon-reload');

/**
 * The condition looks for `"NODE":{"maintenance":1}` in the HA manager's status, with dots in place of the quotes. A file that is left
 * behind therefore has no effect on a node that is in service, and neither has one on a node that cannot read `/etc/pve`.
 */
function formatDropIn(node: string): string {
  if (!/^[\w.-]+$/.test(node)) throw new Error(`not a node name: ${JSON.stringify(node)}`);
  return [
    `# proxroll removes this file when the HA maintenance of ${node} ends.`,
    '[Service]',
    `ExecCondition=/bin/sh -c '! grep -qs "[{,].${node}.:{.maintenance.:1}" /etc/pve/ha/manager_status'`,
    '',
  ].join('\n');
}

/**
 * Makes systemd skip every start of the LRM for as long as the node's HA maintenance is requested. A running LRM is not affected. It is
 * safe to repeat.
 *
 * @throws CommandFailedError, ShellError
 */
export async function blockLrmStart(target: HostShell, node: string): Promise<void> {
  const stdin = formatDropIn(node);
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', lrmDropInFolder));
  await runCommandOrThrow(target, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', lrmDropInPath), stdin });
  // The administrator may cut the power as soon as the node is reported as drained.
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'sync', lrmDropInPath, lrmDropInFolder));
  await runCommandOrThrow(target, daemonReloadCommand);
}

/**
 * Undoes `blockLrmStart`, and starts the LRM unless it is running. It is safe to repeat.
 *
 * @throws CommandFailedError, ShellError
 */
export async function unblockAndStartLrm(target: HostShell): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', lrmDropInPath));
  await runCommandOrThrow(target, daemonReloadCommand);
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'start', lrmUnit));
}

/**
 * The reboot guard is a timer on a peer node. If the node that runs proxroll does not come back from its reboot, the guard raises an alert
 * and reverts the temporary changes. It is a shell script, because proxroll is not installed on the peer.
 */
import { ShellError, type ShellCommand } from '../../../ports/shell.ts';
import {
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { cephBaseArgv } from '../../../clients/proxmox/ceph.ts';
import { rebootGuardUnitName } from '../../../clients/linux/unit-names.ts';

export interface RebootGuard {
  readonly run: string;
  readonly node: string;
  readonly afterS: number;
  readonly haMaintenance: boolean;
  readonly noout: boolean;
}

/**
 * The script logs an error to the peer's journal and mails root if sendmail is installed. It receives all data as arguments: $1 is the
 * node, $2 the run, $3 `ha` or `-`, and $4 `noout` or `-`.
 */
export const rebootGuardScript = [
  'said="proxroll: $1 has not come back from its reboot (run $2). What was borrowed for it is given back now; look at its console."',
  'logger -p daemon.err -t proxroll "$said"',
  'if [ "$3" = ha ]; then ha-manager crm-command node-maintenance disable "$1"; fi',
  `if [ "$4" = noout ]; then ${cephBaseArgv.join(' ')} osd unset-group noout "$1"; fi`,
  'if [ -x /usr/sbin/sendmail ]; then printf "Subject: %s is not back (proxroll)\\n\\n%s\\n" "$1" "$said" | /usr/sbin/sendmail root; fi',
  // `writeRebootGuardNotifications` stores the notifications in this file before the reboot. curl runs as nobody, because it parses network
  // responses.
  'if [ -s "/run/proxroll-guard-$2" ]; then setpriv --reuid=nobody --regid=nogroup --clear-groups curl --config - <"/run/proxroll-guard-$2" || logger -p daemon.err -t proxroll "not every receiver was told that $1 is not back (curl: $?)"; rm -f "/run/proxroll-guard-$2"; fi',
].join('; ');

/**
 * This is the exact script of 0.2.0 and must not change. If `/etc/sudoers.d/proxroll` holds the command list that 0.2.0 printed, sudo
 * allows no other script.
 */
const legacyGuardScript = [
  'said="proxroll: $1 has not come back from its reboot (run $2). What was borrowed for it is given back now; look at its console."',
  'logger -p daemon.err -t proxroll "$said"',
  'if [ "$3" = ha ]; then ha-manager crm-command node-maintenance disable "$1"; fi',
  'if [ "$4" = noout ]; then ceph -c /etc/pve/ceph.conf osd unset-group noout "$1"; fi',
  'if [ -x /usr/sbin/sendmail ]; then printf "Subject: %s is not back (proxroll)\\n\\n%s\\n" "$1" "$said" | /usr/sbin/sendmail root; fi',
  'if [ -s "/run/proxroll-guard-$2" ]; then curl --config "/run/proxroll-guard-$2" || logger -p daemon.err -t proxroll "not every receiver was told that $1 is not back (curl: $?)"; rm -f "/run/proxroll-guard-$2"; fi',
].join('; ');

/** The file is on a tmpfs and only root can read it. */
function getMessagesPath(run: string): string {
  return `/run/${rebootGuardUnitName(run)}`;
}

/**
 * Stores the notifications as a curl configuration file. The file is restricted to root before anything is written to it.
 *
 * @throws CommandFailedError, ShellError
 */
export async function writeRebootGuardNotifications(target: HostShell, run: string, text: string): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'install', '-m', '600', '/dev/null', getMessagesPath(run)));
  await runCommandOrThrow(target, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', getMessagesPath(run)), stdin: text });
}

/**
 * Removes the guard's stored notifications from a peer node. It succeeds even if there are none.
 *
 * @throws CommandFailedError, ShellError
 */
export async function removeRebootGuardNotifications(target: HostShell, run: string): Promise<void> {
  await runCommandOrThrow(target, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', getMessagesPath(run)));
}

function buildStartGuardCommand({ run, node, afterS, haMaintenance, noout }: RebootGuard, script: string): ShellCommand {
  const timer = [`--on-active=${afterS}s`, '--timer-property=AccuracySec=1s', '--collect', '--quiet'];
  const scriptArguments = [assertNotCliOption(node), run, haMaintenance ? 'ha' : '-', noout ? 'noout' : '-'];
  return mutatingCommand(
    commandTimeoutsMs.systemd,
    'systemd-run',
    `--unit=${rebootGuardUnitName(run)}`,
    ...timer,
    '--',
    'sh',
    '-c',
    script,
    'proxroll-guard',
    ...scriptArguments,
  );
}

/**
 * Starts the reboot guard's timer on a peer node. The timer is running once the promise resolves.
 *
 * @throws CommandFailedError, ShellError
 */
export async function startRebootGuard(target: HostShell, guard: RebootGuard): Promise<void> {
  try {
    await runCommandOrThrow(target, buildStartGuardCommand(guard, rebootGuardScript));
  } catch (error) {
    if (!(error instanceof ShellError && error.kind === 'login')) throw error;
    await runCommandOrThrow(target, buildStartGuardCommand(guard, legacyGuardScript));
  }
}

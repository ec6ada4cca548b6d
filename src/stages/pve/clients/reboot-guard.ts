/**
 * A timer on another node that raises an alarm, and undoes temporary changes, when the node proxroll runs on does not come back from its reboot.
 * The other node has no proxroll, so it is a shell script.
 */
import { ShellError, type ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, runOrThrow, assertNotOption, commandTimeoutsMs, type HostShell } from '../../../clients/core/command.ts';
import { cephBaseArgv } from '../../../clients/proxmox/ceph.ts';
import { guardUnitName } from '../../../clients/linux/unit-names.ts';

export interface RebootGuard {
  readonly run: string;
  readonly node: string;
  readonly afterS: number;
  readonly haMaintenance: boolean;
  readonly noout: boolean;
}

/**
 * $1 node, $2 run, $3 `ha` or `-`, $4 `noout` or `-`. Data comes as arguments only. Told to the peer's journal with priority
 * err, and to root by mail where there is a sendmail.
 */
export const rebootGuardScript = [
  'said="proxroll: $1 has not come back from its reboot (run $2). What was borrowed for it is given back now; look at its console."',
  'logger -p daemon.err -t proxroll "$said"',
  'if [ "$3" = ha ]; then ha-manager crm-command node-maintenance disable "$1"; fi',
  `if [ "$4" = noout ]; then ${cephBaseArgv.join(' ')} osd unset-group noout "$1"; fi`,
  'if [ -x /usr/sbin/sendmail ]; then printf "Subject: %s is not back (proxroll)\\n\\n%s\\n" "$1" "$said" | /usr/sbin/sendmail root; fi',
  // Messages of the config's receivers, left here before the reboot; see `writeGuardNotifications`. Answers from the network are read without root's rights.
  'if [ -s "/run/proxroll-guard-$2" ]; then setpriv --reuid=nobody --regid=nogroup --clear-groups curl --config - <"/run/proxroll-guard-$2" || logger -p daemon.err -t proxroll "not every receiver was told that $1 is not back (curl: $?)"; rm -f "/run/proxroll-guard-$2"; fi',
].join('; ');

/**
 * As 0.2.0 had it, to the letter: where `/etc/sudoers.d/proxroll` is the list of commands that it printed, sudo lets no other through.
 */
const legacyGuardScript = [
  'said="proxroll: $1 has not come back from its reboot (run $2). What was borrowed for it is given back now; look at its console."',
  'logger -p daemon.err -t proxroll "$said"',
  'if [ "$3" = ha ]; then ha-manager crm-command node-maintenance disable "$1"; fi',
  'if [ "$4" = noout ]; then ceph -c /etc/pve/ceph.conf osd unset-group noout "$1"; fi',
  'if [ -x /usr/sbin/sendmail ]; then printf "Subject: %s is not back (proxroll)\\n\\n%s\\n" "$1" "$said" | /usr/sbin/sendmail root; fi',
  'if [ -s "/run/proxroll-guard-$2" ]; then curl --config "/run/proxroll-guard-$2" || logger -p daemon.err -t proxroll "not every receiver was told that $1 is not back (curl: $?)"; rm -f "/run/proxroll-guard-$2"; fi',
].join('; ');

/** In memory, readable only by root. */
function getMessagesPath(run: string): string {
  return `/run/${guardUnitName(run)}`;
}

/** The messages are a configuration for curl, in a file that is root's alone before anything is written to it. @throws CommandFailedError, ShellError */
export async function writeGuardNotifications(at: HostShell, run: string, text: string): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'install', '-m', '600', '/dev/null', getMessagesPath(run)));
  await runOrThrow(at, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', getMessagesPath(run)), stdin: text });
}

/** No error when there is none. @throws CommandFailedError, ShellError */
export async function removeGuardNotifications(at: HostShell, run: string): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', getMessagesPath(run)));
}

function buildStartGuardCommand({ run, node, afterS, haMaintenance, noout }: RebootGuard, script: string): ShellCommand {
  const timer = [`--on-active=${afterS}s`, '--timer-property=AccuracySec=1s', '--collect', '--quiet'];
  const words = [assertNotOption(node), run, haMaintenance ? 'ha' : '-', noout ? 'noout' : '-'];
  return mutatingCommand(
    commandTimeoutsMs.systemd,
    'systemd-run',
    `--unit=${guardUnitName(run)}`,
    ...timer,
    '--',
    'sh',
    '-c',
    script,
    'proxroll-guard',
    ...words,
  );
}

/** When this resolves the timer runs. @throws CommandFailedError, ShellError */
export async function startRebootGuard(at: HostShell, guard: RebootGuard): Promise<void> {
  try {
    await runOrThrow(at, buildStartGuardCommand(guard, rebootGuardScript));
  } catch (error) {
    if (!(error instanceof ShellError && error.kind === 'login')) throw error;
    await runOrThrow(at, buildStartGuardCommand(guard, legacyGuardScript));
  }
}

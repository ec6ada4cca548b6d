/** Reaches a UniFi device over SSH, for when it does not respond to its controller. */
import { uptimeQuery } from '../../clients/linux/host.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NetworkDevice } from '../../model/network/network-device.ts';
import { mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { ShellError, type Host } from '../../ports/shell.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { mutatingCommand, runCommandOrThrow, commandTimeoutsMs, type HostShell } from '../../clients/core/command.ts';

/**
 * Returns the SSH connection details for a UniFi device, or `undefined` if there is no SSH login for it. The result is always `undefined`
 * for a console, because consoles do not accept the site's device SSH credentials.
 */
export function getDeviceSshHost(controller: string, device: NetworkDevice, { config, logins = {} }: Runtime): Host | undefined {
  const [, { ssh } = {}] = listUnifiControllers(config).find(([name]) => name === controller) ?? [];
  const { name, kind, address, hostKey } = device;
  const password = ssh?.password === undefined ? undefined : `machines.${controller}.ssh`;
  if (ssh === undefined || address === undefined || kind === 'console') return undefined;
  if (password !== undefined && logins[password] === undefined) return undefined;
  return { name, own: false, ssh: { user: ssh.user, address, device: omitUndefined({ password, hostKey }) } };
}

/** Returns the advice for a device that must be restarted by hand because no SSH login is configured. */
export function formatDevicePowerCycleHint(controller: string): string {
  return `power-cycle the device, or let proxroll restart it over SSH (machines.${controller}.ssh)`;
}

export interface DeviceBoot {
  /** The boot time in seconds since the epoch, as controllers report it. */
  readonly startedAtS: number;
  readonly uptimeS: number;
}

export async function readDeviceBoot(host: Host, { ports: { shell, clock } }: Pick<Runtime, 'ports'>): Promise<QueryResult<DeviceBoot>> {
  return mapQueryResult(await tryQuery({ shell, host }, uptimeQuery), (uptimeS) => ({ startedAtS: clock.now() / 1000 - uptimeS, uptimeS }));
}

/**
 * Runs `reboot` on a UniFi device over SSH.
 *
 * @throws ShellError or CommandFailedError if the device did not receive the command.
 */
export async function restartDeviceOverSsh(hostShell: HostShell): Promise<void> {
  try {
    await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'reboot'));
  } catch (error) {
    // The device may go down before it can respond.
    if (!(error instanceof ShellError) || error.kind !== 'no-answer') throw error;
  }
}

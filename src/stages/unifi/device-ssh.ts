/** A device over ssh, for one that does not listen to its controller. */
import { uptimeQuery } from '../../clients/linux/host.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NetworkDevice } from '../../model/network/network-device.ts';
import { mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { ShellError, type Host } from '../../ports/shell.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { mutatingCommand, runOrThrow, commandTimeoutsMs, type HostShell } from '../../clients/core/command.ts';

/** @returns nothing without a login. Consoles have one of their own, and not that of the site's devices. */
export function getDeviceSshHost(controller: string, device: NetworkDevice, { config, logins = {} }: Runtime): Host | undefined {
  const [, { ssh } = {}] = listUnifiControllers(config).find(([name]) => name === controller) ?? [];
  const { name, kind, address, hostKey } = device;
  const password = ssh?.password === undefined ? undefined : `machines.${controller}.ssh`;
  if (ssh === undefined || address === undefined || kind === 'console') return undefined;
  if (password !== undefined && logins[password] === undefined) return undefined;
  return { name, own: false, ssh: { user: ssh.user, address, device: omitUndefined({ password, hostKey }) } };
}

/** What to do about a device that has to be restarted by hand, as there is no login. */
export function formatManualRestartFix(controller: string): string {
  return `switch it off and on, or let proxroll restart it over ssh (machines.${controller}.ssh)`;
}

/** Since when it runs, in seconds since the epoch. */
export async function readDeviceBootTimeS(host: Host, { ports: { shell, clock } }: Pick<Runtime, 'ports'>): Promise<QueryResult<number>> {
  return mapQueryResult(await tryQuery({ shell, host }, uptimeQuery), (uptimeS) => clock.now() / 1000 - uptimeS);
}

/** @throws ShellError, CommandFailedError if it was not told */
export async function restartDeviceOverSsh(at: HostShell): Promise<void> {
  try {
    await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'reboot'));
  } catch (error) {
    // It may go down before it answers.
    if (!(error instanceof ShellError) || error.kind !== 'no-answer') throw error;
  }
}

/** Asks a container's node about the devices that the container binds. Nothing runs inside the container. */
import { runQuery, tryQuery } from '../../clients/core/query.ts';
import { deviceNumberQuery } from '../../clients/linux/devices.ts';
import { guestConfigsQuery } from '../../clients/proxmox/guests/guest-config.ts';
import { findDeviceRegression, listBoundDevicePaths } from '../../gates/machine-health/container-devices.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import type { DeviceBaseline, MachineBaseline } from '../../model/health/health.ts';
import { getHostShell, getLocalShell, type RunContext } from '../context/run-context.ts';
import { unwrapQueryResultOrThrow } from '../errors/transient-errors.ts';

/** Lists the bound devices that exist now. It throws a transient error if the node cannot tell. */
export async function readDeviceBaselines(guest: GuestFacts, context: RunContext): Promise<readonly DeviceBaseline[]> {
  const { node } = guest;
  const devices = await Promise.all(
    listBoundDevicePaths(guest).map(async (path) => {
      const number = await runQuery(getHostShell(context, node), deviceNumberQuery(path));
      return number === undefined ? [] : [{ node, path, number }];
    }),
  );
  return devices.flat();
}

/** The configuration is read again, because the administrator may have corrected it. A container on another node has other devices. */
export async function listDeviceRegressions({ guest, devices = [] }: MachineBaseline, context: RunContext): Promise<readonly string[]> {
  if (guest === undefined || devices.length === 0) return [];
  const file = (await runQuery(getLocalShell(context), guestConfigsQuery)).get(guest.vmid);
  if (file === undefined) return [];
  const { allowedDevices = [] } = unwrapQueryResultOrThrow(file.config);
  const bound = listBoundDevicePaths(file);
  const regressions = await Promise.all(
    devices
      .filter(({ node, path }) => node === file.node && bound.includes(path))
      .map(async (device) => {
        const now = await tryQuery(getHostShell(context, device.node), deviceNumberQuery(device.path));
        return findDeviceRegression(device, now, allowedDevices) ?? [];
      }),
  );
  return regressions.flat();
}

/** Lists the devices of the configured UniFi controllers, without changing anything. */
import { listUnifiControllers, type UnifiControllerConfig } from '../../config/machine-settings.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NetworkDeviceListRow, UnreachableNetworkController, NetworkDevice } from '../../model/network/network-device.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { discoverUnifiNetwork } from './stage.ts';

export interface UnifiDeviceList {
  readonly devices: readonly NetworkDeviceListRow[];
  readonly silent: readonly UnreachableNetworkController[];
}

/**
 * Lists the devices of all configured UniFi controllers.
 *
 * @param only If this is set, only the controller with this name is queried.
 */
export async function listUnifiDevices(runtime: Runtime, cluster: ClusterState, only?: string): Promise<UnifiDeviceList> {
  const devices: NetworkDeviceListRow[] = [];
  const silent: UnreachableNetworkController[] = [];
  for (const [controller, settings] of listUnifiControllers(runtime.config)) {
    if (only !== undefined && controller !== only) continue;
    const network = await discoverUnifiNetwork(controller, cluster, runtime);
    if ('why' in network) silent.push({ controller, ...network });
    else devices.push(...network.devices.map((device) => toListedDevice(controller, device, settings, network.devices)));
  }
  return { devices, silent };
}

function toListedDevice(
  controller: string,
  device: NetworkDevice,
  settings: UnifiControllerConfig,
  all: readonly NetworkDevice[],
): NetworkDeviceListRow {
  const { mac, name, model, kind, version, newer, startedAtS, seenAtS, condition } = device;
  return {
    controller,
    mac,
    name,
    model,
    kind,
    ...omitUndefined({ version, newer, called: settings.devices[mac], uplink: all.find((other) => other.mac === device.uplink)?.name }),
    ...(startedAtS === undefined || seenAtS === undefined ? {} : { upForS: Math.max(0, seenAtS - startedAtS) }),
    ...(condition.is === 'up' ? {} : { condition: condition.what }),
  };
}

/** Types for network devices as their controller reports them, and functions for their uplink topology. */
import type { RichText } from '../text/rich-text.ts';

export interface NetworkDevice {
  readonly mac: string;
  readonly name: string;
  readonly model: string;
  /** The type of device. `console` is the device that runs the UniFi controller. */
  readonly kind: 'access point' | 'switch' | 'gateway' | 'console' | 'power outlet' | 'other';
  /**
   * The device's state. `busy` is a temporary state that ends without intervention, `away` means that the device is disconnected, and `out`
   * means that it needs manual attention.
   */
  readonly condition: { readonly is: 'up' } | { readonly is: 'busy' | 'away' | 'out'; readonly what: string };
  readonly version?: string;
  /** The newer firmware version that the controller offers for this device, if there is one. */
  readonly newer?: string;
  readonly startedAtS?: number;
  readonly seenAtS?: number;
  /** The interval in seconds at which the device reports to its controller. */
  readonly everyS: number;
  readonly uplink?: string;
  readonly address?: string;
  /** The MD5 or SHA256 fingerprint of the device's SSH host key. */
  readonly hostKey?: string;
}

/** A client that is connected by cable. `at` is the MAC address of the network device that the client is plugged into. */
export interface WiredNetworkClient {
  readonly mac: string;
  readonly ip?: string;
  readonly at: string;
}

type DeviceLink = Pick<NetworkDevice, 'mac' | 'uplink'>;

/** Lists the devices between the given device and the gateway, nearest first. */
export function listUpstreamDevices(mac: string, devices: readonly DeviceLink[]): readonly string[] {
  const chain: string[] = [];
  for (let current = mac; ;) {
    const next = devices.find((device) => device.mac === current)?.uplink;
    if (next === undefined || next === mac || chain.includes(next)) return chain;
    chain.push(next);
    current = next;
  }
}

/** Lists all devices whose path to the gateway goes through the given device. */
export function listDownstreamDevices(mac: string, devices: readonly DeviceLink[]): readonly string[] {
  return devices.flatMap((device) => (listUpstreamDevices(device.mac, devices).includes(mac) ? [device.mac] : []));
}

/**
 * Sorts devices so that each device comes before its uplink device. The console, which runs the controller, comes last, because it is
 * needed to read the state of all other devices.
 */
export function sortDevicesDownstreamFirst<D extends Pick<NetworkDevice, 'mac' | 'uplink' | 'kind'>>(
  selected: readonly D[],
  devices: readonly DeviceLink[],
): readonly D[] {
  const rank = ({ mac, kind }: D): number => (kind === 'console' ? -2 : kind === 'gateway' ? -1 : listUpstreamDevices(mac, devices).length);
  return [...selected].sort((a, b) => rank(b) - rank(a));
}

/** Returns a negative number if the first version is older. */
function compareFirmwareVersions(a: string, b: string): number {
  const [left, right] = [a, b].map((version) => version.replace(/^v/i, '').split(/\D+/).map(Number));
  const parts = Math.max(left?.length ?? 0, right?.length ?? 0);
  for (let index = 0; index < parts; index++) {
    const difference = (left?.[index] ?? 0) - (right?.[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

export function isNewerFirmware(version: string, than: string): boolean {
  return compareFirmwareVersions(version, than) > 0;
}

/** Compares two firmware versions for equality. A build number is ignored if only one of the versions includes it. */
export function isSameFirmwareVersion(one: string, other: string): boolean {
  const [shorter = '', longer = ''] = [one, other].map((version) => version.replace(/^v/i, '')).sort((a, b) => a.length - b.length);
  return longer === shorter || longer.startsWith(`${shorter}.`);
}

/** One row in the output of `proxroll devices`. */
export interface NetworkDeviceListRow extends Pick<NetworkDevice, 'mac' | 'name' | 'model' | 'kind' | 'version' | 'newer'> {
  /** The name of the device's controller in the configuration. */
  readonly controller: string;
  /** The device's name in proxroll's configuration. It is missing if the device is not configured. */
  readonly called?: string;
  /** The uptime in seconds when the device last reported. */
  readonly upForS?: number;
  /** The name of the upstream device that this device is connected to. */
  readonly uplink?: string;
  /** A description of the device's problem, if it has one. */
  readonly condition?: string;
}

export interface UnreachableNetworkController {
  readonly controller: string;
  readonly why: string;
  readonly remedy?: RichText;
}

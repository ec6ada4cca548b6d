/** Network devices as their controller knows them, and how they are connected. */

export interface NetworkDevice {
  readonly mac: string;
  readonly name: string;
  readonly model: string;
  /** `console`: the controller runs on it. */
  readonly kind: 'access point' | 'switch' | 'gateway' | 'console' | 'power outlet' | 'other';
  /** `busy`: ends by itself. `away`: not connected. `out`: needs a person. */
  readonly condition: { readonly is: 'up' } | { readonly is: 'busy' | 'away' | 'out'; readonly what: string };
  readonly version?: string;
  /** A newer firmware that the controller would install. */
  readonly newer?: string;
  readonly startedAtS?: number;
  readonly seenAtS?: number;
  /** It reports about this often. */
  readonly everyS: number;
  readonly uplink?: string;
  readonly address?: string;
  /** The MD5 or SHA256 fingerprint of its ssh host key. */
  readonly hostKey?: string;
}

/** A machine on a cable, and the device it is connected to. */
export interface WiredClient {
  readonly mac: string;
  readonly ip?: string;
  readonly at: string;
}

type DeviceLink = Pick<NetworkDevice, 'mac' | 'uplink'>;

/** The devices between this one and the gateway, the nearest first. */
export function listUplinkChain(mac: string, devices: readonly DeviceLink[]): readonly string[] {
  const way: string[] = [];
  for (let here = mac; ;) {
    const next = devices.find((device) => device.mac === here)?.uplink;
    if (next === undefined || next === mac || way.includes(next)) return way;
    way.push(next);
    here = next;
  }
}

/** All devices that are connected through this one. */
export function listDownstreamDevices(mac: string, devices: readonly DeviceLink[]): readonly string[] {
  return devices.flatMap((device) => (listUplinkChain(device.mac, devices).includes(mac) ? [device.mac] : []));
}

/** Sorts devices before those they are connected to; the controller comes last, as it reports on all others. */
export function sortDownstreamFirst<D extends Pick<NetworkDevice, 'mac' | 'uplink' | 'kind'>>(
  wanted: readonly D[],
  devices: readonly DeviceLink[],
): readonly D[] {
  const rank = ({ mac, kind }: D): number => (kind === 'console' ? -2 : kind === 'gateway' ? -1 : listUplinkChain(mac, devices).length);
  return [...wanted].sort((one, other) => rank(other) - rank(one));
}

/** Below 0 if `one` is older. */
function compareFirmwareVersions(one: string, other: string): number {
  const [left, right] = [one, other].map((version) => version.replace(/^v/i, '').split(/\D+/).map(Number));
  const parts = Math.max(left?.length ?? 0, right?.length ?? 0);
  for (let at = 0; at < parts; at++) {
    const difference = (left?.[at] ?? 0) - (right?.[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

export function isNewerFirmware(version: string, than: string): boolean {
  return compareFirmwareVersions(version, than) > 0;
}

/** Only one of them may have a build number. */
export function isSameFirmwareVersion(one: string, other: string): boolean {
  const [shorter = '', longer = ''] = [one, other].map((version) => version.replace(/^v/i, '')).sort((a, b) => a.length - b.length);
  return longer === shorter || longer.startsWith(`${shorter}.`);
}

/** What `proxroll devices` lists. */
export interface ListedDevice extends Pick<NetworkDevice, 'mac' | 'name' | 'model' | 'kind' | 'version' | 'newer'> {
  /** Its controller's name in the configuration. */
  readonly controller: string;
  /** The device's name in the configuration; missing if it is not there. */
  readonly called?: string;
  /** Its uptime at its last report. */
  readonly upForS?: number;
  /** The name of the device it is connected to. */
  readonly uplink?: string;
  /** Its problem, if it has one. */
  readonly condition?: string;
}

/** A controller that did not answer. */
export interface UnreachableController {
  readonly controller: string;
  readonly why: string;
  readonly lift?: string;
}

/** Decides whether a container still has the devices of its node. With an optional mount or a stale cgroup rule, it starts without them. */
import type { GuestFacts } from '../../model/guests/guest.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { DeviceBaseline } from '../../model/health/health.ts';

/** These have fixed numbers on every node, or, for USB, paths that differ after each boot. */
const ignoredPathPattern = /^\/dev\/(net(\/tun)?|fuse|kvm|null|u?random|shm(\/.*)?|bus\/usb(\/.*)?)\/?$/;

/** Lists the devices that the container gets through `lxc.mount.entry`. For a `devN` entry, Proxmox VE itself refuses to start without it. */
export function listBoundDevicePaths({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  const needs = config.known ? (config.value.needs ?? []) : [];
  return needs.flatMap(({ key, path }) =>
    key === 'lxc.mount.entry' && path.startsWith('/dev/') && !ignoredPathPattern.test(path) ? [path] : [],
  );
}

/**
 * @param now - The device's current number, which is `undefined` if it is gone.
 * @param allowed - The numbers that the container's cgroup rules allow, such as `195:*`.
 */
export function findDeviceRegression(
  { node, path, number }: DeviceBaseline,
  now: QueryResult<string | undefined>,
  allowed: readonly string[],
): string | undefined {
  if (!now.known) return `its device ${path} cannot be checked (${now.why})`;
  if (now.value === undefined) return `its device ${path} is missing on ${node}: load the driver, then restart the container`;
  if (!isAllowed(number, allowed) || isAllowed(now.value, allowed)) return undefined;
  return `its device ${path} has changed from ${number} to ${now.value} on ${node}: update lxc.cgroup2.devices.allow, then restart the container`;
}

function isAllowed(number: string, allowed: readonly string[]): boolean {
  const parts = number.split(':');
  return allowed.some((rule) => rule.split(':').every((part, index) => part === '*' || part === parts[index]));
}

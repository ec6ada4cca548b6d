/** Decides whether a soft reboot may replace a normal one. Only set-ups that are known to work are allowed. */
import type { BlockDevice } from '../../model/kernels/boot.ts';
import type { FastRebootFacts, HostFacts } from '../../model/cluster/node.ts';
import type { QueryResult } from '../../model/query-result.ts';

export interface SoftRebootInput {
  readonly facts: Pick<HostFacts, 'kernel' | 'rebootRequired' | 'zfs' | 'fastRestarts'>;
  /** The kernel of the next boot, if it is not the running one. */
  readonly newKernel: string | undefined;
  /** The updated packages that make the restart necessary. */
  readonly duePackages: QueryResult<readonly string[]>;
  readonly cephOsds: QueryResult<readonly number[]>;
}

/**
 * A soft reboot is enough for these packages. dbus is excluded because it creates `/run/reboot-required`, which survives a soft reboot and
 * would trigger another one.
 */
const softPackages: readonly string[] = ['libc6', 'systemd'];

/** Block devices of these types are not deactivated during shutdown, so they are still usable after a soft reboot. */
const plainDeviceTypes: readonly string[] = ['disk', 'part', 'rom', 'loop'];

/** Returns the reason why the node needs a full boot, or `undefined` if a soft reboot is both sufficient and safe. */
export function findSoftRebootObstacle(input: SoftRebootInput): string | undefined {
  const { fastRestarts, zfs } = input.facts;
  if (fastRestarts === undefined) return 'the requirements for a soft reboot were not checked';
  return (
    findReasonForFullBoot(input) ?? findServiceObstacle(fastRestarts, zfs) ?? findStorageObstacle(fastRestarts.blockDevices, input.cephOsds)
  );
}

function findReasonForFullBoot({ facts: { kernel, rebootRequired }, newKernel, duePackages }: SoftRebootInput): string | undefined {
  if (!kernel.known) return kernel.why;
  if (!duePackages.known) return duePackages.why;
  if (!rebootRequired.known) return rebootRequired.why;
  if (newKernel !== undefined) return `kernel ${newKernel} is new`;
  const others = duePackages.value.filter((name) => !softPackages.includes(name));
  if (others.length > 0) return `${others.join(', ')} only take${others.length === 1 ? 's' : ''} effect with a boot`;
  if (duePackages.value.length === 0) return 'a soft reboot is only used to activate package updates, and this reboot has another reason';
  return rebootRequired.value.length > 0 ? '/run/reboot-required requests a full reboot' : undefined;
}

/**
 * Returns why the node's services rule out a soft reboot, if they do.
 *
 * HA is not checked. The HA manager treats a soft reboot as a power-off, but on a drained node in maintenance mode its local resource
 * manager (LRM) releases the watchdog and exits in either case. This is based on LRM.pm of pve-ha-manager 5 and was not tested on a
 * real node.
 */
function findServiceObstacle(facts: FastRebootFacts, zfs: HostFacts['zfs']): string | undefined {
  const conditions = [
    [facts.isCounted, true, 'its systemd is too old to report soft reboots (Proxmox VE 9 is required)'],
    [facts.watchdogStays, false, 'its watchdog cannot be disabled'],
    [facts.newNetwork, false, 'it has pending network changes'],
    [facts.sdn, false, 'its software-defined networks (SDN) require a full reboot'],
  ] as const;
  for (const [result, required, refusal] of conditions) {
    if (!result.known) return result.why;
    if (result.value !== required) return refusal;
  }
  if (!facts.notStartedAgain.known) return facts.notStartedAgain.why;
  if (!zfs.known) return zfs.why;
  const unit = facts.notStartedAgain.value.find((name) => name !== 'zfs-mount.service' || zfs.value.kind !== 'absent');
  return unit === undefined ? undefined : `${unit} would not be restarted after a soft reboot`;
}

function findStorageObstacle(
  devices: QueryResult<readonly BlockDevice[]> | undefined,
  cephOsds: QueryResult<readonly number[]>,
): string | undefined {
  if (!cephOsds.known) return cephOsds.why;
  if (cephOsds.value.length > 0) return 'its Ceph OSDs would not be reactivated after a soft reboot';
  if (devices === undefined) return 'it is unknown whether its block devices would be reactivated after a soft reboot';
  if (!devices.known) return devices.why;
  const device = findBlockDeviceLostInSoftReboot(devices.value);
  if (device === undefined) return undefined;
  const title = device.type === 'lvm' ? `volume group ${getVolumeGroup(device)}` : `block device ${device.name} (${device.type})`;
  return `${title} would not be reactivated after a soft reboot`;
}

/**
 * Finds a block device that would be missing after a soft reboot. During shutdown, blk-availability.service deactivates RAID arrays,
 * mapped devices and all volume groups except the one that holds `/`. Nothing reactivates them, because udev does not replay its
 * events, and mounting one of them then sends the node into emergency mode.
 */
export function findBlockDeviceLostInSoftReboot(devices: readonly BlockDevice[]): BlockDevice | undefined {
  const root = devices.find(({ type, holdsRoot }) => type === 'lvm' && holdsRoot);
  const isInRootGroup = (device: BlockDevice) => root !== undefined && getVolumeGroup(device) === getVolumeGroup(root);
  return devices.find((device) => (device.type === 'lvm' ? !isInRootGroup(device) : !plainDeviceTypes.includes(device.type)));
}

/** Device mapper joins group and volume with a hyphen, and doubles the hyphens within each name. */
function getVolumeGroup({ name }: BlockDevice): string {
  return name.replace(/(?<!-)((?:--)*)-(?!-).*/, '$1').replaceAll('--', '-');
}

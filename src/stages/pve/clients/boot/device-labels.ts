/**
 * Labels the kernel's faults that concern a device which the host can do without. Names such as `sdb` and `dm-7` mean something only during
 * one boot, so the label becomes part of the message before that is compared or stored.
 */
import { isKernelFault } from '../../../../model/kernels/kernel-faults.ts';

export type DeviceRole = 'radio' | 'graphics' | 'removable disk' | 'guest volume' | 'host';

/** The keys are those of `findFaultyDevice`. */
export type DeviceRoles = ReadonlyMap<string, DeviceRole>;

/** Returns the disk, the SCSI host or the PCI address of a fault whose text does not say what kind of device that is. */
export function findFaultyDevice(line: string): string | undefined {
  const [, disk] = /(?:\bdev |\bdevice |\bon |[([])(sd[a-z]{1,2}|dm-\d+)\d*\b/.exec(line) ?? [];
  const [, host] = /^sd (\d+):/.exec(line) ?? [];
  const [address] = /^DMAR: |IO_PAGE_FAULT|severity=Uncorrect/.test(line) ? (/\b[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]\b/.exec(line) ?? []) : [];
  const device = disk ?? (host === undefined ? address : `host${host}`);
  return device !== undefined && isKernelFault(line) ? device : undefined;
}

export function labelKernelMessages(lines: readonly string[], roles: DeviceRoles): readonly string[] {
  // An IOMMU fault has a heading without its device. The line with the device decides.
  const isHeadingRedundant = lines.some((line) => line.startsWith('DMAR: ') && line.includes('Request device'));
  return lines
    .filter((line) => !isHeadingRedundant || !line.startsWith('DMAR: DRHD: handling fault'))
    .map((line) => {
      const device = findFaultyDevice(line);
      if (device === undefined) return line;
      // The host's own volumes stay, while those of guests and their backups come and go.
      const role = roles.get(device) ?? (device.startsWith('dm-') ? 'guest volume' : 'host');
      return role === 'host' ? line : `[${role}] ${line}`;
    });
}

/** Finds out what the devices in the kernel's messages are. Sources: sysfs, and the PCI class codes in `pci.ids`. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { DeviceRole, DeviceRoles } from './device-labels.ts';

/** Only the log still knows a disk that has been unplugged, and only sysfs one from before the log's rotation. */
export const deviceRolesScript = `grep -sH . /sys/bus/pci/devices/0000:*/class /sys/block/dm-*/dm/name
readlink /sys/block/sd*
journalctl --dmesg --boot="$1" --output=cat --quiet --no-pager --grep='^scsi host[0-9]+: |Attached SCSI .*disk' | tail -n 2000
echo end`;

/** @param boot - A boot id without dashes, or `0` for the current boot. */
export function deviceRolesQuery(boot: string): Query<DeviceRoles> {
  const command = readOnlyCommand(commandTimeoutsMs.journal, 'sh', '-c', deviceRolesScript, 'device-roles', assertNotCliOption(boot));
  return textQuery(command, (text, source) => {
    matchOutputOrThrow(text, /^(end)$/m, 'its last line', source);
    const roles = new Map<string, DeviceRole>();
    for (const line of nonEmptyLines(text)) {
      const [role, ...devices] = parseLine(line.slice(0, 400), roles);
      for (const device of devices) roles.set(device, role);
    }
    return roles;
  });
}

function parseLine(line: string, known: DeviceRoles): readonly [role: DeviceRole, ...devices: string[]] {
  const [, address, pciClass = ''] = /\/0000:([^/]+)\/class:0x(\w+)$/.exec(line) ?? [];
  // The sound device of a graphics card has the class 0403.
  if (address !== undefined) return [/^(03|0403)/.test(pciClass) ? 'graphics' : /^(0280|0d)/.test(pciClass) ? 'radio' : 'host', address];
  const [, mapped, name = ''] = /^\/sys\/block\/(dm-\d+)\/dm\/name:(.*)/.exec(line) ?? [];
  if (mapped !== undefined) return [/[^-]-(snap_)?(vm|base)--\d+--/.test(name) ? 'guest volume' : 'host', mapped];
  const plugged = /\/usb\d+\/.*\/(host\d+)\/.*\/block\/(sd[a-z]+)$/.exec(line);
  if (plugged !== null) return ['removable disk', ...plugged.slice(1)];
  const [, host, driver] = /^scsi (host\d+): (\S+)/.exec(line) ?? [];
  if (host !== undefined) return [driver === 'uas' || driver === 'usb-storage' ? 'removable disk' : 'host', host];
  // The word "removable" in this line proves nothing, because disks in hot-plug bays have it too.
  const [, hostNumber = '', disk] = /^sd (\d+):[\d:]+ \[(sd[a-z]+)\] Attached/.exec(line) ?? [];
  return disk === undefined ? ['host'] : [known.get(`host${hostNumber}`) ?? 'host', disk];
}

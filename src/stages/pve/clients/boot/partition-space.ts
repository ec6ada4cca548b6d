/**
 * Reads the free space on the partitions of proxmox-boot-tool. They are not mounted, and a read-only mount could make the tool's own mount
 * fail, so `fsck.fat` counts their clusters without changing anything. Source: seen with dosfstools 4.2.
 */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { matchOutputOrThrow, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { BootPartitionSpace } from '../../../../model/cluster/node.ts';

export const bootPartitionSpaceScript = `stat -L -c 'kernel file %s' "/boot/vmlinuz-$(uname -r)" "/boot/initrd.img-$(uname -r)"
for uuid in $(cat /etc/kernel/proxmox-boot-uuids); do
  fsck.fat -n -v "/dev/disk/by-uuid/$uuid" | grep -E ' bytes per cluster$| clusters$'
done
echo end`;

const partitionPattern =
  /^ {0,10}(\d{1,8}) bytes per cluster\n\/dev\/disk\/by-uuid\/([\w-]{1,40}): \d{1,9} files, (\d{1,10})\/(\d{1,10}) clusters$/gm;

/** A partition that cannot be read is left out. */
export const bootPartitionSpaceQuery: Query<BootPartitionSpace> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'sh', '-c', bootPartitionSpaceScript, 'boot-partitions'),
  (text, source) => {
    matchOutputOrThrow(text, /^(end)$/m, 'its last line', source);
    const partitions = Array.from(text.matchAll(partitionPattern), ([, clusterBytes, uuid = '', used, total]) => ({
      uuid,
      freeBytes: Math.max(0, Number(total) - Number(used)) * Number(clusterBytes),
    }));
    const [, image, initrd] = /^kernel file (\d{1,12})\nkernel file (\d{1,12})$/m.exec(text) ?? [];
    return image === undefined ? { partitions } : { partitions, kernelBytes: Number(image) + Number(initrd) };
  },
);
